// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Layout.Attachment;
import java.util.List;

/**
 * Reads the {@linkplain EventOutcome outcomes} of the events that were given up. The transaction that gives an event up
 * stores its outcome, pruning deletes both together, and an erasure removes the cause. A rebuild starts without outcomes, because it calls the
 * handler again. An event that a release before 0.13 gave up has none, and can read as applied or done.
 */
public interface EventOutcomes {

    /** Reads the events of an entity that a child has discarded, or whose fallback it has run, by version. */
    List<EventOutcome> outcomes(Attachment attachment, long entityNo);

    /**
     * Reads the states of an entity's items in the instances of a queue, in one snapshot, by version and instance. An item that is
     * done is listed only if it is its instance's newest.
     */
    List<EventOutcome> itemStates(String queue, long entityNo);

    /** An event that a fallback has handled, and its position among the child's fallbacks. */
    record Fallback(EntityRef entity, Parked.Position position, EventOutcome outcome) {}

    /** Lists a child's fallbacks before a position, newest first. */
    List<Fallback> fallbacks(Attachment attachment, Parked.Position before, int limit);

    /** Counts a child's fallbacks, up to a limit. */
    long countFallbacks(Attachment attachment, int limit);
}
