// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.spi.Layout;
import dev.fanout.spi.Leases;
import dev.fanout.spi.Store;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Gives a third of the new processes the {@link EarlierPlacement}, so that deploys and restarts are rollouts and rollbacks. The
 * releases stay mixed when the faults stop. Every partition that a child reads must then get a live owner, even without events.
 */
final class PlacementRolloutWorkload implements FeatureWorkload {

    private final SimulationContext context;
    private @Nullable Cluster cluster;

    PlacementRolloutWorkload(SimulationContext context) {
        this.context = context;
    }

    @Override
    public Store<MemoryTransaction> observe(Store<MemoryTransaction> store) {
        return context.random().nextInt(3) == 0 ? EarlierPlacement.of(store) : store;
    }

    @Override
    public void start(Cluster started) {
        cluster = started;
    }

    @Override
    public Optional<String> unfinished() {
        Cluster nodes = Objects.requireNonNull(cluster);
        Leases.Survey survey = nodes.appendOnlyNode().store().leases().survey();
        Set<String> names = nodes.alive().stream().map(Node::toString).collect(Collectors.toSet());
        Set<Long> alive = survey.nodes().stream()
                .filter(node -> names.contains(node.name()))
                .map(Leases.Node::no)
                .collect(Collectors.toSet());
        Set<String> owned = survey.leases().stream()
                .filter(lease -> alive.contains(lease.node().orElse(-1)))
                .map(Leases.Held::resource)
                .collect(Collectors.toSet());
        for (Layout.Attachment child : survey.layout().attachments()) {
            Layout.PartitionSet reading = survey.layout().reading(child);
            for (int no = reading.first(); no < reading.end(); no++) {
                String resource = "child/" + child.child() + "/" + no;
                if (!child.paused() && !owned.contains(resource)) {
                    return Optional.of(resource + " has no live owner");
                }
            }
        }
        return Optional.empty();
    }
}
