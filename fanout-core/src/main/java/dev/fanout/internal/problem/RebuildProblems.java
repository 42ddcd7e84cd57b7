// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import dev.fanout.EntityRef;
import dev.fanout.Status.Problem;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.StoredCauses;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes the problems that a store derives from its attachments and rebuilds. They are derived, not reported, so that
 * they last exactly as long as their cause: while no node runs, and across a rename or a switch.
 */
public final class RebuildProblems {

    /** Starts the cause of a blocked switch that cannot be forced. */
    public static final String WRONG_GENERATION = StoredCauses.WRONG_GENERATION;

    /** Why an attempt to switch a handler's tables was rolled back. The names are stored. */
    public enum Blocker {
        FAILURE,
        FEWER_ROWS
    }

    private RebuildProblems() {}

    /** Returns the problem of an attachment whose derived store has changed its id. */
    public static Problem storeEmptied(String attachment) {
        // Readers do not use a generation before its switch.
        boolean serving = !attachment.contains("@");
        String child = attachment.replaceFirst("@.*", "");
        return ProblemKind.STORE_EMPTIED.problem(
                serving,
                attachment,
                attachment + " has lost its data",
                "its tables or index were emptied, recreated or replaced",
                serving
                        ? "Run `fanout rebuild " + child + "`. After a running rebuild in place, run it again."
                        : "Run `fanout rebuild --cancel " + child + "`, and start the rebuild again.");
    }

    /** Returns the problem of a rebuild in place that cannot empty the derived store. */
    public static Problem resetFailing(String child, String cause) {
        return ProblemKind.REBUILD_FAILING.problem(
                true,
                child,
                "the rebuild of " + child + " is failing, and delivery has stopped",
                cause,
                "Fix the cause, or deploy a corrected reset(); the rebuild retries by itself. Events that were parked are no longer listed, and it delivers them from the history.");
    }

    /** Returns the cause of a switch that waits for an event which other tenants have passed. */
    public static String heldEvent(EntityRef entity, long version) {
        return "not switching: " + entity + " version " + version
                + " keeps failing, and the new generation lacks the other tenants' later events until it succeeds";
    }

    /** Returns whether an operator can force a switch that is blocked for this cause. */
    public static boolean isForcible(String cause) {
        return !cause.startsWith(WRONG_GENERATION);
    }

    /** Returns whether a problem is a switch that waits only for an operator to accept fewer rows. */
    public static boolean lacksRows(Problem problem) {
        return problem.remedy().endsWith(switchRemedy(problem.subject(), problem.cause(), Blocker.FEWER_ROWS));
    }

    /** Returns whether a problem is a failed switch, which fanout tries again by itself. */
    public static boolean isRetried(Problem problem) {
        return problem.remedy().endsWith(switchRemedy(problem.subject(), problem.cause(), Blocker.FAILURE));
    }

    /** Returns the problem of a blue/green rebuild that does not switch. */
    public static Problem switchBlocked(String child, String cause, @Nullable Blocker blocker) {
        return ProblemKind.SWITCH_BLOCKED.problem(child, cause, switchRemedy(child, cause, blocker));
    }

    private static String switchRemedy(String child, String cause, @Nullable Blocker blocker) {
        String cancel = "`fanout rebuild --cancel " + child + "`";
        return switch (blocker) {
            case FAILURE ->
                "Nothing has changed. Remove the cause; fanout tries again within a minute. To end the rebuild, run "
                        + cancel + ".";
            case FEWER_ROWS ->
                "Run " + cancel + ". Only if losing these rows is acceptable, run `fanout rebuild --accept-fewer-rows "
                        + child + "` instead.";
            case null ->
                isForcible(cause)
                        ? "Fix the cause and requeue any parked entities, or run " + cancel
                                + ". Only if losing these events is acceptable, run `fanout rebuild --force-switch "
                                + child + "`."
                        : "Let a running deploy finish. If this remains, run " + cancel
                                + ", and start the rebuild again.";
        };
    }

    /**
     * Explains why a blue/green rebuild must not switch. The causes that a requeue cannot remove come first.
     *
     * @param missed whether the new generation has missed records, or its store was emptied
     * @param discarded whether it has discarded an event that the serving generation has applied
     * @param parked whether it has parked such an event
     * @param effects whether the serving generation has parked events that may append or set timers, and the new one has not
     * @return the reason; empty if the rebuild may switch
     */
    public static Optional<String> switchBlocker(
            Rebuilding rebuild, boolean missed, boolean discarded, boolean parked, boolean effects) {
        String start = "not switching: " + Attachment.copyOf(rebuild.child(), rebuild.generation());
        if (missed) {
            return Optional.of(start + " has lost events, because retention removed them or its data was emptied,"
                    + " or another release's filter rejected them");
        }
        if (discarded) {
            return Optional.of(start + " has discarded events that the serving generation has applied");
        }
        if (parked) {
            return Optional.of(start + " has parked events that the serving generation has applied");
        }
        return effects
                ? Optional.of(start + " has replayed events that " + rebuild.child()
                        + " has parked, and a replay appends nothing, and neither schedules nor cancels timers")
                : Optional.empty();
    }
}
