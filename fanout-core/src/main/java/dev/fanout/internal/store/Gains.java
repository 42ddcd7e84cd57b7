// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Status.Problem;
import dev.fanout.internal.store.RebuildRecords.Place;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Stores the <em>gains</em> of each projection: the changes after which it may accept earlier events that it never received.
 *
 * <p>The store writes a gain in the transaction that adds a filter to the filter history, adds an entity type or puts a source
 * into effect. It also does so when a child starts at the tail, for the first time or while it needs a rebuild. A gain follows a
 * rename and a reattachment. A rebuild that starts later voids it, because its attachment has a higher number. A child keeps its
 * last 16 gains.
 */
public interface Gains {

    /**
     * What a child received before a change.
     *
     * @param attachment the highest attachment number among the child's generations
     * @param roots the streams whose events it received; empty if it started at the tail
     * @param addsRoots whether the change gives it the events of further streams
     * @param entityTypes the entity types of those streams
     * @param filters the filters that it has had, as in {@link FilterHistories}
     * @param checked the filters for which a node has checked the gain
     */
    record Gain(
            long id,
            int attachment,
            Set<Integer> roots,
            boolean addsRoots,
            Set<String> entityTypes,
            List<String> filters,
            List<String> checked) {}

    /**
     * The stored event types in one batch of the history.
     *
     * @param types whether an event of the type is outside the gain's roots, by type
     * @param last the sequence number of the batch's last event; 0 if there is none left
     */
    record Batch(Map<String, Boolean> types, long last) {}

    /**
     * Limits a batch to the events that the child has passed. It omits those that were parked, or ahead of the cursors.
     *
     * @param types the stored event types to look for
     * @param backfill the checkpoint of the child's unfinished backfill, if it has only one; events beyond it count only if
     *     their entity is parked, or has a gate that would drop them
     */
    record Passed(Set<String> types, @Nullable Place backfill) {}

    /** Reads the gains that are not void, oldest first, of those attached children that have any. */
    Map<String, List<Gain>> of(Collection<String> children);

    /** Reads a batch of the events from before a gain, and returns the types of those that now belong to a stream and are not erased. */
    Batch read(String child, long gain, int stream, long after, int limit, @Nullable Passed passed);

    /**
     * Ends a check and reports its problems, in one transaction. Does nothing if the attachment has ended or the gain is gone.
     *
     * @param checked the filter to add to {@link Gain#checked}, or null to remove the gain
     */
    void settle(int attachment, long gain, @Nullable String checked, List<Problem> problems);

    /** Returns whether a new attachment gets a gain without roots. {@code detachedEpoch} is null for a new child. */
    static boolean startsIncomplete(
            Declaration.Child child, String epoch, @Nullable String detachedEpoch, boolean neededRebuild) {
        boolean isFirst = detachedEpoch == null || AttachmentEpochs.isAwaiting(detachedEpoch);
        return !AttachmentEpochs.isAwaiting(epoch) && (neededRebuild || (isFirst && !child.fromBeginning()));
    }
}
