// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.spi.Leases.Node;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the registered nodes that have stopped sending heartbeats, from successive surveys and this process's monotonic
 * clock. Only a live node removes a dead one, so the last nodes to die stay registered. Thread-safe.
 */
public final class SilentNodeFinder {

    private record Observation(long heartbeat, long since) {}

    private Map<Long, Observation> observations = Map.of();

    /** Records a survey, and returns the nodes whose heartbeat has not changed for the length of their lease. */
    public synchronized List<Node> observe(List<Node> nodes, long now) {
        Map<Long, Observation> current = new HashMap<>();
        List<Node> silent = new ArrayList<>();
        for (Node node : nodes) {
            Observation before = observations.get(node.no());
            Observation observation = before != null && before.heartbeat() == node.heartbeat()
                    ? before
                    : new Observation(node.heartbeat(), now);
            current.put(node.no(), observation);
            if (now - observation.since() >= node.leaseLength().toNanos()) {
                silent.add(node);
            }
        }
        observations = current;
        return silent;
    }
}
