// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ConsumerSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Queue.Item;
import java.time.Duration;
import java.util.List;

/**
 * Simulates queue consumers, both engine-managed and manual. A manual consumer claims a few items and then
 * acknowledges, fails, releases or extends them, stalls beyond the lease, or dies with them in flight.
 */
final class Workers {

    private static final Duration PACE = Duration.ofMillis(800);
    private static final Duration LEASE = Duration.ofSeconds(2);

    private final World world;
    private final Cluster cluster;

    Workers(World world, Cluster cluster) {
        this.world = world;
        this.cluster = cluster;
    }

    void start() {
        if (world.options().has(Use.QUEUES)) {
            world.later(world.upTo(PACE), this::next);
            if (world.random().nextBoolean()) {
                world.later(world.upTo(PACE), () -> cluster.any().ifPresent(this::employ));
            }
        }
    }

    private static Queue queue(Node node) {
        return node.fanout().queue(Child.LINES.name());
    }

    private void next() {
        if (world.isFaulty()) {
            cluster.any().filter(node -> !node.process().isStopped()).ifPresent(node -> world.ask(() -> claim(node)));
            world.later(world.upTo(PACE), this::next);
        }
    }

    private void claim(Node node) {
        List<Item> items = queue(node).claim(1 + world.random().nextInt(8), LEASE);
        if (!items.isEmpty()) {
            later(node, items);
        }
    }

    /** Schedules the handling of claimed items, sometimes after the lease has expired. */
    private void later(Node node, List<Item> items) {
        Duration most = world.random().nextInt(5) == 0 ? LEASE.multipliedBy(3) : LEASE.dividedBy(4);
        world.later(world.upTo(most), () -> {
            if (node.isAlive() && !node.process().isStopped()) {
                world.ask(() -> settle(node, items));
            }
        });
    }

    private void settle(Node node, List<Item> items) {
        switch (world.random().nextInt(10)) {
            case 0 -> queue(node).release(items, world.upTo(LEASE));
            case 1 -> queue(node).fail(items, "no");
            case 2 -> {
                queue(node).extend(items, LEASE);
                later(node, items);
            }
            case 3 -> world.trace().add(items.size());
            default -> queue(node).acknowledge(items);
        }
    }

    private void employ(Node node) {
        world.ask(() -> queue(node)
                .consume(ConsumerSpec.of(item -> work(node)).concurrency(2).lease(LEASE)));
    }

    private Outcome work(Node node) {
        node.process().takeTime(world.upTo(Duration.ofMillis(50)));
        return switch (world.random().nextInt(12)) {
            case 0 -> Outcome.failed(new IllegalStateException("no"));
            case 1 -> Outcome.retry(world.upTo(LEASE));
            case 2 -> Outcome.park("never");
            default -> Outcome.applied();
        };
    }
}
