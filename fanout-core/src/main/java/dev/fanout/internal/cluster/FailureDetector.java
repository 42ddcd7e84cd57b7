// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.topology.Announcements;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides which nodes are alive. A node is dead when its heartbeat counter has not changed for one lease length on this
 * node's monotonic clock, so a wall-clock jump cannot affect the result.
 * <p>MUST use the lease length of the observed node: that node keeps working for its own lease length, however short
 * the observer's is.
 * <p>Nodes advertise their <em>verdicts</em>: which counter of which node stood still for a lease length. A node that has
 * just started adopts them. Otherwise it would leave its share of the work to a dead node for another lease length.
 */
final class FailureDetector {

    private record LastHeartbeat(long heartbeat, long at, long leaseNanos) {}

    private Map<Long, LastHeartbeat> seen = new HashMap<>();
    private Set<Long> reportedDead = Set.of();

    /** Records the heartbeats of a survey, and drops nodes that are no longer listed. */
    void update(List<Node> nodes, long now) {
        Map<Long, LastHeartbeat> current = new HashMap<>();
        for (Node node : nodes) {
            LastHeartbeat before = seen.get(node.no());
            boolean moved = before == null || before.heartbeat != node.heartbeat();
            current.put(
                    node.no(),
                    moved
                            ? new LastHeartbeat(
                                    node.heartbeat(), now, node.leaseLength().toNanos())
                            : before);
        }
        seen = current;
        reportedDead = new HashSet<>();
        for (Node node : nodes) {
            if (Announcements.isReportedDead(nodes, node)) {
                reportedDead.add(node.no());
            }
        }
    }

    /** Returns the verdicts on other nodes that this node has reached by its own clock. */
    Set<String> verdicts(long self, long now) {
        return seen.entrySet().stream()
                .filter(entry -> entry.getKey() != self && now - entry.getValue().at >= entry.getValue().leaseNanos)
                .map(entry -> Announcements.dead(entry.getKey(), entry.getValue().heartbeat))
                .collect(Collectors.toSet());
    }

    /** Returns how long a node's heartbeat counter is known to have been unchanged. */
    Duration silence(long node, long now) {
        LastHeartbeat last = seen.get(node);
        return Duration.ofNanos(last == null ? 0 : Math.max(0, now - last.at));
    }

    boolean isAlive(long node, long now) {
        LastHeartbeat last = seen.get(node);
        return last != null && now - last.at < last.leaseNanos && !reportedDead.contains(node);
    }

    /** Returns the nodes without a heartbeat for more than 6 lease lengths, which no node can still consider alive. */
    Set<Long> longDead(long now) {
        return seen.entrySet().stream()
                .filter(entry -> now - entry.getValue().at > 6 * entry.getValue().leaseNanos)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }
}
