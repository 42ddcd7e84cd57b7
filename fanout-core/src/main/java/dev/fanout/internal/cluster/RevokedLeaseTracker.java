// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.internal.store.Leases.Held;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Leases.Survey;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Tracks the leases of ended attachments that live nodes still held at the last survey. Thread-safe. */
public final class RevokedLeaseTracker {

    private volatile Duration longestLease = Duration.ZERO;
    private volatile Set<String> resources = Set.of();

    public void update(Survey survey, List<Node> alive) {
        longestLease = alive.stream()
                .map(Node::leaseLength)
                .max(Comparator.naturalOrder())
                .orElse(longestLease);
        resources = survey.leases().stream()
                .filter(held -> survey.ended().contains(held.resource()))
                .filter(held ->
                        alive.stream().anyMatch(node -> node.no() == held.node().orElse(-1)))
                .map(Held::resource)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns the longest lease of a live node, which bounds how long a node may act without seeing a change. */
    public Duration longestLease() {
        return longestLease;
    }

    /** Returns whether a worker of a child, or of one of its generations, has yet to end. */
    public boolean has(String child) {
        return resources.stream().anyMatch(resource -> Resource.PartitionResource.isOf(child, resource));
    }
}
