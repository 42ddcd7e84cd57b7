// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.internal.store.Layout.Attachment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts the failures of the event for which an entity is parked, and ends its attempts at an {@link AttemptLimit}.
 *
 * <p>A checkpoint adds {@link dev.fanout.internal.store.Cursors.Blocked#attempts} to the count, for every child. A failure of another version starts
 * afresh, and so does one that ends the retries with 0 attempts. The failures that an earlier release has stored count as one. An erasure removes the summary, and the count of a child with a limit.
 */
public interface EventAttempts {

    /**
     * The event of a parked entity that failed last.
     *
     * @param summary the first line of the projection's last failure, once the event is the fallback's; null before that
     * @param retryable whether the last failure was stored as one that a schedule may retry
     * @param cause the text of the last failure
     * @param undecidedFor the time since the first of the event's failures in a row that the database has caused; zero after any other
     */
    record Count(
            long version,
            int failures,
            @Nullable String summary,
            boolean retryable,
            String cause,
            Duration undecidedFor) {}

    /** Reads the counts of those of some entities that are parked, by entity number. */
    Map<Long, Count> counts(Attachment attachment, List<Long> entities);

    /**
     * Ends the attempts of the events that have reached a limit, or that have a count and are not retryable. It ignores an event whose
     * failures only an earlier release has stored. It depends on stored facts alone, so any node may repeat it.
     *
     * <p>With a fallback, it stores the summary, requests a requeue unless a request is pending, and starts the automatic retries
     * afresh. It does so once per event. Without one, it ends the retries, and withdraws a request that a schedule has made.
     *
     * @param entityNo the entity, or null for all of the partition
     */
    void endAttempts(Attachment attachment, int partition, @Nullable Long entityNo, AttemptLimit limit);

    /** Stores a child's limit for the status. */
    void storeLimit(Attachment attachment, AttemptLimit limit);

    /** Reads the declared limits, by attachment number. */
    Map<Integer, AttemptLimit> limits();
}
