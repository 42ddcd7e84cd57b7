// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How far everything is, at one moment: the distance between the primary and each derived store as a number, and what it means.
 *
 * @param lanes each lane, from the commit to the stream
 * @param children each partition of each attached child that this process can run, from the stream to the child
 * @param historyFrom if history was pruned: the time before which events are gone, so that a {@linkplain Rebuilds rebuild} may lack them.
 *     {@link Children#list()} says whose
 * @param deaf whether this process has been unable to listen for longer than {@link LagLimits#late()} although the database answers; it
 *     finds events by polling meanwhile
 * @param otherChildren each partition of the remaining attached children: those that this process does not declare, and the new
 *     generations of blue/green rebuilds
 */
public record Status(
        List<Lane> lanes,
        List<Child> children,
        Optional<Instant> historyFrom,
        boolean deaf,
        List<Child> otherChildren) {

    /** What a lag means, by its size and by its direction. */
    public enum State {
        /** Nothing is late. */
        OK,
        /** Something is late, and gets less: it passes by itself. */
        BURST,
        /** Something is late and does not get less, or nobody is there to work on it: it takes a person. */
        STUCK
    }

    /**
     * A lag.
     *
     * @param events how many events wait that could go on; for a child with a delay, those that are due
     * @param age how late the oldest of them is; zero if there are none
     * @param state what it means
     */
    public record Lag(long events, Duration age, State state) {}

    /**
     * One lane.
     *
     * @param lane its number
     * @param lag what is committed and not published. Its number of events is exact up to 1,000, and at least the true one above
     * @param silence how long ago a relay last looked, whether or not there was anything to publish; empty if no node has one
     * @param asleep what the last event waited until a relay looked, the rest of its transaction included
     * @param relay what the last event took from there until it was published
     */
    public record Lane(int lane, Lag lag, Optional<Duration> silence, Duration asleep, Duration relay) {}

    /**
     * One child in one partition.
     *
     * @param child the child's name
     * @param partition the partition of its stream
     * @param head the position behind the last published record
     * @param position the next position that the child will examine
     * @param applied how many events took effect since the attachment
     * @param gated how many were not newer than what had been applied
     * @param skipped how many the projection skipped
     * @param filtered how many the child's filter kept out
     * @param parked how many are set aside at the moment; those of a rebuild are counted up to 10,000
     * @param discarded how many were set aside and given up
     * @param lost how many were not in the log any more
     * @param needsRebuild whether the child, in any partition, missed records since its attachment, may hold what the database has
     *     lost in a restore, or was found by a drill to differ from its history
     * @param lag what is published, due, and not examined; and, while a rebuild in place has yet to fill the partition, its share of what
     *     is left of the history, which is as late as the rebuild is old
     * @param apply what the last event took from its publication, or from when it was due, until it was acknowledged
     * @param failure what failed last, whether or not it has succeeded since
     * @param drill what the last drill of the child has come to, in all its partitions; empty if it never had one, or was rebuilt since
     */
    public record Child(
            String child,
            int partition,
            long head,
            long position,
            long applied,
            long gated,
            long skipped,
            long filtered,
            long parked,
            long discarded,
            long lost,
            boolean needsRebuild,
            Lag lag,
            Duration apply,
            Optional<Failure> failure,
            Optional<Drill> drill) {

        /**
         * Returns the distance behind the stream.
         *
         * @return how many published records the child has not examined, due or not
         */
        public long pending() {
            return Math.max(0, head - position);
        }
    }

    /**
     * A delivery that failed.
     *
     * @param at when, by the database's clock
     * @param cause what was said of it
     */
    public record Failure(Instant at, String cause) {}

    /**
     * A drill that has ended.
     *
     * @param at when, by the database's clock
     * @param difference what was found to differ; empty if the child's store is what its history says
     */
    public record Drill(Instant at, Optional<String> difference) {}

    /**
     * What the last events took from append to effect, term by term. Each is that of the slowest lane or child: an event is everywhere
     * when the slowest child has it.
     *
     * @param asleep until a relay looked
     * @param relay until it was published
     * @param apply until it was acknowledged
     */
    public record Latency(Duration asleep, Duration relay, Duration apply) {

        /**
         * Returns all of it.
         *
         * @return the sum of the terms
         */
        public Duration total() {
            return asleep.plus(relay).plus(apply);
        }
    }

    /** Copies the lists. */
    public Status {
        lanes = List.copyOf(lanes);
        children = List.copyOf(children);
        otherChildren = List.copyOf(otherChildren);
    }

    /**
     * Creates a status without other children.
     *
     * @param lanes each lane
     * @param children each partition of each child
     * @param historyFrom the time before which history was pruned
     * @param deaf whether the LISTEN connection is lost
     */
    public Status(List<Lane> lanes, List<Child> children, Optional<Instant> historyFrom, boolean deaf) {
        this(lanes, children, historyFrom, deaf, List.of());
    }

    /**
     * Returns all attached children, whichever process declares them.
     *
     * @return {@link #children()}, then {@link #otherChildren()}
     */
    public List<Child> allChildren() {
        return Stream.concat(children.stream(), otherChildren.stream()).toList();
    }

    /**
     * Returns how many events wait in the outbox.
     *
     * @return how many are committed and not yet published, exact up to 1,000 in each lane
     */
    public long waiting() {
        return lanes.stream().mapToLong(lane -> lane.lag().events()).sum();
    }

    /**
     * Returns whether nothing waits anywhere.
     *
     * @return true if the outbox is empty, every child is at its stream's head, and none is being filled in place
     */
    public boolean isDrained() {
        return waiting() == 0
                && children.stream()
                        .allMatch(child -> child.pending() == 0 && child.lag().events() == 0);
    }

    /**
     * Returns whether everything moves that has reason to: no lag is stuck, each lane has a relay that polls, and this process is not
     * {@link #deaf()}. This covers {@linkplain #allChildren() all children}. A child that no live node has been able to run for
     * the length of a lease is stuck, even if no event waits for it.
     *
     * @return true if nothing stands still. What is parked or lost, and who needs a rebuild, is told by each {@link Child}
     */
    public boolean isHealthy() {
        return !deaf
                && Stream.concat(
                                lanes.stream().map(Lane::lag),
                                allChildren().stream().map(Child::lag))
                        .noneMatch(lag -> lag.state() == State.STUCK);
    }

    /**
     * Returns what the last events took.
     *
     * @return the latency in its terms
     */
    public Latency latency() {
        Optional<Lane> slowest =
                lanes.stream().max(Comparator.comparing(lane -> lane.asleep().plus(lane.relay())));
        return new Latency(
                slowest.map(Lane::asleep).orElse(Duration.ZERO),
                slowest.map(Lane::relay).orElse(Duration.ZERO),
                children.stream()
                        .map(Child::apply)
                        .max(Comparator.naturalOrder())
                        .orElse(Duration.ZERO));
    }
}
