// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.problem.ProblemTree;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Shows a problem with a badge, and with a link to the page that has the fix. */
final class Problems {

    /** A longer list of consequences starts collapsed. */
    private static final int CONSEQUENCES_SHOWN = 10;

    /** Matches a command of {@code RemedyText.entityCommand}, in which W is a shell word without escaped bytes. */
    private static final Pattern ON_EVENT = Pattern.compile(
            "fanout (retry|parked discard(?=.* --event-version )) W W W(?: --event-version (\\d{1,18}))?(?: --tenant=W)?"
                    .replace("W", "((?:[\\w@%+:,./-]|'[^']*'|\\\\')++)"));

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

    /** Returns the values of the template {@code problem}, without a link to the subject's page. */
    static Model model(Exchange exchange, Problem problem) {
        boolean known = ProblemKind.of(problem.kind()).isPresent();
        return new Model()
                .with("key", problem.kind() + " " + problem.subject())
                .with("badge", badge(problem).model())
                .with("title", problem.summary())
                .with("cause", Formats.shortened(problem.cause(), 500))
                .with("loss", ProblemKind.loss(problem))
                .withList(
                        "remedy",
                        parts(ProblemKind.nextStep(problem), command -> button(exchange, problem.subject(), command)))
                .with("kind", problem.kind())
                .with("entryUrl", known ? exchange.url("/problem", "kind", problem.kind()) : "")
                .withList("consequences", List.of())
                .with("fix", "")
                .with("url", "");
    }

    /** Shows a kind's entry in the manual. The console has a copy, because it links to no other host. */
    static Page entry(Exchange exchange) {
        ProblemKind kind = ProblemKind.of(exchange.required("kind"))
                .orElseThrow(() -> Refusal.notFound("fanout has no such problem."));
        String text =
                kind.description().replaceAll("\\[([^]]+)]\\([^)]+\\)", "$1").replace("**", "");
        return new Page("entry", kind.id(), 0, new Model().withList("remedy", parts(text, _ -> null)));
    }

    /** Splits a text into prose and the commands that it quotes in backticks. A button replaces its command. */
    private static List<Model> parts(String text, Function<String, @Nullable Model> buttons) {
        String[] parts = text.split("`", -1);
        List<Model> models = new ArrayList<>();
        for (int i = 0; i < parts.length; i += 2) {
            String command = i + 1 < parts.length ? parts[i + 1] : "";
            Model button = buttons.apply(command);
            String prose = button == null
                    ? parts[i]
                    : parts[i].replaceFirst("\\bRun $", "Press ").replaceFirst("\\brun $", "press ");
            models.add(new Model().with("text", prose).with("command", command).with("button", button));
        }
        return models;
    }

    /** Returns the button for a command on a problem's subject. Null if there is none, or the action would be refused. */
    private static @Nullable Model button(Exchange exchange, String subject, String command) {
        String name = command.endsWith(" " + subject) ? subject : ChildSummary.declaredName(subject);
        Matcher event = ON_EVENT.matcher(command);
        if (event.matches() && event.group(2).equals(subject)) {
            String tenant = event.group(6) == null ? EntityRef.DEFAULT_TENANT : unquoted(event.group(6));
            EntityRef entity = new EntityRef(tenant, unquoted(event.group(3)), unquoted(event.group(4)));
            return event.group(5) == null
                    ? ParkedActions.retryButton(exchange, subject, entity)
                    : Actions.discardEventButton(exchange, subject, entity, Long.parseLong(event.group(5)));
        }
        return switch (command.replaceFirst("^fanout (.+) " + Pattern.quote(name) + "$|(?s).*", "$1")) {
            case "resume" -> exchange.button("Resume", "resume", "child", name);
            case "rebuild" -> exchange.isRunning(name) ? exchange.button("Rebuild…", "rebuild", "child", name) : null;
            case "rebuild --cancel" -> exchange.button("Cancel rebuild…", "cancel-rebuild", "child", name);
            case "rebuild --force-switch" -> exchange.button("Force switch…", "force-switch", "child", name);
            case "rebuild --accept-fewer-rows" ->
                exchange.button("Accept fewer rows…", "accept-fewer-rows", "child", name);
            case "documents confirm-deletions" ->
                exchange.button("Confirm deletions", "confirm-deletions", "definition", name);
            case "audit repair" -> exchange.button("Repair", "repair-audit", "audit", name);
            case "parked list" -> view(exchange, "Show parked", exchange.childUrl(name) + "#causes");
            case "rebuild --follow" -> view(exchange, "Show progress", exchange.childUrl(name) + "#rebuild");
            case "queue depths", "queue dead", "queue failing" ->
                view(exchange, "Show queue", exchange.url("/queues", "name", name));
            case "audit", "audit show" -> view(exchange, "Show findings", exchange.auditUrl(name) + "#findings");
            default -> null;
        };
    }

    private static @Nullable Model view(Exchange exchange, String label, String url) {
        return exchange.writable()
                ? new Model().with("label", label).with("url", url).with("action", "")
                : null;
    }

    private static String unquoted(String word) {
        return word.replaceAll("'([^']*)'|\\\\(')", "$1$2");
    }

    /** Returns the values of the template {@code problem} for a cause and its consequences. */
    static Model grouped(ProblemTree.Group group, Function<Problem, Model> model) {
        List<Model> consequences = group.consequences().stream()
                .map(problem ->
                        model.apply(problem).with("title", Formats.shortened(ProblemTree.describe(problem), 500)))
                .toList();
        return model.apply(group.cause())
                .withList("consequences", consequences)
                .with("count", Formats.count(consequences.size(), "consequence", "consequences"))
                .with("open", consequences.size() <= CONSEQUENCES_SHOWN);
    }

    /** Returns the values of the template {@code problem}, with a link if a page has the fix. */
    static Model linked(Exchange exchange, Snapshot snapshot, Problem problem) {
        Model model = model(exchange, problem);
        String subject = problem.subject();
        String kind = problem.kind();
        if (kind.matches("document_(failed|deletions|refresh|backlog)")) {
            return model.with("fix", "Open documents").with("url", exchange.documentsUrl(subject));
        } else if (AuditPages.isOfAudit(problem)) {
            return model.with("fix", "Open audit").with("url", exchange.auditUrl(subject));
        } else if (kind.equals("parked_events")) {
            return model.with("fix", "Review parked").with("url", exchange.childUrl(subject) + "#causes");
        } else if (kind.matches(
                "rebuild(ing|_failing|_stalled|_incomplete)|switch_blocked|lost_records|needs_rebuild")) {
            String url = exchange.childUrl(ChildSummary.declaredName(subject)) + "#rebuild";
            return model.with("fix", kind.equals("rebuilding") ? "See progress" : "Open rebuild")
                    .with("url", url);
        }
        String url = kind.contains("queue") ? exchange.url("/queues", "name", subject) : exchange.childUrl(subject);
        // A node or a definition can have the name of a child.
        snapshot.children().stream()
                .filter(child -> child.name().equals(subject) && !kind.matches(".*_nodes?|document_.*"))
                .forEach(child -> model.with("fix", "Open " + child.kind()).with("url", url));
        return model;
    }
}
