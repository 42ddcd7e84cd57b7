// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Audit;
import dev.fanout.Audits;
import dev.fanout.Audits.Summary;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands for audits. Without a subcommand, it does what {@code list} or {@code show} does. */
@Command(
        name = "audit",
        description = "Show how derived data differs from the expected values, start a pass, or repair.",
        subcommands = {
            AuditCommands.Listing.class,
            AuditCommands.Show.class,
            AuditCommands.Start.class,
            AuditCommands.Repair.class,
            AuditCommands.Remove.class
        })
final class AuditCommands implements Action {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    @Parameters(arity = "0..1", paramLabel = "NAME", description = "The audit to show. Default: list all.")
    @Nullable
    String name;

    @Mixin
    Details details = new Details();

    @Override
    public Exit run(Session session) {
        return name == null ? new Listing().run(session) : details.show(session, name);
    }

    /** A command whose argument names an audit. */
    abstract static class OnAudit implements Action {
        @Parameters(
                index = "0",
                paramLabel = "NAME",
                description = "The audit. A handler's audit has the handler's name.")
        String name = "";
    }

    /** The options of a list of findings. */
    static final class Details {
        @Option(
                names = "--limit",
                paramLabel = "N",
                converter = Limit.class,
                description = "The most findings. Default: 100.")
        int limit = 100;

        @Option(names = "--payloads", description = "Include the differing fields.")
        boolean payloads;

        Exit show(Session session, String name) {
            return AuditReport.show(session, read(session, name), limit, payloads);
        }
    }

    @Command(name = "list", description = "Show each audit's findings by kind, and the age of its last complete pass.")
    static final class Listing implements Action {
        @Override
        public Exit run(Session session) {
            return AuditReport.list(session, session.fanout().audits().list());
        }
    }

    @Command(name = "show", description = "List an audit's findings, oldest first.")
    static final class Show extends OnAudit {

        @Mixin
        Details details = new Details();

        @Override
        public Exit run(Session session) {
            return details.show(session, name);
        }
    }

    @Command(name = "run", description = "Start a pass now, and wait for its result. It replaces a running pass.")
    static final class Start extends OnAudit {

        @Mixin
        WaitOptions wait = new WaitOptions();

        @Override
        public Exit run(Session session) {
            Summary before = read(session, name);
            long pass = session.fanout().audits().run(before.name());
            Summary audit = await(session, before, pass, wait, now -> false);
            Map<String, Object> json = json(audit, pass);
            if (!hasCompleted(audit, pass)) {
                return unfinished(session, audit, json, "Requested a pass of " + audit.name() + ".", wait);
            }
            return AuditReport.result(session, audit, json, "The pass of " + audit.name() + " is complete.");
        }
    }

    @Command(
            name = "repair",
            description = "Repair the known findings and those of a new pass, unless there are too many.")
    static final class Repair extends OnAudit {

        @Option(
                names = "--max",
                paramLabel = "N",
                description = "Repair nothing if there are more findings. Default: the number in the question."
                        + " Required with --yes.")
        @Nullable
        Integer max;

        @Option(names = "--whole-pass", description = "Wait for the end of the pass, not only for the known findings.")
        boolean wholePass;

        @Mixin
        WaitOptions wait = new WaitOptions();

        @Mixin
        Confirmation confirmation = new Confirmation();

        @Override
        public Exit run(Session session) {
            checkOptions();
            Summary reviewed = read(session, name);
            if (!reviewed.repairable()) {
                throw CommandFailure.failed(
                        "nothing was changed: the audit " + reviewed.name() + " only reads its data",
                        "Correct the entries yourself, or implement AuditedStore.repair and canRepair.");
            }
            if (max == null && reviewed.findings() == 0) {
                return session.succeed(AuditReport.json(reviewed), reviewed.name() + " has no findings.");
            }
            int cap = max != null ? max : (int) Math.min(reviewed.findings(), Audit.MAX_REPAIRS);
            confirm(session, reviewed, cap);
            long pass = session.fanout().audits().repair(reviewed.name(), cap);
            Predicate<Summary> hasResult = wholePass || wait.skip ? now -> false : new EarlyResult(reviewed);
            Summary audit = await(session, reviewed, pass, wait, hasResult);
            Map<String, Object> json = json(audit, pass);
            json.put("max", cap);
            if (!hasCompleted(audit, pass) && !hasResult.test(audit)) {
                String message = "Requested a repair of up to " + entries(cap) + " of " + audit.name() + ".";
                return unfinished(session, audit, json, message, wait);
            }
            if (!hasCompleted(audit, pass)) {
                session.output()
                        .note("The pass continues. Follow it with: " + session.command("audit show", audit.name()));
            }
            if (audit.repairRefusal().isPresent()) {
                throw CommandFailure.failed(
                        "the repair of " + audit.name() + " did not succeed: "
                                + audit.repairRefusal().get(),
                        review(session, audit));
            }
            String repaired =
                    "Repaired " + entries(audit.repaired() - reviewed.repaired()) + " of " + audit.name() + ".";
            if (audit.findings() == 0) {
                return session.succeed(json, repaired);
            }
            session.output()
                    .result(
                            json,
                            repaired,
                            "Left: " + AuditReport.counts(audit)
                                    + ". A repaired entry stays a finding until a check finds it right.",
                            review(session, audit));
            return Exit.WARNING;
        }

