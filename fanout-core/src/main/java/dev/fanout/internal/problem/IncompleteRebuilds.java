// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import dev.fanout.Status.Problem;
import dev.fanout.internal.store.Gains;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.RemedyTemplate;
import dev.fanout.internal.store.Storage;

/**
 * Reports a derived store that a rebuild filled without events that it may need. The subject is the store's
 * generation, so the report outlives a switch or a reattachment, and ends when that generation is emptied or dropped.
 */
public final class IncompleteRebuilds {

    public static final String KIND = ProblemKind.REBUILD_INCOMPLETE.id();

    /** The remedy's last step, without its full stop. */
    public static final String REBUILD = "After the rollout, run `fanout rebuild " + RemedyTemplate.CHILD + "`";

    /**
     * What the child's history can supply, which decides the remedy.
     *
     * @param pruned whether events are gone, so that only an import helps
     * @param window the advice to end a history window, which refuses a rebuild; empty if there is none
     * @param inclusion the steps that get the events of other streams, with any rebuild; empty if there are none
     */
    public record Supply(boolean pruned, String window, String inclusion) {

        public static final Supply PRUNED = new Supply(true, "", "");
    }

    private IncompleteRebuilds() {}

    /** MUST match read-rebuild.sql, which shows the report as the cause of a finished rebuild. */
    public static String subject(String child, int generation) {
        return generation == 0 ? child : Attachment.copyOf(child, generation);
    }

    /** Reports the generation that a rebuild is filling. */
    public static void report(Storage<?> store, Rebuilding rebuild, String reason, Supply supply) {
        Problem problem = ProblemKind.REBUILD_INCOMPLETE.problem(
                subject(rebuild.child(), rebuild.generation()),
                reason,
                // A rebuild has just read all that the history has, so another one alone changes nothing.
                remedy(rebuild.generation(), supply.inclusion().isEmpty() ? Supply.PRUNED : supply));
        store.lag().report(problem, ProblemKind.UNTIL_RESOLVED);
    }

    /** Describes a generation that lacks events from before a {@linkplain Gains gain}. */
    public static Problem lacking(String child, int generation, String reason, Supply supply) {
        return ProblemKind.REBUILD_INCOMPLETE.problem(subject(child, generation), reason, remedy(generation, supply));
    }

    /** The same supply MUST give the same remedy before and after a rebuild, so that it does not change once it is followed. */
    private static String remedy(int generation, Supply supply) {
        String resolve = "`fanout resolve rebuild_incomplete " + subject(RemedyTemplate.CHILD, generation) + "`";
        if (supply.pruned()) {
            return "A rebuild alone cannot supply them. Import your current rows under a new event type (recipe \"Add a read model later\"). Then run "
                    + resolve + ".";
        }
        String window = supply.window().isEmpty() ? "" : supply.window() + " ";
        return supply.inclusion().isEmpty()
                ? window + REBUILD + "."
                : window + "Next, " + supply.inclusion() + "."
                        + (supply.window().isEmpty() ? " Only if losing them is acceptable, run " + resolve + "." : "");
    }

    /** Ends the report of a generation that was emptied or dropped. */
    public static void resolve(Storage<?> store, String child, int generation) {
        store.lag().resolve(KIND, subject(child, generation));
    }
}
