// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.ParkedEntity;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.UnknownChildException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds what an operator should know about, with its cause and the page that has the fix. */
final class Problems {

    /** The number of children for which a page reads the cause of a parked entity. Each costs a query. */
    private static final int MAX_CAUSE_QUERIES = 10;

    private static final List<String> URGENCY = List.of("bad", "warn", "info");

    /** The kinds of problems whose details are on the page of a documents definition. */
    private static final Set<String> DOCUMENT_KINDS =
            Set.of("document_failed", "document_deletions", "document_refresh", "document_backlog");

    record Problem(Badge badge, String title, String cause, String remedy, String fix, String url) {

        /** Returns the values of the template {@code problem}. */
        Model model() {
            return new Model()
                    .with("key", badge.label() + " " + (url.isEmpty() && !cause.isEmpty() ? title : url))
                    .with("badge", badge.model())
                    .with("title", title)
                    .with("cause", Formats.shortened(cause, 500))
                    .with("remedy", remedy)
                    .with("fix", fix)
                    .with("url", url);
        }
    }

    static final Comparator<Problem> MOST_URGENT_FIRST =
            Comparator.comparing(problem -> URGENCY.indexOf(problem.badge().tone()));

    private final Exchange exchange;
    private int causeQueries;

    Problems(Exchange exchange) {
        this.exchange = exchange;
    }

    /** Returns the label of a child's most urgent problem, or else that of its lag. */
    static Badge health(ChildSummary child, List<Problem> problems) {
        if (child.is(Children.State.DETACHED)) {
            return Badge.idle("Detached");
        }
        return problems.stream().min(MOST_URGENT_FIRST).map(Problem::badge).orElse(Badge.of(child.lagState()));
    }

    static List<Problem> ofRelay(Snapshot snapshot) {
        List<Problem> problems = new ArrayList<>();
        boolean noNodes = snapshot.topology().nodes().isEmpty();
        for (Status.Lane lane : snapshot.status().lanes()) {
            if (lane.lag().state() == Status.State.STUCK
                    || (noNodes && lane.lag().events() > 0)) {
                problems.add(new Problem(
                        Badge.bad("Stuck"),
                        "Lane " + lane.lane() + " is not publishing: "
                                + waiting(lane.lag().events(), lane.lag().age()),
                        "",
                        noNodes || lane.silence().isEmpty()
                                ? "No node runs the relay. Start the application."
                                : "The relay last polled "
                                        + Formats.duration(lane.silence().get())
                                        + " ago. Check the nodes' logs, and run fanout doctor.",
                        "",
                        ""));
            }
        }
        if (snapshot.status().deaf()) {
            problems.add(new Problem(
                    Badge.warn("Polling"),
                    "This node has lost its LISTEN connection",
                    "",
                    "Delivery continues with more latency. Check the direct connection and the connection limits.",
                    "",
                    ""));
        }
        return problems;
    }

    Problem reported(Status.Problem problem) {
        String fix = "";
        String url = "";
        if (DOCUMENT_KINDS.contains(problem.kind())) {
            fix = "Open documents";
            url = exchange.documentsUrl(problem.subject());
        } else if (AuditPages.PROBLEM_KINDS.contains(problem.kind())) {
            fix = "Open audit";
            url = exchange.auditUrl(problem.subject());
        }
        return new Problem(
                problem.severity() == Status.Severity.ERROR ? Badge.bad("Error") : Badge.warn("Warning"),
                problem.subject() + ": " + problem.kind().replace('_', ' '),
                problem.cause(),
                problem.remedy(),
                fix,
                url);
    }

    /** Returns the problems of a child, including those that were reported with its name as their subject. */
    List<Problem> of(ChildSummary child, Status status) {
        List<Problem> problems = new ArrayList<>(of(child));
        status.problems().stream()
                .filter(problem -> problem.subject().equals(child.name()))
                .forEach(problem -> problems.add(reported(problem)));
        return problems;
    }

    private List<Problem> of(ChildSummary child) {
        List<Problem> problems = new ArrayList<>();
        if (!child.is(Children.State.DETACHED)) {
            try {
                delivery(child).ifPresent(problems::add);
                rebuild(child).ifPresent(problems::add);
                parked(child).ifPresent(problems::add);
            } catch (UnknownChildException detachedSinceTheSnapshot) {
                return List.of();
            }
        }
        return problems;
    }

