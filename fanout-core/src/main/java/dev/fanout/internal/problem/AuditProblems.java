// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import dev.fanout.Audits.State;
import dev.fanout.Audits.Summary;
import dev.fanout.Status;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Derives an audit's problems from its stored state, so that they show while no node runs. */
public final class AuditProblems {

    private AuditProblems() {}

    /**
     * Returns the problems of an audit.
     *
     * @param overdue whether its last complete pass is too old
     * @param limitations what it cannot detect in its store, or null
     */
    public static List<Status.Problem> of(Summary audit, boolean overdue, @Nullable String limitations) {
        String name = audit.name();
        List<Status.Problem> problems = new ArrayList<>();
        if (audit.findings() > 0) {
            problems.add(ProblemKind.AUDIT_FINDINGS.problem(
                    name,
                    "the audited data is wrong: " + audit.missing() + " missing, " + audit.different()
                            + " different and " + audit.excess() + " excess entries",
                    "List them with `fanout audit " + name + "`, and find their cause. " + correction(audit)));
        }
        audit.repairRefusal()
                .ifPresent(why -> problems.add(ProblemKind.AUDIT_REPAIR_REFUSED.problem(
                        name,
                        why,
                        "Correct the cause, and check that the expected values are right. "
                                + (audit.repairable()
                                        ? "Then run `fanout audit repair " + name + "`, which asks you to confirm."
                                        : correction(audit)))));
        if (audit.state() == State.STOPPED) {
            problems.add(ProblemKind.AUDIT_STOPPED.problem(
                    name,
                    "no node has run the audit for over a minute",
                    "Start a node that declares it. If it was removed from the code, run `fanout audit remove " + name
                            + "`."));
            return problems;
        }
        audit.error()
                .ifPresent(
                        why -> problems.add(
                                ProblemKind.AUDIT_FAILING.problem(
                                        name,
                                        "the audit cannot run: " + why,
                                        "Check the audit's source and the connection to the audited system. The audit retries by itself.")));
        if (overdue) {
            problems.add(ProblemKind.AUDIT_OVERDUE.problem(
                    name,
                    audit.lastPass()
                            .map(pass -> "no pass has been completed since " + pass.completedAt())
                            .orElse("no pass has been completed yet"),
                    audit.state() == State.WAITING
                            ? "Attach the handler, or let its rebuild finish."
                            : "Raise the audit's rowsPerSecond or overdueAfter."));
        }
        audit.lastPass()
                .filter(pass -> pass.skipped() * 10 > pass.checked())
                .ifPresent(pass -> problems.add(ProblemKind.AUDIT_INCOMPLETE.problem(
                        name,
                        "the last pass could not judge " + pass.skipped() + " of " + pass.checked() + " entries",
                        "Check that the handler runs and has no parked entities, that the history keeps the newest events, and that the"
                                + " same row always gives the same content.")));
        if (limitations != null) {
            problems.add(ProblemKind.AUDIT_PARTIAL.problem(
                    name,
                    "the audit cannot detect every fault: " + limitations,
                    "Remove the limitation, or accept it with Audit.allowPartial(true) or the property "
                            + RemedyText.property("fanout.audits", name) + ".allow-partial=true."));
        }
        return problems;
    }

    private static String correction(Summary audit) {
        String first = audit.repairable()
                ? "Then run `fanout audit repair " + audit.name() + "`"
                : "The audit only reads this data, so correct the entries yourself";
        return first + (audit.shadow() ? "." : ", or rebuild the handler.");
    }
}
