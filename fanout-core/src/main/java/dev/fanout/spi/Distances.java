// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi;

import dev.fanout.Status;
import dev.fanout.spi.Cursors.Cursor;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** How far everything is: from the outbox to the log, and from the log to each child. */
public interface Distances {

    /**
     * How far a lane is.
     *
     * @param lane the lane
     * @param waiting how many rows wait: exact up to 1,000, and at least the true number above
     * @param age how long ago the oldest of them was written; zero if there are none
     * @param silence how long ago a relay last looked into the lane, as its node tells; empty if no node does
     * @param asleep what the last event that was appended to the lane waited until a relay looked; zero where it is not known
     * @param relay what it took from there until it was published; zero where it is not known
     */
    record Lane(int lane, long waiting, Duration age, Optional<Duration> silence, Duration asleep, Duration relay) {}

    /**
     * How far a child is in a partition.
     *
     * @param child the child's name
     * @param stream the name of the stream that it hangs on
     * @param partition the partition
     * @param head the position behind the last published record
     * @param cursor where the child stands
     * @param needsRebuild whether it missed records
     * @param due how many records are old enough for it and not examined
     * @param age how long the oldest of them has been due, or the rebuild has lasted that is yet to fill it, whichever is longer; zero if
     *     there is neither
     * @param apply what the last examined record took from when it was due until it was acknowledged; zero if there is none
     * @param failure what failed last
     * @param drill what the child's newest rebuild has come to, if that was a drill, is done, and ended since the child was attached
     * @param ofHistory what it lacks of the history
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
     * What a partition lacks of the history, of which its cursor knows nothing.
     *
     * @param unfilled how many events a rebuild has yet to look at. Partitions that are not through share evenly what is left of its total,
     *     the last ones taking the odd events, and have at least 1; any other has 0
     * @param examined how many it has looked at in this partition; 0 where nothing is unfilled
     * @param parked how many events a rebuild has set aside that still are, up to {@link #MOST_PARKED}
     */
    record OfHistory(long unfilled, long examined, long parked) {

        /** Where counting ends: a rebuild may have set aside all of the history. */
        public static final int MOST_PARKED = 10_000;
    }

    /**
     * The nodes that can run an attached child, whether or not they are alive.
     *
     * @param child the child's name
     * @param nodes how many stored nodes can run it
     * @param heartbeats the sum of their numbers and heartbeat counters, which changes while any of them is alive
     * @param leaseLength the longest of their leases; zero if there are none
     */
    record Hosts(String child, int nodes, long heartbeats, Duration leaseLength) {}

    /**
     * All of it.
     *
     * @param lanes the lanes of all streams
     * @param places each partition of each attached child, paused ones too
     * @param historyFrom the latest time before which events of a stream were pruned; empty if none were
     * @param hosts one entry for each attached child that is not paused
     */
    record Reading(List<Lane> lanes, List<Place> places, Optional<Instant> historyFrom, List<Hosts> hosts) {

        /** Copies the lists. */
        public Reading {
            lanes = List.copyOf(lanes);
            places = List.copyOf(places);
            hosts = List.copyOf(hosts);
        }

        /**
         * Creates a reading that says nothing about nodes.
         *
         * @param lanes the lanes of all streams
         * @param places each partition of each attached child
         * @param historyFrom the latest time before which events of a stream were pruned
         */
        public Reading(List<Lane> lanes, List<Place> places, Optional<Instant> historyFrom) {
            this(lanes, places, historyFrom, List.of());
        }
    }

    /**
     * A delivery that failed.
     *
     * @param attachment the number of the child's attachment
     * @param partition the partition of its stream
     * @param cause what was said of it; any text, of which is kept what every store can keep
     */
    record Failed(int attachment, int partition, String cause) {

        /** Cuts the cause down to what can be stored. */
        public Failed {
            cause = Causes.storable(cause);
        }
    }

    /**
     * Reads everything at one moment, in one statement whose cost does not grow with the history.
     *
     * @return the distances
     */
    Reading read();

    /**
     * Stores what failed last. What belongs to no attachment any more is left out.
     *
     * @param failures one for each partition of a child
     */
    void failed(List<Failed> failures);
}
