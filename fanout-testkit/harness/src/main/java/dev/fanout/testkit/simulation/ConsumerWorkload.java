// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ConsumerSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Queue.Item;
import dev.fanout.internal.store.Claims;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Simulates queue consumers, both engine-managed and manual. A manual consumer claims a few items and then
 * acknowledges, fails, releases or extends them, stalls beyond the lease, or dies with them in flight.
 */
final class ConsumerWorkload {

    private static final Duration MAX_INTERVAL = Duration.ofMillis(800);
    private static final Duration LEASE = Duration.ofSeconds(2);

    private final SimulationContext context;
    private final Cluster cluster;

    ConsumerWorkload(SimulationContext context, Cluster cluster) {
        this.context = context;
        this.cluster = cluster;
    }

    void start() {
        if (context.options().has(Use.QUEUES)) {
            context.schedule(context.randomDuration(MAX_INTERVAL), this::claimNext);
            if (context.random().nextBoolean()) {
                context.schedule(
                        context.randomDuration(MAX_INTERVAL),
                        () -> cluster.randomNode().ifPresent(this::startConsumer));
            }
            if (context.options().seed() % 2 != 0) {
                for (String tenant : context.tenants()) {
                    scheduleNamedConsumer(tenant);
                    scheduleNamedConsumer(tenant);
                }
            }
        }
    }

    private static Queue queue(Node node) {
        return node.fanout().queue(Child.QUEUE.name());
    }

    private void claimNext() {
        if (context.isInjectingFaults()) {
            cluster.randomNode()
                    .filter(node -> !node.process().isStopped())
                    .ifPresent(node -> context.tryRequest(
                            context.random().nextInt(20) == 0 ? () -> exhaust(node) : () -> claim(node)));
            context.schedule(context.randomDuration(MAX_INTERVAL), this::claimNext);
        }
    }

    private void claim(Node node) {
        List<Item> items = queue(node).claim(1 + context.random().nextInt(8), LEASE);
        context.workloads().forEach(workload -> items.forEach(item -> workload.itemReceived(node, item)));
        if (!items.isEmpty()) {
            scheduleHandling(node, items);
        }
    }

    /** Settles an item as a consumer does after three days of failures, which no run lasts. */
    private void exhaust(Node node) {
        Claims claims = node.store().claims();
        List<Long> instances =
                new ArrayList<>(context.queueChecker().instances().keySet());
        Collections.rotate(instances, context.random().nextInt(instances.size() + 1));
        List<Claims.Claim> one = claims.claim(instances, 1, LEASE, Integer.MAX_VALUE);
        claims.hold(one, Claims.Holding.exhausted("java.lang.IllegalStateException: simulated failure"));
    }

    /** Schedules the handling of claimed items, sometimes after the lease has expired. */
    private void scheduleHandling(Node node, List<Item> items) {
        Duration maxDelay = context.random().nextInt(5) == 0 ? LEASE.multipliedBy(3) : LEASE.dividedBy(4);
        context.schedule(context.randomDuration(maxDelay), () -> {
            if (node.isAlive() && !node.process().isStopped()) {
                context.tryRequest(() -> settle(node, items));
            }
        });
    }

    private void settle(Node node, List<Item> items) {
        switch (context.random().nextInt(10)) {
            case 0 -> queue(node).release(items, context.randomDuration(LEASE));
            case 1 -> queue(node).fail(items, "simulated failure");
            case 2 -> {
                queue(node).extend(items, LEASE);
                scheduleHandling(node, items);
            }
            case 3 -> context.trace().add(items.size());
            default -> queue(node).acknowledge(items);
        }
    }

    private void startConsumer(Node node) {
        context.tryRequest(() -> queue(node)
                .consume(ConsumerSpec.of(item -> handle(node, item, 12))
                        .concurrency(2)
                        .lease(LEASE)));
    }

    /** Its calls fail rarely, because an instance with a held item is claimed from like any other. */
    private void scheduleNamedConsumer(String tenant) {
        context.schedule(
                context.randomDuration(MAX_INTERVAL),
                () -> cluster.randomNode()
                        .ifPresent(node -> context.tryRequest(() -> queue(node)
                                .consume(ConsumerSpec.of(item -> handle(node, item, 100))
                                        .instance(tenant, QueueWorkload.ALL)
                                        .concurrency(2)
                                        .lease(LEASE)))));
    }

    /** Leaves three in {@code outOf} items unacknowledged. */
    private Outcome handle(Node node, Item item, int outOf) {
        context.workloads().forEach(workload -> workload.itemReceived(node, item));
        node.process().takeTime(context.randomDuration(Duration.ofMillis(50)));
        if (RetryScheduleWorkload.isUnreachable(context, item.event())) {
            return RetryScheduleWorkload.networkError();
        }
        return switch (context.random().nextInt(outOf)) {
            case 0 -> Outcome.failed(new IllegalStateException("simulated failure"));
            case 1 -> Outcome.retry(context.randomDuration(LEASE));
            case 2 -> Outcome.park("simulated rejection");
            default -> Outcome.applied();
        };
    }
}
