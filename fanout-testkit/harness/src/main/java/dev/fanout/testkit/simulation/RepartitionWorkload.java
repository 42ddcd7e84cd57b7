// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Layout;
import java.time.Duration;
import java.util.List;

/** Simulates operators who repartition streams, up and down, at random times and from any process. */
final class RepartitionWorkload {

    private static final int MAX_PARTITIONS = 4;

    private final SimulationContext context;
    private final Cluster cluster;

    RepartitionWorkload(SimulationContext context, Cluster cluster) {
        this.context = context;
        this.cluster = cluster;
    }

    void start() {
        if (context.options().has(Use.REPARTITIONS)) {
            context.schedule(context.randomDuration(context.options().chaos()), this::next);
        }
    }

    private void next() {
        if (context.isInjectingFaults()) {
            cluster.randomNode()
                    .filter(node -> !node.process().isStopped())
                    .ifPresent(node -> context.tryRequest(() -> repartition(node)));
            context.schedule(context.randomDuration(Duration.ofSeconds(10)), this::next);
        }
    }

    private void repartition(Node node) {
        List<Layout.Stream> streams = List.copyOf(context.model().logModel.streams());
        String stream = streams.get(context.random().nextInt(streams.size())).name();
        try {
            node.fanout().repartition(stream, 1 + context.random().nextInt(MAX_PARTITIONS));
        } catch (IllegalStateException refused) {
            if (!String.valueOf(refused.getMessage()).contains("cannot be repartitioned")) {
                throw refused;
            }
        }
    }
}
