// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemTree;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Shows a problem with a badge, and with a link to the page that has the fix. */
final class Problems {

    /** The kinds of problems whose details are on the page of a documents definition. */
    private static final Set<String> DOCUMENT_KINDS =
            Set.of("document_failed", "document_deletions", "document_refresh", "document_backlog");

    /** A longer list of consequences starts collapsed. */
    private static final int CONSEQUENCES_SHOWN = 10;

    private record Link(String label, String url) {}

    private Problems() {}

    /** Returns the label of a child's first problem, or else that of its lag. */
    static Badge health(ChildSummary child, Snapshot snapshot) {
        if (child.is(Children.State.DETACHED)) {
            return Badge.idle("Detached");
        }
        List<Problem> problems = snapshot.problemsOf(child.name());
        if (!problems.isEmpty()) {
            Badge worst = badge(problems.getFirst());
            boolean hidesPause = problems.getFirst().severity() == Status.Severity.ERROR
                    && problems.stream()
                            .skip(1)
                            .anyMatch(problem -> problem.kind().equals("paused"));
            return hidesPause ? Badge.bad(worst.label() + ", paused") : worst;
        }
        return child.isNewGeneration()
                ? Badge.info("Rebuilding")
                : Badge.of(child.lag().state());
    }

    /** Returns the label of a partition, given its child's problems. */
    static Badge health(Status.Child partition, List<Problem> problems) {
        return problems.stream()
                .filter(problem ->
                        Set.of("paused", "unowned", ProblemTree.WAITING).contains(problem.kind()))
                .findFirst()
                .map(Problems::badge)
                .orElse(Badge.of(partition.lag().state()));
    }

    static Badge badge(Problem problem) {
        if (problem.severity() == Status.Severity.ADVICE) {
            return Badge.info("Advice");
        }
        boolean error = problem.severity() == Status.Severity.ERROR;
        String label = switch (problem.kind()) {
            case "no_nodes", "unowned" -> "No node";
            case "dead_node" -> "Dead node";
            case "relay_stuck", "stuck" -> "Stuck";
            case "relay_late", "late" -> "Behind";
            case "store_down",
                    "handler_failing",
                    "rebuild_failing",
                    "queue_filter_failing",
                    "queue_instances_failing" -> "Failing";
            case "queue_items_stalled", "queue_handler_hanging", "rebuild_stalled" -> "Stalled";
            case "retention_near", "log_held" -> "Retention";
            case "paused" -> "Paused";
            case "throttled" -> "Throttled";
            case "unconsumed_queue" -> "No consumer";
            case "lost_records", "needs_rebuild" -> "Needs rebuild";
            case "parked_events" -> "Parked";
            case "dead_queue_items" -> "Dead items";
            case "rebuilding" -> "Rebuilding";
            case ProblemTree.WAITING -> "Waiting";
            case "listen_down" -> "Polling";
            default -> error ? "Error" : "Warning";
        };
        return error ? Badge.bad(label) : Badge.warn(label);
    }

    /** Returns the values of the template {@code problem}, without a link. */
    static Model model(Problem problem) {
        return new Model()
                .with("key", problem.kind() + " " + problem.subject())
                .with("badge", badge(problem).model())
                .with("title", problem.summary())
                .with("cause", Formats.shortened(problem.cause(), 500))
                .withList("remedy", parts(problem.remedy()))
                .withList("consequences", List.of())
                .with("fix", "")
                .with("url", "");
    }

    /** Splits a remedy into prose and the commands that it quotes in backticks. */
    private static List<Model> parts(String remedy) {
        String[] parts = remedy.split("`", -1);
        return IntStream.range(0, parts.length)
                .mapToObj(i -> new Model().with("text", parts[i]).with("command", i % 2 == 1))
                .toList();
    }

    /** Returns the values of the template {@code problem}, with a link if a page has the fix. */
    static Model linked(Exchange exchange, Problem problem) {
        Link link = link(exchange, problem);
        return model(problem).with("fix", link.label()).with("url", link.url());
    }

    /** Returns the values of the template {@code problem} for a cause and its consequences. */
    static Model linked(Exchange exchange, ProblemTree.Group group) {
        List<Model> consequences = group.consequences().stream()
                .map(problem ->
                        linked(exchange, problem).with("title", Formats.shortened(ProblemTree.describe(problem), 500)))
                .toList();
        return linked(exchange, group.cause())
                .withList("consequences", consequences)
                .with("count", Formats.count(consequences.size(), "consequence", "consequences"))
                .with("open", consequences.size() <= CONSEQUENCES_SHOWN);
    }

    private static Link link(Exchange exchange, Problem problem) {
        String subject = problem.subject();
        if (DOCUMENT_KINDS.contains(problem.kind())) {
            return new Link("Open documents", exchange.documentsUrl(subject));
        } else if (AuditPages.PROBLEM_KINDS.contains(problem.kind())) {
            return new Link("Open audit", exchange.auditUrl(subject));
        }
        String rebuild = exchange.childUrl(ChildSummary.declaredName(subject)) + "#rebuild";
        return switch (problem.kind()) {
            case "parked_events" -> new Link("Review parked", exchange.childUrl(subject) + "#causes");
            case "rebuilding" -> new Link("See progress", rebuild);
            case "rebuild_failing",
                    "rebuild_stalled",
                    "rebuild_incomplete",
                    "switch_blocked",
                    "lost_records",
                    "needs_rebuild" -> new Link("Open rebuild", rebuild);
            case "dead_queue_items",
                    "unconsumed_queue",
                    "queue_filter_failing",
                    "queue_instances_failing",
                    "queue_items_stalled",
                    "queue_handler_hanging" -> new Link("Open queue", exchange.url("/queues", "name", subject));
            case "unowned",
                    ProblemTree.WAITING,
                    "store_down",
                    "handler_failing",
                    "retention_near",
                    "log_held",
                    "paused",
                    "stuck",
                    "late",
                    "throttled" -> new Link("Open child", exchange.childUrl(subject));
            default -> new Link("", "");
        };
    }
}
