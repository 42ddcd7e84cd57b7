// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Manages the nodes, and an append-only process that lasts for the whole run. */
final class Cluster {

    private final SimulationContext context;
    private final UnaryOperator<Storage<MemoryTransaction>> storeDecorator;
    private final Node appendOnlyNode;
    private final List<Node> nodes = new ArrayList<>();
    private int started;

    Cluster(SimulationContext context, UnaryOperator<Storage<MemoryTransaction>> storeDecorator) {
        this.context = context;
        this.storeDecorator = storeDecorator;
        this.appendOnlyNode = new Node(context, "api", context.options().lease(), allChildren(), storeDecorator);
    }

    /** Returns all children of the run. */
    List<Child> allChildren() {
        return context.options().children().stream().map(Child::named).toList();
    }

    void start() {
        for (int i = 0; i < context.options().nodes(); i++) {
            start(allChildren());
        }
    }

    void start(List<Child> children) {
        started++;
        Node node = new Node(context, "node-" + started, context.options().leaseOf(started), children, storeDecorator);
        nodes.add(node);
        node.fanout().start();
    }

    /** Returns the append-only process. */
    Node appendOnlyNode() {
        return appendOnlyNode;
    }

    /** Returns a random live node, which may be paused. */
    Optional<Node> randomNode() {
        List<Node> alive = alive();
        return alive.isEmpty()
                ? Optional.empty()
                : Optional.of(alive.get(context.random().nextInt(alive.size())));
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
        if (inTime && !context.isInjectingFaults()) {
            checkNothingRemains(node);
        }
        return true;
    }

    /** Checks that a closed node left nothing behind. A lease that names a removed node counts as free. */
    private void checkNothingRemains(Node node) {
        Storage.of(context.database().connect(appendOnlyNode.process())).leases().survey().nodes().stream()
                // a node whose join response was lost does not know of that registration
                .filter(member -> member.name().equals(node.toString()) && member.heartbeat() > 0)
                .forEach(member ->
                        context.violated(Invariant.NOTHING_REMAINS, node + " is still registered: " + member));
        if (node.process().isInCall()) {
            context.violated(Invariant.NOTHING_REMAINS, node + " is still in a call");
        }
    }

    /** Resumes paused nodes and replaces missing ones with nodes that declare every child. */
    void heal() {
        nodes.stream().filter(node -> node.process().isStopped()).forEach(node -> {
            while (node.process().isStopped()) {
                node.process().resume();
            }
        });
        List<Node> partial =
                alive().stream().filter(node -> !node.declaresAllChildren()).toList();
        partial.forEach(node -> node.kill(Duration.ZERO));
        while (alive().size() < context.options().nodes()) {
            start(allChildren());
        }
    }

    void close() {
        List.copyOf(alive()).forEach(this::close);
        close(appendOnlyNode);
    }
}
