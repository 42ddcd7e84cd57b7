// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import dev.fanout.Status.Problem;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Layout.Rebuilding;
import dev.fanout.spi.Store;
import java.util.List;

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

    /** Reports the generation that a rebuild is filling. */
    public static void report(Store<?> store, Rebuilding rebuild, String reason) {
        Problem problem = ProblemKind.REBUILD_INCOMPLETE.problem(
                subject(rebuild.child(), rebuild.generation()),
                "the rebuilt store may lack data: " + reason,
                "If the events went to other streams, declare the child's stream with including(..) those"
                        + " (fanout.streams.NAME.including in Spring). If they were pruned, append the entities' current"
                        + " state, for example with importBaseline, under a new event type, which handlers with side"
                        + " effects ignore. Then rebuild " + rebuild.child() + " again."
                        + " If the child needs none of the missing events, as when you published them to another stream on"
                        + " purpose, call fanout.resolve(kind, subject).");
        store.distances().report(problem, ProblemKind.UNTIL_RESOLVED);
    }

    /** Reports a child whose stream has gained the events of others after its backfill. */
    public static void reportWidened(Store<?> store, Attachment child, List<String> streams) {
        Problem problem = ProblemKind.REBUILD_INCOMPLETE.problem(
                subject(child.child(), child.generation()),
                "the child lacks the earlier events of the streams " + streams
                        + ", because it had its backfill before its stream got those",
                "Rebuild " + child.child()
                        + ", with its stream including(..) those. If the child needs none of those events,"
                        + " call fanout.resolve(kind, subject).");
        store.distances().report(problem, ProblemKind.UNTIL_RESOLVED);
    }

    /** Ends the report of a generation that was emptied or dropped. */
    public static void resolve(Store<?> store, String child, int generation) {
        store.distances().resolve(KIND, subject(child, generation));
    }
}
