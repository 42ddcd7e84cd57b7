// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Fanout;
import dev.fanout.Inspector;
import dev.fanout.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The topology, status and problems that every page starts from, joined by child. */
record Snapshot(
        Inspector.Topology topology, Status status, List<ChildSummary> children, List<Status.Problem> problems) {

    static Snapshot read(Fanout<?> fanout) {
        Inspector.Topology topology = fanout.inspect().topology();
        Status status = fanout.status();
        Map<String, List<Status.Child>> partitions =
                status.allChildren().stream().collect(Collectors.groupingBy(Status.Child::child));
        Set<String> runnable = new HashSet<>();
        topology.nodes().forEach(node -> runnable.addAll(node.children()));
        List<ChildSummary> children = new ArrayList<>();
        for (Inspector.Child child : topology.children()) {
            String name = child.stored().name();
            children.add(new ChildSummary(
                    child,
                    partitions.getOrDefault(name, List.of()),
                    runnable.contains(ChildSummary.declaredName(name))));
        }
        return new Snapshot(topology, status, children, fanout.inspect().problems(status));
    }

    /** Returns the problems of a subject, most urgent first. */
    List<Status.Problem> problemsOf(String subject) {
        return problems.stream()
                .filter(problem -> problem.subject().equals(subject))
                .toList();
    }

    ChildSummary child(String name) {
        return children.stream()
                .filter(child -> child.name().equals(name))
                .findFirst()
                .orElseThrow(
                        () -> Refusal.notFound("There is no child named \"" + name + "\". The overview lists all."));
    }
}