    private Optional<Problem> delivery(ChildSummary child) {
        String name = child.name();
        String url = exchange.childUrl(name);
        String waiting = waiting(child.lag(), child.age());
        String cause = child.currentFailure().map(Status.Failure::cause).orElse("");
        String retrying = "Fix the cause. Delivery is retried and resumes by itself.";
        if (child.is(Children.State.PAUSED)) {
            String remedy = "Resume it before retention removes events that it has not read.";
            return Optional.of(
                    new Problem(Badge.warn("Paused"), name + " is paused: " + waiting, "", remedy, "Open child", url));
        } else if (!child.runnable()) {
            String remedy = "Start a node that declares it, or detach the child.";
            return Optional.of(new Problem(
                    Badge.bad("No node"), "No node runs " + name + ": " + waiting, "", remedy, "Open child", url));
        } else if (child.lagState() == Status.State.STUCK) {
            String remedy = cause.isEmpty()
                    ? "It has reported no error. Check that its owner is running and has no hanging call."
                    : retrying;
            return Optional.of(
                    new Problem(Badge.bad("Stuck"), name + " is stuck: " + waiting, cause, remedy, "Open child", url));
        } else if (!cause.isEmpty()) {
            return Optional.of(new Problem(
                    Badge.warn("Failing"),
                    name + " has failed deliveries: " + waiting,
                    cause,
                    retrying,
                    "Open child",
                    url));
        } else if (child.lagState() == Status.State.BURST) {
            String remedy = "No action is needed while the lag falls.";
            return Optional.of(
                    new Problem(Badge.info("Behind"), name + " is behind: " + waiting, "", remedy, "Open child", url));
        }
        return Optional.empty();
    }

    private Optional<Problem> rebuild(ChildSummary child) {
        if (!child.needsRebuild() && !child.isNewGeneration()) {
            return Optional.empty();
        }
        String name = ChildSummary.declaredName(child.name());
        String url = exchange.childUrl(name) + "#rebuild";
        Optional<Rebuild> latest = exchange.fanout().rebuilds().latest(name);
        if (latest.isPresent() && !latest.get().state().isOver()) {
            Rebuild running = latest.get();
            String progress = "It has read " + Formats.number(running.examined()) + " of "
                    + Formats.count(running.progress().total(), "event", "events") + ".";
            return Optional.of(new Problem(
                    Badge.info("Rebuilding"),
                    name + " is being rebuilt",
                    running.cause().orElse(""),
                    progress,
                    "See progress",
                    url));
        } else if (child.isNewGeneration()) {
            return Optional.empty();
        }
        String difference = child.partitions().stream()
                .flatMap(partition -> partition.drill().flatMap(Status.Drill::difference).stream())
                .findFirst()
                .orElse("");
        long lost = child.sum(Status.Child::lost);
        String reason;
        if (lost > 0) {
            reason = "Retention removed " + Formats.count(lost, "event", "events") + " before it read them.";
        } else if (!difference.isEmpty()) {
            reason = "A drill found that its store differs from the history.";
        } else {
            reason = "Its store was emptied, the database was restored, or a rebuild was cancelled or forced.";
        }
        return Optional.of(new Problem(
                Badge.bad("Needs rebuild"), name + " needs a rebuild", difference, reason, "Open rebuild", url));
    }

    private Optional<Problem> parked(ChildSummary child) {
        if (child.parked() == 0) {
            return Optional.empty();
        }
        Optional<String> cause = causeQueries++ < MAX_CAUSE_QUERIES
                ? exchange.fanout().children().parked(child.name(), 1).stream()
                        .map(ParkedEntity::cause)
                        .findFirst()
                : Optional.empty();
        return Optional.of(new Problem(
                Badge.warn("Parked"),
                child.name() + " has " + Formats.count(child.parked(), "parked event", "parked events"),
                cause.or(() -> child.lastFailure().map(Status.Failure::cause)).orElse(""),
                "Fix the cause and requeue, or discard.",
                "Review parked",
                exchange.childUrl(child.name()) + "#causes"));
    }

    private static String waiting(long events, Duration age) {
        return events == 0
                ? "no events are waiting"
                : Formats.count(events, "event is", "events are") + " waiting, up to " + Formats.duration(age)
                        + " late";
    }
}
