// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.spi.Store;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Manages the nodes, and an append-only process that lasts for the whole run. */
final class Cluster {

    private final World world;
    private final UnaryOperator<Store<MemoryTransaction>> change;
    private final Node api;
    private final List<Node> nodes = new ArrayList<>();
    private int made;

    Cluster(World world, UnaryOperator<Store<MemoryTransaction>> change) {
        this.world = world;
        this.change = change;
        this.api = new Node(world, "api", world.options().lease(), all(), change);
    }

    /** Returns all children of the run. */
    List<Child> all() {
        return world.options().children().stream().map(Child::named).toList();
    }

    void start() {
        for (int i = 0; i < world.options().nodes(); i++) {
            start(all());
        }
    }

    void start(List<Child> children) {
        made++;
        Node node = new Node(world, "node-" + made, world.options().leaseOf(made), children, change);
        nodes.add(node);
        node.fanout().start();
    }

    /** Returns the append-only process. */
    Node api() {
        return api;
    }

    /** Returns a random live node, which may be paused. */
    Optional<Node> any() {
        List<Node> alive = alive();
        return alive.isEmpty()
                ? Optional.empty()
                : Optional.of(alive.get(world.random().nextInt(alive.size())));
    }

    List<Node> alive() {
        return nodes.stream().filter(Node::isAlive).toList();
    }

    /** Closes a node gracefully unless it has a call on the stack. Returns whether it was closed. */
    boolean close(Node node) {
        if (node.process().isInCall() || node.process().isStopped() || !node.isAlive()) {
            return false;
        }
        boolean inTime = node.close(Duration.ofSeconds(30));
        if (inTime && !world.isFaulty()) {
            checkNothingRemains(node);
        }
        return true;
    }

    /** Checks that a closed node left nothing behind. A lease that names a removed node counts as free. */
    private void checkNothingRemains(Node node) {
        world.database().connect(api.process()).leases().survey().nodes().stream()
                // a node whose join response was lost does not know of that registration
                .filter(one -> one.name().equals(node.toString()) && one.heartbeat() > 0)
                .forEach(one -> world.broken(Invariant.NOTHING_REMAINS, node + " is still a node: " + one));
        if (node.process().isInCall()) {
            world.broken(Invariant.NOTHING_REMAINS, node + " is still in a call");
        }
    }

    /** Resumes paused nodes and replaces missing ones with nodes that declare every child. */
    void heal() {
        nodes.stream().filter(node -> node.process().isStopped()).forEach(node -> {
            while (node.process().isStopped()) {
                node.process().resume();
            }
        });
        List<Node> partial = alive().stream().filter(node -> !node.knowsAll()).toList();
        partial.forEach(node -> node.kill(Duration.ZERO));
        while (alive().size() < world.options().nodes()) {
            start(all());
        }
    }

    void close() {
        List.copyOf(alive()).forEach(this::close);
        close(api);
    }
}