        /** Without a question, the current number of findings would be a cap that nobody has reviewed. */
        private void checkOptions() {
            if (max == null ? confirmation.yes : max < 1 || max > Audit.MAX_REPAIRS) {
                throw CommandFailure.usage(
                        max == null
                                ? "--yes needs --max, so that a wrong query cannot delete everything"
                                : "--max must be from 1 to " + Audit.MAX_REPAIRS,
                        "See: fanout audit repair --help");
            }
        }

        private void confirm(Session session, Summary reviewed, int cap) {
            if (reviewed.findings() > cap) {
                throw CommandFailure.failed(
                        "nothing was changed: " + reviewed.name() + " has " + AuditReport.counts(reviewed)
                                + ", and the cap is " + entries(cap),
                        "Check that the expected values are right before you raise --max. "
                                + review(session, reviewed));
            }
            confirmation.require(
                    session,
                    "check " + reviewed.name() + " again, write the missing and different entries of its data, and"
                            + " delete the excess ones (now " + AuditReport.counts(reviewed)
                            + "). It repairs nothing more once it finds more than " + entries(cap));
            if (max != null) {
                return;
            }
            Summary now = read(session, reviewed.name());
            if (now.missing() > reviewed.missing()
                    || now.different() > reviewed.different()
                    || now.excess() > reviewed.excess()) {
                throw CommandFailure.failed(
                        "nothing was changed: " + now.name() + " now has " + AuditReport.counts(now),
                        review(session, now));
            }
        }
    }

    /** Detects that the known findings are repaired, or their repair is refused, before the pass ends. */
    private static final class EarlyResult implements Predicate<Summary> {
        private final Summary before;

        /** A node clears the refusal of an earlier repair when it starts this one. */
        private boolean hasOldRefusal;

        EarlyResult(Summary before) {
            this.before = before;
            this.hasOldRefusal = before.repairRefusal().isPresent();
        }

        @Override
        public boolean test(Summary now) {
            hasOldRefusal &= now.repairRefusal().isPresent();
            boolean isRefused = now.repairRefusal().isPresent() && !hasOldRefusal;
            boolean isRepaired = now.findings() == 0 && now.repaired() > before.repaired();
            return before.findings() > 0 && (isRefused || isRepaired);
        }
    }

    @Command(name = "remove", description = "Delete the state and the findings of an audit that is no longer declared.")
    static final class Remove extends OnAudit {

        @Mixin
        Confirmation confirmation = new Confirmation();

        @Override
        public Exit run(Session session) {
            Summary audit = read(session, name);
            confirmation.require(
                    session,
                    "delete the state and the findings of the audit " + audit.name()
                            + ". Its data stays as it is. A node that still declares the audit starts it again");
            boolean changed = session.fanout().audits().remove(audit.name());
            return session.succeed(
                    Json.object("audit", audit.name(), "changed", changed), "Removed the audit " + audit.name() + ".");
        }
    }

    private static Summary read(Session session, String name) {
        List<Summary> all = session.fanout().audits().list();
        return CommandFailure.requireNamed(all, Summary::name, name, "there is no audit", "Audits");
    }

    /** Returns the audit's state once the pass is complete or has a result, the wait has ended, or no node runs the audit. */
    private static Summary await(
            Session session, Summary before, long pass, WaitOptions wait, Predicate<Summary> hasResult) {
        long start = System.nanoTime();
        String previous = "";
        while (true) {
            Summary audit = read(session, before.name());
            if (wait.skip
                    || hasResult.test(audit)
                    || hasCompleted(audit, pass)
                    || audit.state() == Audits.State.STOPPED
                    || System.nanoTime() - start >= wait.timeout.toNanos()) {
                return audit;
            }
            String note = AuditReport.obstacle(audit)
                    .orElse(progress(before, audit) + "Waiting for the pass. Ctrl-C stops only this command.");
            if (!note.equals(previous)) {
                session.output().note(note);
                previous = note;
            }
            if (!Durations.pause(POLL_INTERVAL)) {
                return audit;
            }
        }
    }

    private static String progress(Summary before, Summary now) {
        if (before.findings() > 0 && now.findings() == 0) {
            return "The known findings are resolved. ";
        }
        return now.repaired() > before.repaired()
                ? "Repaired " + entries(now.repaired() - before.repaired()) + " so far. "
                : "";
    }

    private static boolean hasCompleted(Summary audit, long pass) {
        return audit.lastPass().filter(last -> last.number() >= pass).isPresent();
    }

    private static Map<String, Object> json(Summary audit, long pass) {
        Map<String, Object> json = AuditReport.json(audit);
        json.put("requestedPass", pass);
        json.put("complete", hasCompleted(audit, pass));
        return json;
    }

    private static Exit unfinished(
            Session session, Summary audit, Map<String, Object> json, String message, WaitOptions wait) {
        session.output().result(json, message, "Follow it with: " + session.command("audit show", audit.name()));
        AuditReport.obstacle(audit).ifPresent(session.output()::note);
        return wait.unfinished();
    }

    private static String review(Session session, Summary audit) {
        return "Review the findings with: " + session.command("audit show", audit.name());
    }

    private static String entries(long number) {
        return Text.count(number, "entry", "entries");
    }
}
