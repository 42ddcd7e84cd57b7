// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Reads the published records of streams. */
public interface Log {

    /**
     * A batch of records.
     *
     * @param records the records in position order, contiguous except where records were removed
     * @param dueIn the time until the next record is due, by the database clock; present only if that record exists and
     *     is not due yet
     */
    record Batch(List<LogRecord> records, Optional<Duration> dueIn) {

        /** Copies the list. */
        public Batch {
            records = List.copyOf(records);
        }
    }

    /**
     * Reads records in order, in one statement. A record is due once it is at least {@code delay} old by the database
     * clock. If a record is not due, no later record is.
     *
     * @param partition the partition
     * @param from the first position to read
     * @param limit the maximum number of records
     * @param bytes the maximum size of payloads and headers; the first record is always returned
     * @param delay the minimum age of a record; zero for no delay
     * @return the due records, starting at the first retained position at or after {@code from}
     * @throws UnreadableException if the result is too large to read at once
     */
    Batch read(StreamPartition partition, long from, int limit, long bytes, Duration delay);

    /**
     * Reads one event from an entity's history, whether or not it is published.
     *
     * @param entity the entity
     * @param version the event's version
     * @return the event, or empty if no such event is committed
     */
    Optional<Event> event(EntityRef entity, long version);
}
