// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Judges node liveness for all diagnostics, by timing heartbeat counters on a monotonic clock. Registration is no sign
 * of life: only a live node removes a dead one, so the last nodes to die stay registered. Thread-safe.
 *
 * @param <N> a node, or a group of nodes whose counter changes while any of them is live
 */
public final class NodeLiveness<N> {

    /** The verdict on a node. */
    public enum State {
        /** The heartbeat has changed within the lease length. */
        LIVE,
        /** The heartbeat has not changed for the lease length. */
        DEAD,
        /** The readings do not decide it yet. */
        CHECKING
    }

    /** A node's state, and for how long at least its heartbeat has not changed. */
    public record Observed<N>(N node, State state, Duration silence) {}

    /** A heartbeat value, with the times of its first and last reading. The change to it happened after {@code after}. */
    private record Reading(long heartbeat, long after, long first, long last) {}

    private final Function<N, Object> identity;
    private final ToLongFunction<N> heartbeat;
    private final Function<N, Duration> leaseLength;
    private Map<Object, Reading> readings = Map.of();

    /** Creates an instance without readings. */
    public NodeLiveness(Function<N, Object> identity, ToLongFunction<N> heartbeat, Function<N, Duration> leaseLength) {
        this.identity = identity;
        this.heartbeat = heartbeat;
        this.leaseLength = leaseLength;
    }

    /**
     * Records the result of a query that ran from {@code start} to {@code end}, in nanoseconds, and judges each node. Each
     * bound uses the end of the query that errs towards {@link State#CHECKING}.
     */
    public synchronized List<Observed<N>> observe(List<N> nodes, long start, long end) {
        Map<Object, Reading> current = new HashMap<>();
        List<Observed<N>> observed = new ArrayList<>();
        for (N node : nodes) {
            long counter = heartbeat.applyAsLong(node);
            long lease = leaseLength.apply(node).toNanos();
            Reading before = readings.get(identity.apply(node));
            Reading now;
            if (before == null) {
                now = new Reading(counter, end - lease, end, start);
            } else if (before.heartbeat() == counter) {
                now = new Reading(counter, before.after(), before.first(), start);
            } else {
                now = new Reading(counter, before.last(), end, start);
            }
            current.put(identity.apply(node), now);
            long silence = Math.max(0, now.last() - now.first());
            State state = silence >= lease ? State.DEAD : end - now.after() < lease ? State.LIVE : State.CHECKING;
            observed.add(new Observed<>(node, state, Duration.ofNanos(silence)));
        }
        readings = current;
        return observed;
    }

    /** Discards the readings. */
    public synchronized void reset() {
        readings = Map.of();
    }
}
