// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Audits;
import dev.fanout.Children;
import dev.fanout.Inspector;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.UnknownChildException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Explains one status reading: the problems with their causes and remedies, worst first, and then every child. */
final class StatusReport {

    private record Problem(Exit severity, String kind, String subject, String summary, String cause, String next) {}

    /** A relay that has not polled for this long is not merely slow. */
    private static final Duration SILENT_AFTER = Duration.ofSeconds(10);

    private final Session session;
    private final Status status;
    private final Inspector.Topology topology;
    private final List<ChildStatus> children;
    private final List<Audits.Summary> audits;
    private final List<Problem> problems = new ArrayList<>();

    StatusReport(Session session, Status status) {
        this.session = session;
        this.status = status;
        this.topology = session.fanout().inspect().topology();
        this.audits = session.fanout().audits().list();
        Map<String, List<Status.Child>> partitions =
                status.allChildren().stream().collect(Collectors.groupingBy(Status.Child::child));
        this.children = topology.children().stream()
                .filter(child -> child.stored().state() != Children.State.DETACHED)
                .map(child -> new ChildStatus(
                        child, partitions.getOrDefault(child.stored().name(), List.of())))
                .toList();
        status.lanes().forEach(this::checkLane);
        for (ChildStatus child : children) {
            try {
                checkLag(child);
                checkParked(child);
                checkRebuild(child);
            } catch (UnknownChildException detachedMeanwhile) {
                problems.removeIf(problem -> problem.subject().equals(child.name()));
            }
        }
        status.problems().forEach(this::addReported);
        problems.sort(Comparator.comparing(Problem::severity).reversed());
    }

    private void addReported(Status.Problem reported) {
        String next = reported.kind().matches("document_(failed|deletions|refresh|backlog)")
                ? session.command("documents show", reported.subject())
                : reported.kind().equals("audit_findings")
                        ? session.command("audit show", reported.subject())
                        : reported.remedy();
        problems.add(new Problem(
                reported.severity() == Status.Severity.ERROR ? Exit.CRITICAL : Exit.WARNING,
                reported.kind(),
                reported.subject(),
                reported.subject() + ": " + reported.kind().replace('_', ' '),
                reported.cause(),
                next));
    }

    private static Exit severity(Status.Lag lag) {
        return lag.state() == Status.State.STUCK ? Exit.CRITICAL : Exit.WARNING;
    }

    private static String backlog(Status.Lag lag) {
        return lag.events() == 0
                ? ""
                : ", " + Text.events(lag.events()) + " waiting for up to " + Durations.format(lag.age());
    }

    private void checkLane(Status.Lane lane) {
        Status.Lag lag = lane.lag();
        if (lag.state() == Status.State.OK) {
            return;
        }
        String kind = lag.state() == Status.State.STUCK ? "stuck" : "late";
        problems.add(new Problem(
                severity(lag),
                kind,
                "lane/" + lane.lane(),
                "lane " + lane.lane() + " is " + kind + backlog(lag),
                lane.silence()
                        .map(silence -> (silence.compareTo(SILENT_AFTER) > 0
                                        ? "the relay's node is dead, frozen or cut off from the database; it"
                                        : "the relay")
                                + " last polled " + Durations.format(silence) + " ago")
                        .orElse("no node runs the relay"),
                topology.nodes().isEmpty() ? "start the application" : session.command("doctor")));
    }

    private void checkLag(ChildStatus child) {
        Status.Lag lag = child.lag();
        String name = child.name();
        String kind =
                lag.state() == Status.State.STUCK ? "stuck" : lag.state() == Status.State.BURST ? "late" : "unowned";
        String summary = name + " is " + kind + backlog(lag);
        if (child.isPaused()) {
            problems.add(new Problem(
                    severity(lag),
                    "paused",
                    name,
                    name + " is paused" + backlog(lag),
                    "it receives no events until it is resumed",
                    session.command("resume", name)));
        } else if (!isDeclared(name)) {
            problems.add(new Problem(
                    severity(lag),
                    kind,
                    name,
                    summary,
                    "no running node declares this child",
                    "start a node that declares it; if it is obsolete: " + session.command("detach", name)));
        } else if (lag.state() != Status.State.OK) {
            Optional<Status.Failure> failure = child.currentFailure();
            problems.add(new Problem(
                    severity(lag),
                    kind,
                    name,
                    summary,
                    failure.map(last ->
                                    Text.summary(last.cause(), 350) + " (last error, at " + Text.time(last.at()) + ")")
                            .orElse("no delivery has failed; " + suspect(child)),
                    failure.isPresent()
                            ? "fix the cause; delivery resumes by itself: " + session.command("watch")
                            : session.command("doctor")));
        }
    }

    private static String suspect(ChildStatus child) {
        return child.owners().isEmpty()
                ? "no node has taken the child, so the nodes that declare it may be dead or frozen"
                : "node " + String.join(", ", child.owners()) + " may be slow, blocked or dead";
    }

