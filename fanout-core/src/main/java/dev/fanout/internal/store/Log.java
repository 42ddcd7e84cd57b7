// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.store.Layout.PartitionSet;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads the published records of streams. Each check that returns a boolean is one read-only statement without payloads. */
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

    // For readers that keep their position in memory. These operations need only the appender role.

    /**
     * The end of a partition.
     *
     * @param position the position after the last record
     * @param publishedAt the publication time of that record; the epoch if the partition is empty
     */
    record Head(long position, Instant publishedAt) {

        /** The head of an empty partition. */
        public static final Head EMPTY = new Head(0, Instant.EPOCH);
    }

    /**
     * The state of a stream in one snapshot.
     *
     * @param origin differs between databases, and between the incarnations of one; ends with {@code /emptied} if the
     *     incarnation began on emptied tables
     * @param incarnation the incarnation's number
     * @param erasures how many transactions have erased events
     * @param stream the stream's number
     * @param setSizes the sizes of the partition sets, oldest first
     * @param heads the head of each partition, including sealed ones
     */
    record Snapshot(
            String origin, int incarnation, long erasures, int stream, List<Integer> setSizes, List<Head> heads) {

        /** Returns whether the tables were emptied after an earlier snapshot, so that all records are new. */
        public boolean isEmptiedSince(Snapshot earlier) {
            return origin.endsWith("/" + StoredCauses.EMPTIED) && !origin.equals(earlier.origin);
        }

        /** Returns the state before the first record. */
        public Snapshot atStart() {
            return new Snapshot(
                    origin, incarnation, erasures, stream, setSizes, Collections.nCopies(heads.size(), Head.EMPTY));
        }

        /** Returns a partition set by its index. */
        public PartitionSet set(int index) {
            int first = setSizes.subList(0, index).stream()
                    .mapToInt(Integer::intValue)
                    .sum();
            return new PartitionSet(index, first, setSizes.get(index));
        }
    }

    /** Reads a stream's state in one statement, or returns empty if there is no such stream. */
    Optional<Snapshot> heads(String stream);

    /**
     * Reads how long the oldest event has waited at each stage before a stream's log, in one snapshot. The stages are the lane
     * of the stream that takes the appends, and then each forwarding child and its target's lane.
     *
     * @return for each stage, empty if nothing waits, and zero if the time is unknown, as for a child that is detached or has
     *     parked events. No stages if there is no such stream
     */
    List<Optional<Duration>> upstreamWaits(String stream);

    /**
     * Reads how far entities are erased.
     *
     * @param from the lowest version of interest, by entity number
     * @return the highest erased version of each entity that has one from there on
     */
    Map<Long, Long> erasedUpTo(Map<Long, Long> from);

    /** Returns the first position from {@code from} on whose event exists, or else the head. Never returns less than {@code from}. */
    long firstReadable(StreamPartition partition, long from);

    /** Returns whether at least {@code rows} committed rows wait beyond a lane's frontier. */
    boolean hasWaiting(int lane, Frontier frontier, int rows);

    /** Returns whether the log holds each of the records at its position, with the same event and publication time. */
    boolean containsAll(StreamPartition partition, List<LogRecord> records);

    /**
     * Returns whether a range of positions holds an event of one of the types that was not appended to {@code stream}.
     *
     * @param to the end of the range, exclusive
     * @param ofEntities whether the types are entity types instead of event types
     * @param since events that were appended earlier do not count
     */
    boolean hasUnrouted(
            StreamPartition partition,
            long from,
            long to,
            Set<String> types,
            boolean ofEntities,
            int stream,
            Instant since);

    /**
     * Reads a tenant's events in sequence order, in one statement. A stream that is partitioned by tenant numbers
     * each tenant's events in the transaction that publishes them ({@link Event#tenantSequence()}). It keeps each
     * tenant's last event permanently, so that no number is reused.
     *
     * @param stream the number of a stream that is partitioned by tenant
     * @param tenant the tenant
     * @param after the sequence number to start after; 0 for all
     * @param limit the maximum number of events
     * @param bytes the maximum size of payloads and headers; the first event is always returned
     * @return contiguous events, starting at the first retained one after {@code after}, with the current incarnation;
     *     empty at the end
     * @throws UnreadableException if the result is too large to read at once
     */
    List<Event> readTenant(int stream, String tenant, long after, int limit, long bytes);
}
