// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Inspector.NodeStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Decides whether nodes are live as the nodes do: by timing their heartbeat counters on a monotonic clock. */
final class NodeLiveness {

    enum State {
        /** The heartbeat has changed within the lease length. */
        LIVE,
        /** The heartbeat has not changed for the lease length. */
        DEAD,
        /** The readings do not decide it yet. */
        CHECKING
    }

    /** A node's state, and for how long at least its heartbeat has not changed. */
    record Observed(NodeStatus node, State state, Duration silence) {}

    /** A heartbeat value, with the times of its first and last reading. The change to it happened after {@code after}. */
    private record Reading(long heartbeat, long after, long first, long last) {}

    private final LongSupplier nanoTime;
    private Map<Long, Reading> readings = Map.of();

    NodeLiveness(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Reads the nodes. Each bound uses the end of the query that errs towards {@link State#CHECKING}. */
    List<Observed> observe(Supplier<List<NodeStatus>> query) {
        long start = nanoTime.getAsLong();
        List<NodeStatus> nodes = query.get();
        return record(nodes, start, nanoTime.getAsLong());
    }

    private synchronized List<Observed> record(List<NodeStatus> nodes, long start, long end) {
        Map<Long, Reading> current = new HashMap<>();
        for (NodeStatus node : nodes) {
            Reading before = readings.get(node.number());
            Reading now;
            if (before == null) {
                now = new Reading(node.heartbeat(), end - node.leaseLength().toNanos(), end, start);
            } else if (before.heartbeat() == node.heartbeat()) {
                now = new Reading(node.heartbeat(), before.after(), before.first(), start);
            } else {
                now = new Reading(node.heartbeat(), before.last(), end, start);
            }
            current.put(node.number(), now);
        }
        readings = current;
        return nodes.stream()
                .map(node -> observed(node, Objects.requireNonNull(current.get(node.number())), end))
                .toList();
    }

    private static Observed observed(NodeStatus node, Reading reading, long now) {
        long lease = node.leaseLength().toNanos();
        long silence = Math.max(0, reading.last() - reading.first());
        State state = silence >= lease ? State.DEAD : now - reading.after() < lease ? State.LIVE : State.CHECKING;
        return new Observed(node, state, Duration.ofNanos(silence));
    }
}
