// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.Event;
import dev.fanout.internal.store.Layout.PartitionSet;
import org.jspecify.annotations.Nullable;

/**
 * A log record as all subscribers share it.
 *
 * @param publishedAt the publication time in microseconds
 * @param previousAt that of the partition's previous record; 0 if it is not retained
 * @param readAt when this process read the record, by its monotonic clock
 * @param stored the event as stored; null if the store cannot read it
 * @param upcast the event in its current form; null if it cannot be read or upcast
 */
record BufferedEvent(
        PartitionSet set,
        int partition,
        long position,
        long publishedAt,
        long previousAt,
        long readAt,
        long entityNo,
        int size,
        @Nullable Event stored,
        @Nullable Event upcast) {

    BufferedEvent erasedTo(Event tombstone) {
        return new BufferedEvent(
                set, partition, position, publishedAt, previousAt, readAt, entityNo, size, tombstone, tombstone);
    }
}
