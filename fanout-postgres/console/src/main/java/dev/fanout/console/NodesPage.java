// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Inspector.NodeStatus;
import dev.fanout.internal.store.NodeLiveness;
import dev.fanout.internal.store.NodeLiveness.Observed;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The registered nodes: whether each is live, its version, and what it owns. */
final class NodesPage {

    private final NodeLiveness<NodeStatus> liveness =
            new NodeLiveness<>(NodeStatus::number, NodeStatus::heartbeat, NodeStatus::leaseLength);

    Page show(Exchange exchange) {
        long start = System.nanoTime();
        List<NodeStatus> registered = exchange.fanout().inspect().nodes();
        List<Observed<NodeStatus>> nodes = liveness.observe(registered, start, System.nanoTime());
        long versions = nodes.stream()
                .filter(one -> one.state() != NodeLiveness.State.DEAD)
                .flatMapToInt(one -> one.node().schemaVersion().stream())
                .distinct()
                .count();
        Model model =
                new Model().withRows("nodes", nodes, one -> row(exchange, one)).with("mixed", versions > 1);
        return new Page("nodes", "Nodes", 2, model);
    }

    private static Model row(Exchange exchange, Observed<NodeStatus> observed) {
        NodeStatus node = observed.node();
        Badge badge = switch (observed.state()) {
            case LIVE -> Badge.ok("Live");
            case DEAD -> Badge.bad("Dead");
            case CHECKING -> Badge.idle("Checking");
        };
        Set<Integer> lanes = new TreeSet<>();
        Map<String, Set<Integer>> partitions = new TreeMap<>();
        List<String> jobs = new ArrayList<>();
        for (String lease : node.leases()) {
            int slash = lease.lastIndexOf('/');
            if (lease.matches("lane/[0-9]{1,9}")) {
                lanes.add(Integer.valueOf(lease.substring(slash + 1)));
            } else if (lease.matches("child/.+/[0-9]{1,9}")) {
                partitions
                        .computeIfAbsent(lease.substring("child/".length(), slash), child -> new TreeSet<>())
                        .add(Integer.valueOf(lease.substring(slash + 1)));
            } else {
                jobs.add(lease.replaceFirst("/", " of "));
            }
        }
        return new Model()
                .with("key", Long.toString(node.number()))
                .with("name", node.name())
                .with("badge", badge.model())
                .with("silence", observed.state() == NodeLiveness.State.DEAD ? observed.silence() : "")
                .with("version", node.schemaVersion().orElse(0))
                .with("lanes", numbers(lanes))
                .withRows(
                        "owned",
                        partitions.entrySet(),
                        child -> new Model()
                                .with("child", child.getKey())
                                .with("url", exchange.childUrl(child.getKey()))
                                .with("partitions", numbers(child.getValue())))
                .with(
                        "standby",
                        node.children().stream()
                                .filter(child -> !partitions.containsKey(child))
                                .collect(Collectors.joining(", ")))
                .with("jobs", String.join(", ", jobs));
    }

    private static String numbers(Set<Integer> numbers) {
        return numbers.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
}
