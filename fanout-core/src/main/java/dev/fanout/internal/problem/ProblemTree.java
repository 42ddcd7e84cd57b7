// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import static dev.fanout.internal.problem.ProblemKind.DEAD_NODE;
import static dev.fanout.internal.problem.ProblemKind.DOCUMENT_DEFINITION;
import static dev.fanout.internal.problem.ProblemKind.HANDLER_FAILING;
import static dev.fanout.internal.problem.ProblemKind.LOG_HELD;
import static dev.fanout.internal.problem.ProblemKind.NO_NODES;
import static dev.fanout.internal.problem.ProblemKind.PAUSED;
import static dev.fanout.internal.problem.ProblemKind.RELAY_STUCK;
import static dev.fanout.internal.problem.ProblemKind.RETENTION_NEAR;
import static dev.fanout.internal.problem.ProblemKind.STORE_DOWN;
import static dev.fanout.internal.problem.ProblemKind.STUCK;
import static dev.fanout.internal.problem.ProblemKind.UNCONSUMED_QUEUE;
import static dev.fanout.internal.problem.ProblemKind.UNOWNED;

import dev.fanout.Children;
import dev.fanout.Inspector;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Arranges problems for people: each cause once, with its consequences. The command line and the console show this, while
 * JSON, meters and exit codes use the flat list of {@link Inspector#problems}. Both have the same severities.
 */
public final class ProblemTree {

    /** Marks a child that has no delivery problem itself, but is behind one. Only a consequence has this kind. */
    public static final String WAITING = "waiting";

    private static final Comparator<Problem> ERRORS_FIRST =
            Comparator.comparing(Problem::severity).reversed();

    /** A cause, which is at least as severe as each of its consequences. */
    public record Group(Problem cause, List<Problem> consequences) {}

    private final Inspector.Topology topology;
    private final List<Problem> problems;
    private final List<Problem> found;
    private final List<Inspector.NodeStatus> nodes;

    private ProblemTree(Inspector inspector, Inspector.Topology topology, Status status, List<Problem> problems) {
        this.topology = topology;
        this.problems = problems;
        this.found = new ArrayList<>(problems);
        found.removeIf(listed -> status.problems().stream()
                .anyMatch(report ->
                        report.kind().equals(listed.kind()) && report.cause().equals(listed.cause())));
        this.nodes = found.stream().anyMatch(DEAD_NODE::is) ? inspector.nodes() : List.of();
    }

    /** Groups the {@link Inspector#problems} of a status, errors first. */
    public static List<Group> of(
            Inspector inspector, Inspector.Topology topology, Status status, List<Problem> problems) {
        return new ProblemTree(inspector, topology, status, problems).groups();
    }

    /** Returns the causes and their consequences in one list, errors first. */
    public static List<Problem> flatten(List<Group> groups) {
        return groups.stream()
                .flatMap(group -> Stream.concat(Stream.of(group.cause()), group.consequences().stream()))
                .sorted(ERRORS_FIRST)
                .toList();
    }

    /** Describes a consequence in one line, with its own cause where that adds to the group's. */
    public static String describe(Problem consequence) {
        return Stream.of(RETENTION_NEAR, LOG_HELD, STORE_DOWN, HANDLER_FAILING, UNCONSUMED_QUEUE)
                        .anyMatch(kind -> kind.is(consequence))
                ? consequence.summary() + ": " + consequence.cause()
                : consequence.summary();
    }

    private List<Group> groups() {
        Map<Problem, List<Problem>> groups = new LinkedHashMap<>();
        for (Problem problem : problems) {
            Problem root = root(problem);
            List<Problem> consequences = groups.computeIfAbsent(root, first -> new ArrayList<>());
            if (!root.equals(problem)) {
                consequences.add(problem);
            }
        }
        for (Inspector.Child child : topology.children()) {
            String name = child.stored().name();
            if (child.stored().state() != Children.State.DETACHED
                    && obstacle(name).isEmpty()) {
                upstream(child.stored().stream(), new HashSet<>())
                        .ifPresent(cause -> groups.computeIfAbsent(root(cause), first -> new ArrayList<>())
                                .add(new Problem(
                                        WAITING,
                                        name,
                                        Severity.WARNING,
                                        name + " waits for " + cause.subject().replace("lane/", "the outbox relay "),
                                        cause.summary(),
                                        root(cause).remedy())));
            }
        }
        return groups.entrySet().stream()
                .map(group -> new Group(
                        group.getKey(),
                        group.getValue().stream().sorted(ERRORS_FIRST).toList()))
                .sorted(Comparator.comparing(Group::cause, ERRORS_FIRST))
                .toList();
    }

    private Problem root(Problem problem) {
        return ProblemKind.of(problem.kind())
                .flatMap(kind -> cause(kind, problem))
                .filter(cause -> cause.severity().compareTo(problem.severity()) >= 0)
                .map(this::root)
                .orElse(problem);
    }

    /** Each rule leads towards the nodes or a definition, so the causes form no cycle. */
    private Optional<Problem> cause(ProblemKind kind, Problem problem) {
        String subject = problem.subject();
        Optional<Problem> noNodes = find(NO_NODES, "nodes");
        return switch (kind) {
            case TIMERS_OVERDUE, AUDIT_STOPPED, UNCONSUMED_QUEUE -> noNodes;
            case RELAY_STUCK, RELAY_LATE ->
                noNodes.or(() -> deadNode(node -> node.leases().contains(subject)));
            case UNOWNED ->
                noNodes.or(() -> deadNode(node -> node.children().contains(subject.replaceFirst("@[0-9]+$", ""))))
                        .or(() -> sharedAbsence(problem));
            case STUCK, LATE ->
                deadNode(node -> node.leases().stream().anyMatch(lease -> lease.startsWith("child/" + subject + "/")));
            case STORE_DOWN, HANDLER_FAILING ->
                problems.stream()
                        .filter(other -> DOCUMENT_DEFINITION.is(other)
                                && (resolves(subject, other.subject())
                                        || subject.equals(other.subject() + ".refresher")))
                        .findFirst();
            case DOCUMENT_BACKLOG -> obstacle(subject + ".refresher");
            // A queue's instance can fall behind while the queue keeps up.
            case RETENTION_NEAR, LOG_HELD ->
                problem.summary().matches("(an )?instance .*\\bof .*")
                        ? Optional.empty()
                        : obstacle(subject).or(() -> first(subject, ProblemKind.THROTTLED, ProblemKind.LATE));
            default -> Optional.empty();
        };
    }

    /** A restarted process can reuse its name. Nodes of one name are ordered by number, so the first is the dead one. */
    private Optional<Problem> deadNode(Predicate<Inspector.NodeStatus> responsible) {
        return found.stream()
                .filter(dead -> DEAD_NODE.is(dead)
                        && nodes.stream()
                                .filter(node -> node.name().equals(dead.subject()))
                                .limit(1)
                                .anyMatch(responsible))
                .findFirst();
    }

    /** A node that has stopped or was removed leaves no record, so its children are grouped by what they lack. */
    private Optional<Problem> sharedAbsence(Problem unowned) {
        return found.stream().filter(ProblemKind::isUndeclared).count() < 2 || !ProblemKind.isUndeclared(unowned)
                ? Optional.empty()
                : Optional.of(
                        NO_NODES.problem(
                                found.stream()
                                        .anyMatch(other ->
                                                ProblemKind.isUndeclared(other) && other.severity() == Severity.ERROR),
                                "children",
                                "some handlers or queues have no node",
                                "no running node declares them",
                                "Start the nodes that declare them. If one was renamed or is obsolete, follow its remedy in `fanout status --json`."));
    }

    /** Returns the problem that stops a child. */
    private Optional<Problem> obstacle(String child) {
        return first(child, PAUSED, UNOWNED, STORE_DOWN, HANDLER_FAILING, STUCK);
    }

    private Optional<Problem> first(String child, ProblemKind... kinds) {
        return Stream.of(kinds).flatMap(kind -> find(kind, child).stream()).findFirst();
    }

    /** Returns the problem that keeps new events from a stream. Documents can follow each other's streams in a cycle. */
    private Optional<Problem> upstream(String stream, Set<String> visited) {
        if (!visited.add(stream)) {
            return Optional.empty();
        }
        return topology.streams().stream()
                .filter(candidate -> candidate.name().equals(stream))
                .findFirst()
                .flatMap(published -> find(RELAY_STUCK, "lane/" + published.lane()))
                .or(() -> topology.children().stream()
                        .filter(child -> child.stored().state() != Children.State.DETACHED)
                        .filter(child -> child.target().equals(Optional.of(stream))
                                || resolves(child.stored().name(), stream))
                        .flatMap(parent ->
                                obstacle(parent.stored().name())
                                        .or(() -> upstream(parent.stored().stream(), visited))
                                        .stream())
                        .findFirst());
    }

    /** Returns whether a child turns changes or events into the documents of a stream. */
    private boolean resolves(String child, String stream) {
        return (child.equals(stream + ".resolver") || child.startsWith(stream + ".from."))
                && topology.streams().stream().anyMatch(other -> other.name().equals(stream + ".changes"));
    }

    /** Ignores reported problems, for which an application can use any kind. */
    private Optional<Problem> find(ProblemKind kind, String subject) {
        return found.stream()
                .filter(problem -> kind.is(problem) && problem.subject().equals(subject))
                .findFirst();
    }
}
