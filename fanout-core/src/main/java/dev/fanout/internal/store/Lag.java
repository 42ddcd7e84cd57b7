// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.store.Cursors.Cursor;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Measures lag from the outbox to the log, and from the log to each child. Also stores the reported problems. */
public interface Lag {

    /**
     * The lag of one lane (outbox shard).
     *
     * @param lane the lane
     * @param waiting the number of unpublished rows: exact up to 1,000, and an upper bound above that
     * @param age the age of the oldest unpublished row; zero if there is none
     * @param token the token of the lane's lease, which rises with each owner; 0 before the first
     * @param silence the time since a relay last polled the lane; empty if its owner has reported no poll yet, or it has none
     * @param asleep how long the lane's last appended event waited for a relay to poll; zero if unknown
     * @param relay the time from that poll until the event was published; zero if unknown
     */
    record Lane(
            int lane,
            long waiting,
            Duration age,
            long token,
            Optional<Duration> silence,
            Duration asleep,
            Duration relay) {}

    /**
     * The lag of a child in one partition.
     *
     * @param child the child's name
     * @param stream the name of the stream that the child subscribes to
     * @param partition the partition
     * @param head the position after the last published record
     * @param cursor the child's latest checkpoint
     * @param needsRebuild whether the child has missed records
     * @param due the number of unexamined records whose delay has elapsed
     * @param age how long the oldest of those records has been due, or how long a rebuild that has yet to backfill the
     *     partition has run, whichever is longer; zero if there is neither
     * @param apply the time from when the last examined record was due until it was acknowledged; zero if there is none
     * @param failure the most recent failure
     * @param drill the result of the child's latest rebuild, if that was a drill that completed after the child was
     *     attached
     * @param ofHistory the backfill lag
     */
    record Place(
            String child,
            String stream,
            int partition,
            long head,
            Cursor cursor,
            boolean needsRebuild,
            long due,
            Duration age,
            Duration apply,
            Optional<Status.Failure> failure,
            Optional<Status.Drill> drill,
            OfHistory ofHistory) {}

    /**
     * The backfill lag of a partition, which its cursor does not reflect.
     *
     * @param unfilled the number of events that a rebuild has yet to examine. The remaining total is divided evenly
     *     among unfinished partitions, with the remainder going to the last ones. At least 1 for an unfinished
     *     partition, otherwise 0
     * @param examined the number of events examined in this partition; 0 if {@code unfilled} is 0
     * @param parked the number of events that a rebuild parked and that are still parked, capped at {@link
     *     #MOST_PARKED}
     */
    record OfHistory(long unfilled, long examined, long parked) {

        /** The cap on the parked count, needed because a rebuild may have parked the entire history. */
        public static final int MOST_PARKED = 10_000;
    }

    /**
     * The nodes that can run an attached child, whether or not they are alive.
     *
     * @param child the child's name
     * @param nodes how many stored nodes can run it
     * @param heartbeats the sum of their hashed numbers and their heartbeat counters, which changes while any of them is
     *     alive. The hash keeps a node that leaves from cancelling the heartbeats of the others
     * @param leaseLength the longest of their leases; zero if there are none
     */
    record Hosts(String child, int nodes, long heartbeats, Duration leaseLength) {}

    /**
     * A snapshot of all lag measurements.
     *
     * @param lanes the lanes of all streams
     * @param places each partition of each attached child, including paused children
     * @param historyFrom the latest time before which events of a stream were pruned; empty if none were
     * @param hosts one entry for each attached child that is not paused
     * @param problems the reported problems that have not expired; a store may limit them to 1,000, errors first
     * @param templates the stored templates of their remedies; outdated in a row that release 0.12 wrote last
     */
    record Reading(
            List<Lane> lanes,
            List<Place> places,
            Optional<Instant> historyFrom,
            List<Hosts> hosts,
            List<Status.Problem> problems,
            Map<Status.Problem, RemedyTemplate> templates) {

        /** Copies the lists. */
        public Reading {
            lanes = List.copyOf(lanes);
            places = List.copyOf(places);
            hosts = List.copyOf(hosts);
            problems = List.copyOf(problems);
            templates = Map.copyOf(templates);
        }
    }

    /**
     * A failed delivery.
     *
     * @param attachment the child's attachment number
     * @param partition the partition of the child's stream
     * @param cause the error message; any text, sanitized by {@link Causes}
     */
    record Failed(int attachment, int partition, String cause) {

        /** Sanitizes and truncates the cause for storage. */
        public Failed {
            cause = Causes.storable(cause);
        }
    }

    /**
     * Reads all measurements from one snapshot, in one round trip whose cost does not grow with the history.
     *
     * @return the measurements
     */
    Reading read();

    /**
     * Stores a problem in place of one with the same kind and subject.
     *
     * @param problem the problem
     * @param validFor the time until it expires, by the store's clock
     */
    void report(Status.Problem problem, Duration validFor);

    /**
     * Removes a stored problem, if there is one.
     *
     * @param kind the problem's kind
     * @param subject the problem's subject
     */
    void resolve(String kind, String subject);

    // Disk use. The memory store has no tables.

    /** Reads each table's size, and its growth since the oldest sample, largest table first. */
    List<TableSize> tableSizes();

    /** Stores a sample of the sizes unless a recent one exists, and removes those older than about a day. */
    void sampleTableSizes();

    /**
     * Records that an operator accepts an incomplete store, which hides a problem until the next loss. Does nothing for a kind
     * that cannot be accepted, or during a rebuild in place. Unlike {@link #resolve}, no node calls it for its own reports.
     */
    void accept(String kind, String subject);

    /** Returns whether an operator has accepted, for every child of a stream, that it lacks events of an entity type. */
    boolean acceptsUnrouted(int stream, String entityType);

    /**
     * Stores a stream's {@code events_not_routed} until it is resolved. Atomically keeps the stored report instead if that
     * has an entity type of the stream that the new one lacks.
     *
     * @return the entity types of the stream that are stored afterwards
     */
    List<String> reportUnrouted(Problem problem, Set<String> entityTypes);
}
