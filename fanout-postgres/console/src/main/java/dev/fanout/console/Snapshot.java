// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.Inspector;
import dev.fanout.Status;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.problem.ProblemTree;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The topology, status and problems that every page starts from, joined by child. */
record Snapshot(
        Inspector.Topology topology,
        Status status,
        List<ChildSummary> children,
        List<ProblemTree.Group> groups,
        List<Status.Problem> problems) {

    static Snapshot read(Fanout<?> fanout) {
        Inspector.Topology topology = fanout.inspect().topology();
        Status status = EngineAccess.lag(fanout);
        Map<String, List<Status.Child>> partitions =
                status.allChildren().stream().collect(Collectors.groupingBy(Status.Child::child));
        List<ChildSummary> children = topology.children().stream()
                .map(child -> new ChildSummary(
                        child, partitions.getOrDefault(child.stored().name(), List.of())))
                .toList();
        List<ProblemTree.Group> groups = ProblemTree.of(
                fanout.inspect(), topology, status, fanout.inspect().problems(status));
        return new Snapshot(topology, status, children, groups, ProblemTree.flatten(groups));
    }

    /** Returns the problems of a subject, most urgent first. */
    List<Status.Problem> problemsOf(String subject) {
        return problems.stream()
                .filter(problem -> problem.subject().equals(subject))
                .toList();
    }

    /** Returns the problems of a subject, with those that have one cause in one group. */
    List<ProblemTree.Group> groupsOf(String subject) {
        return groups.stream()
                .map(group -> ProblemTree.flatten(List.of(group)).stream()
                        .filter(problem -> problem.subject().equals(subject))
                        .toList())
                .filter(own -> !own.isEmpty())
                .map(own -> new ProblemTree.Group(own.getFirst(), own.subList(1, own.size())))
                .sorted(Comparator.comparingInt(group -> problems.indexOf(group.cause())))
                .toList();
    }

    /** Returns the children that are paused, or that no node declares. */
    Set<String> stopped() {
        return children.stream()
                .filter(child -> child.is(Children.State.PAUSED)
                        || topology.nodes().stream()
                                .noneMatch(node -> node.children().contains(ChildSummary.declaredName(child.name()))))
                .map(ChildSummary::name)
                .collect(Collectors.toSet());
    }

    ChildSummary child(String name) {
        return children.stream()
                .filter(child -> child.name().equals(name))
                .findFirst()
                .orElseThrow(() -> Refusal.notFound(
                        "There is no handler or queue named \"" + name + "\". The overview lists all."));
    }
}
