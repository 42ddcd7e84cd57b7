// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import dev.fanout.Status.Problem;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Layout.Rebuilding;
import dev.fanout.spi.Store;

/**
 * Reports a derived store that a rebuild filled without events that it may need. The subject is the store's
 * generation, so the report outlives a switch or a reattachment, and ends when that generation is emptied or dropped.
 */
public final class IncompleteRebuilds {

    public static final String KIND = ProblemKind.REBUILD_INCOMPLETE.id();

    private IncompleteRebuilds() {}

    /** MUST match read-rebuild.sql, which shows the report as the cause of a finished rebuild. */
    public static String subject(String child, int generation) {
        return generation == 0 ? child : Attachment.copyOf(child, generation);
    }

    /** Reports the generation that a rebuild is filling. {@code inclusion} can supply the events, unless it is empty. */
    public static void report(Store<?> store, Rebuilding rebuild, String reason, String inclusion) {
        String subject = subject(rebuild.child(), rebuild.generation());
        Problem problem = ProblemKind.REBUILD_INCOMPLETE.problem(
                subject,
                "the rebuilt store may lack data: " + reason,
                (inclusion.isEmpty() ? "Append" : "To get the events, " + inclusion + ". If they were pruned, append")
                        + " the entities' current state, for example with importBaseline, under a new event type, which"
                        + " handlers with side effects ignore." + rebuildOrAccept(rebuild.child(), subject));
        store.distances().report(problem, ProblemKind.UNTIL_RESOLVED);
    }

    /** Describes a generation that lacks events from before a {@linkplain Gains gain}. {@code inclusion} is as for {@link #report}. */
    public static Problem lacking(String child, int generation, String reason, String inclusion) {
        String subject = subject(child, generation);
        return ProblemKind.REBUILD_INCOMPLETE.problem(
                subject,
                "the child lacks earlier events: " + reason,
                (inclusion.isEmpty() ? "Finish the rollout." : "Unless it is declared already, " + inclusion + ".")
                        + rebuildOrAccept(child, subject));
    }

    private static String rebuildOrAccept(String child, String subject) {
        return " Then run `fanout rebuild " + child
                + "`, unless you replace the child, whose detach ends this warning. If it"
                + " needs none of the missing events, run `fanout resolve rebuild_incomplete " + subject + "` instead.";
    }

    /** Ends the report of a generation that was emptied or dropped. */
    public static void resolve(Store<?> store, String child, int generation) {
        store.distances().resolve(KIND, subject(child, generation));
    }
}