    /** The generation of a blue/green rebuild is named {@code <child>@<generation>}, and runs where its child runs. */
    private boolean isDeclared(String name) {
        String child = name.split("@", 2)[0];
        return topology.nodes().stream().anyMatch(node -> node.children().contains(child));
    }

    private void checkParked(ChildStatus child) {
        long parked = child.sum(Status.Child::parked);
        if (parked == 0) {
            return;
        }
        String name = child.name();
        List<Children.ParkedCause> causes = session.fanout().children().parkedCauses(name, 2);
        boolean instances = causes.isEmpty() && child.child().kind() == Inspector.Kind.QUEUE;
        String cause = causes.isEmpty()
                ? instances ? "the filter of an instance fails" : "the events are being requeued or discarded"
                : causes.get(0).example() + (causes.size() > 1 ? " (and other causes)" : "");
        problems.add(new Problem(
                Exit.WARNING,
                "parked",
                name,
                name + " has " + Text.count(parked, "parked event", "parked events"),
                cause,
                session.command(instances ? "queue depths" : "parked list", name)));
    }

    private void checkRebuild(ChildStatus child) {
        if (!child.needsRebuild()) {
            return;
        }
        String name = child.name();
        Optional<Rebuild> latest = session.fanout().rebuilds().latest(name);
        if (latest.isPresent() && !latest.get().state().isOver()) {
            problems.add(new Problem(
                    Exit.WARNING,
                    "rebuilding",
                    name,
                    name + " is being rebuilt",
                    latest.get().toString(),
                    session.command("rebuild --follow", name)));
            return;
        }
        long lost = child.sum(Status.Child::lost);
        String cause = child.partitions().stream()
                .flatMap(partition -> partition.drill().flatMap(Status.Drill::difference).stream())
                .findFirst()
                .map(difference -> "a drill found a difference: " + difference)
                .orElse(
                        lost > 0
                                ? "retention removed " + Text.events(lost) + " before the child read them"
                                : "its store was emptied, the database was restored, or a rebuild was cancelled or forced");
        problems.add(new Problem(
                Exit.WARNING,
                "needs_rebuild",
                name,
                name + " needs a rebuild",
                cause,
                session.command("rebuild", name)));
    }

    Exit exit() {
        return problems.isEmpty() ? Exit.OK : problems.get(0).severity();
    }

    /** Returns a modifiable list. A monitoring system shows its first line. */
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        if (problems.isEmpty()) {
            lines.add("OK: " + Text.count(children.size(), "child", "children") + " on "
                    + Text.count(topology.nodes().size(), "node", "nodes") + ", nothing is stuck or parked");
        }
        for (Problem problem : problems) {
            lines.add(problem.severity() + ": " + problem.summary());
            lines.add("  cause: " + Text.summary(problem.cause(), 400));
            lines.add("  next:  " + problem.next());
        }
        Table table =
                new Table("CHILD", "STREAM", "STATE", "BEHIND", "AGE", "APPLIED", "PARKED", "OWNER", "LAST ERROR");
        for (ChildStatus child : children) {
            Status.Lag lag = child.lag();
            table.add(
                    child.name(),
                    child.child().stored().stream(),
                    child.isPaused() ? "paused" : lag.state(),
                    lag.events(),
                    lag.age(),
                    child.sum(Status.Child::applied),
                    child.sum(Status.Child::parked),
                    child.owners().isEmpty() ? "-" : String.join(",", child.owners()),
                    child.currentFailure()
                            .map(failure -> Text.time(failure.at()) + " " + Text.summary(failure.cause(), 80))
                            .orElse(""));
        }
        lines.add("");
        lines.addAll(table.linesOr("No child is attached."));
        lines.add("");
        if (!audits.isEmpty()) {
            lines.addAll(AuditReport.table(audits));
            lines.add("");
        }
        lines.add("Outbox: " + Text.events(status.waiting()) + " not yet published");
        return lines;
    }

    Map<String, Object> json() {
        return Json.object(
                "status", exit(),
                "at", Instant.now(),
                "problems", problems.stream().map(StatusReport::json).toList(),
                "children", children.stream().map(ChildStatus::json).toList(),
                "audits", audits.stream().map(AuditReport::json).toList(),
                "lanes", status.lanes().stream().map(StatusReport::json).toList(),
                "nodes", topology.nodes().stream().map(Inspector.Node::name).toList());
    }

    private static Map<String, Object> json(Problem problem) {
        return Json.object(
                "severity",
                problem.severity(),
                "kind",
                problem.kind(),
                "subject",
                problem.subject(),
                "summary",
                problem.summary(),
                "cause",
                problem.cause(),
                "next",
                problem.next());
    }

    private static Map<String, Object> json(Status.Lane lane) {
        return Json.object("lane", lane.lane(), "lag", ChildStatus.json(lane.lag()), "silenceMillis", lane.silence());
    }
}
