// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.NodeLiveness;
import dev.fanout.internal.store.NodeLiveness.Observed;
import dev.fanout.internal.store.NodeLiveness.State;
import dev.fanout.internal.text.Units;
import dev.fanout.postgres.Doctor.Severity;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks children's nodes and retention where the status cannot be read, as before an upgrade. Its statements must work
 * on the schema of every release.
 */
record ChildChecks(Database database, Limits limits) {

    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(200);

    /** Heartbeats are observed for at most this many timeouts, which by default exceeds the default lease length. */
    private static final int OBSERVED_TIMEOUTS = 3;

    /** A node that can run an attachment. Node 0 stands for none, and has a lease of length zero. */
    private record Candidate(
            String child, String attachment, long node, long heartbeat, Duration lease, boolean recent) {}

    private record Unread(
            String child,
            String stream,
            boolean instance,
            boolean paused,
            Duration age,
            Duration delay,
            Duration retention,
            boolean overtaken,
            boolean drops,
            boolean declaresDrop) {}

    void checkNodes(Report report) throws SQLException {
        List<Observed<Candidate>> silent = observeSilent();
        for (String child :
                silent.stream().map(each -> each.node().child()).distinct().toList()) {
            if (silent.stream().anyMatch(each -> each.node().child().equals(child) && each.state() == State.CHECKING)) {
                report.add(
                        Severity.UNKNOWN,
                        "Child " + child + " may have no live node: no heartbeat has come yet.",
                        "Raise the doctor's timeout to a third of the nodes' leaseLength.");
            } else {
                report.add(
                        severity(ProblemKind.UNOWNED),
                        "No node runs child " + child
                                + ": no live node declares it, or the nodes have given it up, as their logs then say.",
                        "Start a process that declares the child. If it was renamed, follow the remedy in the status. Only if it is obsolete, detach it, which drops its unread events:",
                        report.command("detach", child));
            }
        }
    }

    /** Watches heartbeats, and returns the candidates of the attachments for which no node has proved live. */
    private List<Observed<Candidate>> observeSilent() throws SQLException {
        NodeLiveness<Candidate> liveness = new NodeLiveness<>(Candidate::node, Candidate::heartbeat, Candidate::lease);
        long deadline = System.nanoTime()
                + limits.timeout().multipliedBy(OBSERVED_TIMEOUTS).toNanos();
        Set<String> served = new HashSet<>();
        while (true) {
            long start = System.nanoTime();
            List<Observed<Candidate>> sample = liveness.observe(candidates(), start, System.nanoTime());
            sample.stream()
                    .filter(each -> each.node().recent() || each.state() == State.LIVE)
                    .forEach(each -> served.add(each.node().attachment()));
            List<Observed<Candidate>> silent = sample.stream()
                    .filter(each -> !served.contains(each.node().attachment()))
                    .toList();
            if (start - deadline >= 0 || silent.stream().allMatch(each -> each.state() == State.DEAD)) {
                return silent;
            }
            Database.pause(SAMPLE_INTERVAL);
        }
    }

    private static Severity severity(ProblemKind kind) {
        return Severity.valueOf(kind.severity(true).name());
    }

    private List<Candidate> candidates() throws SQLException {
        return database.query(
                "doctor/child-nodes",
                row -> new Candidate(
                        row.getString("child"),
                        row.getString("attachment"),
                        row.getLong("node"),
                        row.getLong("heartbeat"),
                        Database.seconds(row, "lease_seconds"),
                        row.getBoolean("recent")));
    }

    void checkRetention(Report report) throws SQLException {
        List<Unread> children = database.query(
                "doctor/oldest-unread",
                row -> new Unread(
                        row.getString("child"),
                        row.getString("stream"),
                        row.getBoolean("instance"),
                        row.getBoolean("paused"),
                        Database.seconds(row, "seconds"),
                        Database.seconds(row, "delay_seconds"),
                        Database.seconds(row, "retention_seconds"),
                        row.getBoolean("overtaken"),
                        row.getBoolean("drops"),
                        row.getBoolean("declares_drop")));
        for (Unread unread : children) {
            String subject = (unread.instance() ? "An instance of queue " : "Child ") + unread.child();
            if (unread.overtaken()) {
                report.add(
                        Severity.valueOf(ProblemKind.LOST_RECORDS
                                .severity(!unread.declaresDrop())
                                .name()),
                        subject + " has lost unread records to the retention of stream " + unread.stream() + ".",
                        "Let it run again, and then replay the history:",
                        nextStep(unread, report),
                        report.command("rebuild", unread.child()));
            } else if (unread.drops() && isClose(unread)) {
                report.add(
                        severity(ProblemKind.RETENTION_NEAR),
                        subject + " has an unread record that is " + Units.duration(unread.age()) + " old, and stream "
                                + unread.stream() + " keeps records for " + Units.duration(unread.retention()) + ".",
                        "Declare a longer retention for that stream and restart a node, or let the child catch up:",
                        nextStep(unread, report));
            }
        }
    }

    /** A delayed child is behind by its delay on purpose, so only the time after the delay counts. */
    private boolean isClose(Unread unread) {
        long late = unread.age().minus(unread.delay()).toMillis();
        return late
                >= limits.retentionUsed()
                        * (double) unread.retention().minus(unread.delay()).toMillis();
    }

    private static String nextStep(Unread unread, Report report) {
        if (unread.paused()) {
            return report.command("resume", unread.child());
        }
        return unread.instance() ? report.command("queue", "depths", unread.child()) : report.command("status");
    }
}
