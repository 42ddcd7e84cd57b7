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

    /**
     * What the child's history can supply, which decides the remedy.
     *
     * @param pruned whether events are gone, so that only an import helps
     * @param window the advice to end a history window, which refuses a rebuild; empty if there is none
     * @param inclusion a clause that gets the events of other streams; empty if there are none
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
        String subject = subject(rebuild.child(), rebuild.generation());
        String inclusion = supply.inclusion();
        String first =
                (inclusion.isEmpty() ? "Append" : "To get the events, " + inclusion + ". If they were pruned, append")
                        + " the entities' current state, for example with importBaseline, under a new event type, which"
                        + " handlers with side effects ignore.";
        Problem problem = ProblemKind.REBUILD_INCOMPLETE.problem(
                subject, "the rebuilt store may lack data: " + reason, remedy(rebuild.generation(), first, supply));
        store.lag().report(problem, ProblemKind.UNTIL_RESOLVED);
    }

    /** Describes a generation that lacks events from before a {@linkplain Gains gain}. */
    public static Problem lacking(String child, int generation, String reason, Supply supply) {
        String subject = subject(child, generation);
        String inclusion = supply.inclusion();
        String first =
                inclusion.isEmpty() ? "Finish the rollout." : "Unless it is declared already, " + inclusion + ".";
        return ProblemKind.REBUILD_INCOMPLETE.problem(
                subject, "the child lacks earlier events: " + reason, remedy(generation, first, supply));
    }

    private static String remedy(int generation, String first, Supply supply) {
        String child = RemedyTemplate.CHILD;
        String resolve = "`fanout resolve rebuild_incomplete " + subject(child, generation) + "`";
        String rollback = " Do not resolve it during a rollback if any release needs those events, because the warning"
                + " does not return with that release.";
        if (supply.pruned()) {
            return "Events were pruned from the history, so a rebuild alone leaves rows wrong. " + importSteps()
                    + " When the rows are right, or if the child needs none of the missing events, run " + resolve + "."
                    + rollback + " No rebuild is needed. Only after the import, and only to replace the rows by what it"
                    + " and the remaining history supply, run `fanout rebuild " + child + " --incomplete`.";
        }
        return first + (supply.window().isEmpty() ? "" : " " + supply.window()) + " Then run `fanout rebuild " + child
                + "`, unless you replace the child, whose detach ends this warning. If it needs none of the missing"
                + " events, run " + resolve + " instead." + rollback;
    }

    /** Returns the sentences that say how a child gets the state whose events were pruned. */
    public static String importSteps() {
        return "Import your current rows, as the recipe \"Add a read model later\" shows. For each of the child's entity"
                + " types, handle a new event type, such as order.imported, that overwrites the entity's rows by their"
                + " key, and does not fail if a parent row is missing. It must carry all that the missing events supplied. After the rollout, append one such event per row"
                + " with fanout.emit or importBaseline, parents first: products before orders. Sinks, and methods for a"
                + " pattern such as order.*, also receive these events.";
    }

    /** Ends the report of a generation that was emptied or dropped. */
    public static void resolve(Storage<?> store, String child, int generation) {
        store.lag().resolve(KIND, subject(child, generation));
    }
}
