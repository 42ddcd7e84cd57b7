// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.postgres.Doctor.Severity;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Checks that every child has a live node, and that none is about to lose records to retention. */
final class ChildChecks {

    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(200);

    /** Heartbeats are observed for at most this many timeouts, which by default exceeds the default lease length. */
    private static final int OBSERVED_TIMEOUTS = 3;

    private final Database database;
    private final Limits limits;

    ChildChecks(Database database, Limits limits) {
        this.database = database;
        this.limits = limits;
    }

    /** A node that can run an attachment. Node 0 stands for none, and has a lease of length zero. */
    private record Candidate(
            String child, String attachment, long node, String name, long heartbeat, Duration lease, boolean recent) {}

    private record Unread(
            String child,
            String stream,
            boolean instance,
            boolean paused,
            Duration age,
            Duration delay,
            Duration retention,
            boolean overtaken) {}

    /**
     * The row of a killed node stays until another node evicts it, and a heartbeat is a counter. So, like a node, the check
     * watches the counter for one lease length. It returns as soon as every child has a node that shows life.
     */
    void checkNodes(Report report) throws SQLException {
        List<Candidate> first = candidates();
        long start = System.nanoTime();
        Duration limit = limits.timeout().multipliedBy(OBSERVED_TIMEOUTS);
        Map<Long, Long> heartbeats = new HashMap<>();
        first.forEach(each -> heartbeats.put(each.node(), each.heartbeat()));

        Duration observed = Duration.ZERO;
        List<Candidate> silent = withoutLiveNode(first, heartbeats);
        while (observed.compareTo(limit) < 0 && anyLeaseOutlasts(silent, observed)) {
            Database.pause(SAMPLE_INTERVAL);
            observed = Duration.ofNanos(System.nanoTime() - start);
            Set<String> suspects = silent.stream().map(Candidate::attachment).collect(Collectors.toSet());
            silent = withoutLiveNode(
                    candidates().stream()
                            .filter(each -> suspects.contains(each.attachment()))
                            .toList(),
                    heartbeats);
        }
        for (List<Candidate> ofChild : silent.stream()
                .collect(Collectors.groupingBy(Candidate::child, LinkedHashMap::new, Collectors.toList()))
                .values()) {
            reportSilent(ofChild, observed, report);
        }
    }

    private static List<Candidate> withoutLiveNode(List<Candidate> sample, Map<Long, Long> firstHeartbeats) {
        Set<String> served = sample.stream()
                .filter(each -> each.node() != 0)
                .filter(each -> each.recent() || each.heartbeat() > firstHeartbeats.getOrDefault(each.node(), -1L))
                .map(Candidate::attachment)
                .collect(Collectors.toSet());
        return sample.stream()
                .filter(each -> !served.contains(each.attachment()))
                .toList();
    }

    private static boolean anyLeaseOutlasts(List<Candidate> candidates, Duration observed) {
        return candidates.stream().anyMatch(each -> each.lease().compareTo(observed) > 0);
    }

    private static void reportSilent(List<Candidate> candidates, Duration observed, Report report) {
        String child = candidates.get(0).child();
        List<String> nodes = candidates.stream()
                .filter(each -> each.node() != 0)
                .map(Candidate::name)
                .distinct()
                .toList();
        String why = nodes.isEmpty()
                ? "no started node declares it."
                : "no heartbeat came from " + Report.list(nodes) + " in " + Report.format(observed) + ".";
        if (anyLeaseOutlasts(candidates, observed)) {
            report.add(
                    Severity.UNKNOWN,
                    "Child " + child + " may have no live node: " + why,
                    "Raise the doctor's timeout to a third of the nodes' leaseLength.");
        } else {
            report.add(
                    Severity.ERROR,
                    "No node runs child " + child + ": " + why,
                    "Start a process that declares the child. If the child is obsolete, detach it, which discards its position:",
                    report.command("detach", child));
        }
    }

    private List<Candidate> candidates() throws SQLException {
        return database.query(
                "doctor/child-nodes",
                row -> new Candidate(
                        row.getString("child"),
                        row.getString("attachment"),
                        row.getLong("node"),
                        row.getString("name"),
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
                        row.getBoolean("overtaken")));
        for (Unread unread : children) {
            String subject = (unread.instance() ? "An instance of queue " : "Child ") + unread.child();
            if (unread.overtaken()) {
                report.add(
                        Severity.ERROR,
                        subject + " has lost unread records to the retention of stream " + unread.stream() + ".",
                        "Let it run again, and then replay the history:",
                        nextStep(unread, report),
                        report.command("rebuild", unread.child()));
            } else if (isClose(unread)) {
                report.add(
                        Severity.WARNING,
                        subject + " has an unread record that is " + Report.format(unread.age()) + " old, and stream "
                                + unread.stream() + " keeps records for " + Report.format(unread.retention()) + ".",
                        "Declare a longer retention(..) for the stream and restart a node, or let the child catch up:",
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
