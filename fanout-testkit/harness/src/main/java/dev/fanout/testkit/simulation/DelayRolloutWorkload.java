// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Gives each new process one of three delays, so that every deploy and restart is a rollout or a rollback. {@link DelayChecker}
 * checks each change. In the end, the stored delay must be the longest that a live node declares.
 */
final class DelayRolloutWorkload implements FeatureWorkload {

    private static final List<Duration> RELEASES =
            List.of(Child.REDELAYED.delay(), Duration.ofSeconds(1), Duration.ofSeconds(2));

    private final SimulationContext context;
    private @Nullable Cluster cluster;

    DelayRolloutWorkload(SimulationContext context) {
        this.context = context;
    }

    @Override
    public ChildSpec<MemoryTransaction> child(Node node, Child child, ChildSpec<MemoryTransaction> spec) {
        if (!child.equals(Child.REDELAYED)) {
            return spec;
        }
        Duration delay = RELEASES.get(context.random().nextInt(RELEASES.size()));
        context.model().delays.declare(node.toString(), delay);
        return spec.delay(delay);
    }

    @Override
    public void start(Cluster started) {
        cluster = started;
    }

    @Override
    public Optional<String> unfinished() {
        Cluster nodes = Objects.requireNonNull(cluster);
        Duration longest = nodes.alive().stream()
                .map(node -> context.model().delays.declaredBy(node.toString()))
                .max(Comparator.naturalOrder())
                .orElseThrow();
        return DelayChecker.stored(nodes.appendOnlyNode().store())
                .filter(stored -> !stored.equals(longest))
                .map(stored -> "the stored delay is " + stored + ", but the longest declared one is " + longest);
    }
}
