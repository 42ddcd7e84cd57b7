// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Inspector;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.problem.ProblemTree;
import dev.fanout.internal.store.StoredCauses;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;

/** Prints problems, each with the command to run next. The text groups them by cause, and JSON lists them all. */
final class ProblemReport {

    private final Session session;
    private final Status status;
    private final List<Problem> problems;
    private final List<ProblemTree.Group> groups;

    ProblemReport(Session session, Inspector.Topology topology, Status status) {
        this.session = session;
        this.status = status;
        this.problems = session.fanout().inspect().problems(status);
        this.groups = ProblemTree.of(session.fanout().inspect(), topology, status, problems);
    }

    List<Problem> problems() {
        return problems;
    }

    Exit exit(boolean strict) {
        return Exit.worst(problems, strict);
    }

    boolean hasNoNodes() {
        return problems.stream().anyMatch(problem -> problem.kind().equals("no_nodes"));
    }

    boolean isFailing(String child) {
        return problems.stream()
                .anyMatch(problem -> problem.subject().equals(child)
                        && List.of("store_down", "handler_failing", "rebuild_failing")
                                .contains(problem.kind()));
    }

    /** Returns the state of a child that is held up by something other than its own handler. */
    Optional<String> heldUp(String child) {
        return ProblemTree.flatten(groups).stream()
                .filter(problem -> problem.subject().equals(child))
                .map(problem -> problem.kind().replace("unowned", "no node"))
                .filter(List.of("no node", "throttled", ProblemTree.WAITING)::contains)
                .findFirst();
    }

    /** Returns the state of a queue that has passed its events to its instances, or else "ok". */
    String ofItems(String child) {
        return problems.stream()
                .filter(problem -> problem.subject().equals(child))
                .map(problem -> switch (problem.kind()) {
                    case "dead_queue_items" -> "dead items";
                    case "queue_items_stalled", "queue_handler_hanging" -> "stalled";
                    case "queue_instances_failing", "queue_filter_failing" -> "failing";
                    case "unconsumed_queue" -> "no consumer";
                    default -> "";
                })
                .filter(state -> !state.isEmpty())
                .findFirst()
                .orElse("ok");
    }

    /** A monitoring system shows only the first line, so that line includes its cause. */
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        for (ProblemTree.Group group : groups) {
            Problem problem = group.cause();
            String cause = Text.shorten(problem.cause().lines().findFirst().orElse(""), 400);
            String headline = Exit.headline(problem.severity()) + problem.summary();
            lines.addAll(lines.isEmpty() ? List.of(headline + ": " + cause) : List.of(headline, "  cause: " + cause));
            if (!ProblemKind.loss(problem).isEmpty()) {
                lines.add("  data:  " + ProblemKind.loss(problem));
            }
            lines.add("  next:  "
                    + (hasSpecificRemedy(problem) ? inSchema(ProblemKind.nextStep(problem)) : next(problem)));
            ProblemKind.of(problem.kind())
                    .ifPresent(kind -> lines.add("  see:   docs/reference/problems.md#" + kind.id()));
            if (!group.consequences().isEmpty()) {
                lines.add("  consequences:");
            }
            for (Problem consequence : group.consequences()) {
                lines.add("    %-8s  %s"
                        .formatted(
                                Exit.label(consequence.severity()),
                                Text.summary(ProblemTree.describe(consequence), 400)));
            }
        }
        return lines;
    }

    /** Returns whether the usual command for the problem's kind would hide better advice. */
    private static boolean hasSpecificRemedy(Problem problem) {
        return problem.remedy().contains("--event-version")
                || problem.remedy().contains("`fanout upgraded`")
                || problem.cause().contains(StoredCauses.SLOW_HANDLER)
                || problem.summary().endsWith(" hangs");
    }

    List<Map<String, Object>> json() {
        return problems.stream()
                .map(problem -> Json.object(
                        "severity", Exit.label(problem.severity()),
                        "kind", releasedKind(problem),
                        "diagnosis", problem.kind(),
                        "subject", problem.subject(),
                        "summary", problem.summary(),
                        "cause", problem.cause(),
                        "remedy", problem.remedy(),
                        "next", next(problem)))
                .toList();
    }

    /** Returns a command with this session's schema where one command is the next step, and otherwise the remedy. */
    private String next(Problem problem) {
        String subject = problem.subject();
        return switch (problem.kind()) {
            case "relay_stuck", "relay_late" -> hasNoNodes() ? "start the application" : session.command("doctor");
            case "stuck" -> session.command("doctor");
            case "late" -> session.command("watch");
            case "paused" -> session.command("resume", subject);
            case "unowned" -> hasNoNodes() ? "start the application" : inSchema(ProblemKind.nextStep(problem));
            case "store_down", "handler_failing" ->
                "fix the cause; fanout retries, and may park an event. Monitor with: " + session.command("watch");
            case "parked_events" ->
                session.command(problem.remedy().contains("queue depths") ? "queue depths" : "parked list", subject);
            case "dead_queue_items" ->
                session.command(problem.remedy().contains("queue dead") ? "queue dead" : "queue depths", subject);
            case "unconsumed_queue", "queue_filter_failing" -> session.command("queue depths", subject);
            case "rebuilding" -> session.command("rebuild --follow", subject);
            case "needs_rebuild", "lost_records" ->
                session.command(
                        problem.remedy().contains("`fanout rebuild") ? "rebuild" : "resolve " + problem.kind(),
                        subject);
            case "document_failed", "document_deletions", "document_refresh", "document_backlog" ->
                session.command("documents show", subject);
            case "audit_findings" -> session.command("audit show", subject);
            default -> inSchema(ProblemKind.nextStep(problem));
        };
    }

    /** Adds this session's schema to the commands that a remedy quotes. */
    private String inSchema(String remedy) {
        if (session.schema().equals(RootCommand.DEFAULT_SCHEMA)) {
            return remedy;
        }
        String option = " --schema=" + Text.shellWord(session.schema());
        // The arguments of these commands may follow "--".
        return remedy.replaceAll(
                "`fanout (parked discard(?= [^`]*--event-version)|(cancel-timer|resolve)(?=[^`]* -- )|[^`]+(?=`))",
                "$0" + Matcher.quoteReplacement(option));
    }

    /** Scripts match the field {@code kind}, which names a lag by its state and not by its cause. */
    private String releasedKind(Problem problem) {
        return switch (problem.kind()) {
            case "parked_events" -> "parked";
            case "lost_records" -> "needs_rebuild";
            case "relay_stuck" -> "stuck";
            case "relay_late", "throttled" -> "late";
            case "unowned", "store_down", "handler_failing", "rebuild_failing" ->
                switch (worstState(problem.subject())) {
                    case STUCK -> "stuck";
                    case BURST -> "late";
                    case OK -> problem.kind().replace("handler_failing", "store_down");
                };
            default -> problem.kind();
        };
    }

    private Status.State worstState(String child) {
        return status.allChildren().stream()
                .filter(partition -> partition.child().equals(child))
                .map(partition -> partition.lag().state())
                .max(Comparator.naturalOrder())
                .orElse(Status.State.OK);
    }
}
