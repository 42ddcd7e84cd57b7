// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Event;
import java.time.Instant;

/**
 * A published event and its position in the log.
 *
 * @param position the position in the partition, contiguous from 0
 * @param committedAt the publication time by the database clock; never decreases within a partition
 * @param entityNo the entity number in the store
 * @param size the payload size in bytes, for memory budgets
 * @param event the event
 * @param withdrawn whether the event is the deletion that replaces a document's stored event (see {@link Withdrawals})
 */
public record LogRecord(long position, Instant committedAt, long entityNo, int size, Event event, boolean withdrawn) {

    /** Creates a record that is not withdrawn. */
    public LogRecord(long position, Instant committedAt, long entityNo, int size, Event event) {
        this(position, committedAt, entityNo, size, event, false);
    }

    /**
     * Returns this record as a rebuild delivers it.
     *
     * @return a copy whose event is marked as {@link Event#replayed()}
     */
    public LogRecord asReplayed() {
        return new LogRecord(position, committedAt, entityNo, size, event.asReplayed(), withdrawn);
    }

    /** Returns a record of another form of the event, which is not marked as withdrawn. */
    public LogRecord with(Event other) {
        return new LogRecord(position, committedAt, entityNo, size, other);
    }
}
