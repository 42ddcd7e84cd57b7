// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.spi.Cursors.Cursor;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.StreamPartition;
import java.util.List;

/** Relates the cursors of a rebuild's attachment to those of the child that it replaces. */
record Successors(MemoryDatabase database) {

    /**
     * Returns the start position. A child that has not processed any record has not waited for records that are not
     * due.
     */
    long anchor(Attachment child, StreamPartition at) {
        Cursor cursor = database.cursors.cursor(child, at.partition());
        long stands = Math.max(cursor.position(), database.log.first(at));
        return hasMoved(cursor) || child.delay().isZero()
                ? stands
                : Math.min(stands, database.log.due(at, database.clock.instant().minus(child.delay())));
    }

    /** Returns whether the new generation's cursor is behind the child's. */
    boolean isBehind(Attachment copy, Attachment old, int partition) {
        Cursor stands = database.cursors.cursor(old, partition);
        return hasMoved(stands) && database.cursors.cursor(copy, partition).position() < stands.position();
    }

    /**
     * Keeps the previous gates, which record deliveries ahead of the cursor, unless the rebuild repeats side effects.
     */
    void follow(Attachment old, Attachment filled, List<StreamPartition> partitions, boolean effects) {
        if (!effects) {
            partitions.forEach(at -> database.predecessors.follow(old, filled, at.partition(), database.log.head(at)));
        }
    }

    private static boolean hasMoved(Cursor cursor) {
        return cursor.counts().sum() > 0;
    }
}
