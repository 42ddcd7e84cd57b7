// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A snapshot of the lag between the primary and each derived store.
 *
 * @param lanes the lag of each lane, from commit to publication
 * @param children the lag, from publication to effect, of each partition of each attached child that this process can
 *     run
 * @param historyFrom the time before which history was pruned, if it was; a {@linkplain Rebuilds rebuild} may lack
 *     those events. {@link Children#list()} shows the affected children
 * @param deaf whether this process has had no LISTEN connection for longer than {@link LagLimits#late()} although the
 *     database responds; it polls for events meanwhile
 * @param otherChildren each partition of the remaining attached children: those that this process does not declare, and
 *     the new generations of blue/green rebuilds
 * @param problems the problems that any process has {@linkplain Fanout#report reported}, errors first.
 *     The list can be empty in an unhealthy status: {@code inspect().problems(status)} adds dead items, parked events and the rest
 * @param healthy whether no problem is an error; see {@link #isHealthy()}
 */
public record Status(
        List<Lane> lanes,
        List<Child> children,
        Optional<Instant> historyFrom,
        boolean deaf,
        List<Child> otherChildren,
        List<Problem> problems,
        boolean healthy) {

    /** Classifies a lag by its age and trend. */
    public enum State {
        /** No event is late. */
        OK,
        /**
         * Events are late, but the lag is shrinking, has not yet exceeded {@link LagLimits#stuck()}, or is being
         * processed while the backlog that feeds it shrinks.
         */
        BURST,
        /** Events are late and the lag is not shrinking, or their delivery keeps failing, or no node is processing them. An operator should act. */
        STUCK
    }

    /**
     * The backlog of a lane or of a child's partition.
     *
     * @param events the number of waiting events; for a delayed child, only those that are due
     * @param age how late the oldest waiting event is; zero if there is none
     * @param state the classification
     */
    public record Lag(long events, Duration age, State state) {}

    /**
     * The status of one lane.
     *
     * @param lane the lane's number
     * @param lag the committed events that are not yet published. The count is exact up to 1,000, and an upper bound
     *     above that
     * @param silence the time since a relay last polled, with or without finding events; empty if no node runs the
     *     relay, or a new owner has not reported a poll yet
     * @param asleep the time from the last event's append to the relay's poll, including the rest of its transaction
     * @param relay the time from that poll to the event's publication
     */
    public record Lane(int lane, Lag lag, Optional<Duration> silence, Duration asleep, Duration relay) {}

    /**
     * The status of one child in one partition.
     *
     * @param child the child's name
     * @param partition the partition of its stream
     * @param head the position after the last published record
     * @param position the next position that the child will examine
     * @param applied the number of events applied since the child was attached or rebuilt, without {@link Rebuild#applied()}
     * @param gated the number dropped because they were not newer than the last applied version
     * @param skipped the number that the projection skipped
     * @param filtered the number that the child's filter excluded
     * @param parked the number currently parked; those of a rebuild are counted up to 10,000
     * @param discarded the number of parked events that were discarded
     * @param lost the number that were removed from the log before the child read them
     * @param needsRebuild whether the child, in any partition, has missed records since it was attached, may hold
     *     events lost in a database restore, or failed a drill; false once an operator has
     *     {@linkplain Fanout#resolve accepted} that
     * @param lag the records that are published, due and not yet examined. During a rebuild in place it includes this
     *     partition's share of the remaining history, whose age is that of the rebuild
     * @param apply the time from the last event's publication, or from its due time, to its acknowledgement
     * @param failure the most recent failure, even if a retry has since succeeded
     * @param drill the result of the child's last drill, for all partitions; empty if it has had none since its last
     *     rebuild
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

        /** {@return the number of published records that the child has not examined, whether due or not} */
        public long pending() {
            return Math.max(0, head - position);
        }
    }

    /**
     * A failed delivery.
     *
     * @param at the time of the failure, by the database's clock
     * @param cause a description of the failure
     * @param current whether it still holds up delivery: it happened while the oldest waiting event was due, and the
     *     partition has made no progress since. After another event's success, it first waits 2 to 30 seconds for the
     *     next one. In an outage of a handler with {@code maxAttempts}, it is true until a call succeeds
     */
    public record Failure(Instant at, String cause, boolean current) {}

    /** How urgent a {@link Problem} is, in ascending order. */
    public enum Severity {
        /**
         * A correct application can have it because of what it declares, such as a query that lacks an index.
         *
         * @since 0.13.0
         */
        ADVICE,
        /** An operator should act, but no data is wrong or undeliverable yet. */
        WARNING,
        /** Data is lost, wrong or undeliverable, until it is repaired or an operator accepts it. */
        ERROR
    }

    /**
     * A fault with its cause and remedy. Its kind and subject identify it. Monitoring tools show all of its text,
     * and erasure does not change it, so keep payload values out of it.
     *
     * @param kind a constant for tools to match, such as {@code unserved_database}: up to 64 lowercase letters, digits
     *     and underscores
     * @param subject the name of the affected child, or of whatever else is affected; up to 500 characters
     * @param severity how urgent the problem is
     * @param summary a headline that names the subject; {@link Fanout#report} does not store it
     * @param cause what is wrong; stored up to 4,000 characters
     * @param remedy what an operator should do; stored up to 4,000 characters
     */
    public record Problem(String kind, String subject, Severity severity, String summary, String cause, String remedy) {

        private static final Pattern KIND = Pattern.compile("[a-z0-9_]{1,64}");

        /** Checks the kind and the subject. */
        public Problem {
            if (!KIND.matcher(kind).matches()) {
                throw new IllegalArgumentException(
                        "a problem's kind must be 1 to 64 lowercase letters, digits and underscores");
            }
            if (subject.length() > 500) {
                throw new IllegalArgumentException(
                        "a problem's subject has " + subject.length() + " characters; shorten it to 500");
            }
            Objects.requireNonNull(severity, "severity");
            summary = Texts.withoutGeneratedIds(Objects.requireNonNull(summary, "summary"));
            cause = Texts.withoutGeneratedIds(Objects.requireNonNull(cause, "cause"));
            Objects.requireNonNull(remedy, "remedy");
        }

        /**
         * Creates a problem whose summary consists of its subject and kind.
         *
         * @param kind a constant for tools to match
         * @param subject the name of what is affected
         * @param severity how urgent the problem is
         * @param cause what is wrong
         * @param remedy what an operator should do
         */
        public Problem(String kind, String subject, Severity severity, String cause, String remedy) {
            this(kind, subject, severity, subject + ": " + kind.replace('_', ' '), cause, remedy);
        }
    }

    /**
     * A finished drill.
     *
     * @param at the end time, by the database's clock
     * @param difference a description of the difference found; empty if the child's store matches its history
     */
    public record Drill(Instant at, Optional<String> difference) {}

    /** Copies the lists. */
    public Status {
        lanes = List.copyOf(lanes);
        children = List.copyOf(children);
        otherChildren = List.copyOf(otherChildren);
        problems = problems.stream()
                .sorted(Comparator.comparing(Problem::severity)
                        .reversed()
                        .thenComparing(Problem::kind)
                        .thenComparing(Problem::subject))
                .toList();
    }

    /**
     * Creates a status that is healthy unless a lag is stuck or one of the problems is an error.
     *
     * @param lanes each lane
     * @param children each partition of each child that this process can run
     * @param historyFrom the time before which history was pruned
     * @param deaf whether the LISTEN connection is lost
     * @param otherChildren each partition of the remaining children
     * @param problems the reported problems
     */
    public Status(
            List<Lane> lanes,
            List<Child> children,
            Optional<Instant> historyFrom,
            boolean deaf,
            List<Child> otherChildren,
            List<Problem> problems) {
        this(
                lanes,
                children,
                historyFrom,
                deaf,
                otherChildren,
                problems,
                !isStuck(lanes, children, otherChildren)
                        && problems.stream().noneMatch(problem -> problem.severity() == Severity.ERROR));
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
     * Returns the number of events in the outbox.
     *
     * @return the number of committed, unpublished events; exact up to 1,000 in each lane
     */
    public long waiting() {
        return lanes.stream().mapToLong(lane -> lane.lag().events()).sum();
    }

    /**
     * Returns whether there is no backlog.
     *
     * @return true if the outbox is empty, and each of {@link #children()} is at its stream's head and not being
     *     rebuilt in place
     */
    public boolean isDrained() {
        return waiting() == 0
                && children.stream()
                        .allMatch(child -> child.pending() == 0 && child.lag().events() == 0);
    }

    /**
     * Returns whether delivery is {@linkplain State#STUCK stuck} in a lane or in any of {@link #allChildren()}. A lane is
     * also stuck if no relay polls it, and a child if no live node has been able to run it for the length of a lease. Use
     * this for a probe that must not stop the deploy of a fix.
     *
     * @return true if a lag is stuck; parked events and dead items do not count
     * @since 0.13.0
     */
    public boolean isStuck() {
        return isStuck(lanes, children, otherChildren);
    }

    private static boolean isStuck(List<Lane> lanes, List<Child> children, List<Child> otherChildren) {
        return Stream.concat(
                        lanes.stream().map(Lane::lag),
                        Stream.concat(children.stream(), otherChildren.stream()).map(Child::lag))
                .anyMatch(lag -> lag.state() == State.STUCK);
    }

    /**
     * Returns whether none of the {@link Inspector#problems} was an error when this status was read. To see why it is
     * false, call {@code inspect().problems(status)}, because {@link #problems()} has only the reported ones.
     *
     * @return false if delivery {@linkplain #isStuck() is stuck}, an entity is parked for good, an item is dead, a child
     *     needs a rebuild, or there is any other error; warnings and advice do not count
     */
    public boolean isHealthy() {
        return healthy;
    }

    /** Returns all components, and points to {@code inspect().problems(status)}. */
    @Override
    public String toString() {
        return "Status[lanes=" + lanes + ", children=" + children + ", historyFrom=" + historyFrom + ", deaf=" + deaf
                + ", otherChildren=" + otherChildren + ", problems=" + problems + ", healthy=" + healthy
                + "; inspect().problems(status) lists all problems]";
    }
}
