// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.NodeLiveness;
import dev.fanout.internal.store.NodeLiveness.State;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Tells a starting process whether other nodes run. */
public final class LiveNodes {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private LiveNodes() {}

    /** Returns a selected node whose heartbeat changes. Waits for a lease length if only dead ones are registered. */
    public static Optional<Node> find(Storage<?> store, Predicate<Node> selected) {
        NodeLiveness<Node> liveness = new NodeLiveness<>(Node::no, Node::heartbeat, Node::leaseLength);
        Platform platform = store.platform();
        while (true) {
            long start = platform.nanoTime();
            List<Node> all = store.leases().survey().nodes();
            List<Node> nodes = all.stream()
                    .filter(selected)
                    .filter(node -> !Announcements.isReportedDead(all, node))
                    .toList();
            var observed = liveness.observe(nodes, start, platform.nanoTime());
            Optional<Node> live = observed.stream()
                    .filter(one -> one.state() == State.LIVE)
                    .map(NodeLiveness.Observed::node)
                    .findFirst();
            if (live.isPresent() || observed.stream().allMatch(one -> one.state() == State.DEAD)) {
                return live;
            }
            var _ = platform.await(new CompletableFuture<>(), POLL_INTERVAL.toNanos());
        }
    }
}
