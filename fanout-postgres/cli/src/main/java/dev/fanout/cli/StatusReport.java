// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Audits;
import dev.fanout.Children;
import dev.fanout.Inspector;
import dev.fanout.Queue;
import dev.fanout.RateLimits;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.internal.problem.ChildView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Prints one status reading: the problems with their causes and remedies, worst first, and then every child. */
final class StatusReport {

    private static final int MAX_RATE_LIMITS = 20;

    private final Status status;
    private final Inspector.Topology topology;
    private final List<ChildStatus> children;
    private final List<Audits.Summary> audits;
    private final List<Queue.Statistics> queues;
    private final List<RateLimits.Limit> rateLimits;
    private final List<String> rebuilds;
    private final ProblemReport problems;

    StatusReport(Session session, Status status) {
        this.status = status;
        this.topology = session.fanout().inspect().topology();
        this.audits = session.fanout().audits().list();
        this.queues = session.fanout().inspect().queues();
        this.rateLimits = session.fanout().rateLimits().list();
        Map<String, List<Status.Child>> partitions =
                status.allChildren().stream().collect(Collectors.groupingBy(Status.Child::child));
        this.children = topology.children().stream()
                .filter(child -> child.stored().state() != Children.State.DETACHED)
                .map(child -> new ChildStatus(
                        child, partitions.getOrDefault(child.stored().name(), List.of())))
                .toList();
        // A rebuild in place has no generation, and is among the problems.
        this.rebuilds = children.stream()
                .map(ChildStatus::name)
                .filter(name -> name.contains("@"))
                .flatMap(copy -> session.fanout().rebuilds().latest(copy.substring(0, copy.indexOf('@'))).stream()
                        .filter(rebuild -> !rebuild.state().isOver())
                        .map(rebuild -> describe(rebuild, copy)))
                .toList();
        this.problems = new ProblemReport(session, topology, status);
    }

    private static String describe(Rebuild rebuild, String copy) {
        long total = Math.max(rebuild.examined(), rebuild.total());
        return String.format(
                Locale.ROOT,
                "Rebuild of %s: %s, %,d of %,d events read. The row %s is the copy that readers do not use.",
                rebuild.child(),
                Text.label(rebuild.state()),
                rebuild.examined(),
                total,
                copy);
    }

    Exit exit(boolean strict) {
        return problems.exit(strict);
    }

    /** Returns a modifiable list. A monitoring system shows its first line. */
    List<String> lines() {
        List<String> lines = new ArrayList<>(problems.lines());
        if (lines.isEmpty()) {
            lines.add("OK: " + ChildView.count(children) + " on "
                    + Text.count(topology.nodes().size(), "node", "nodes") + ", nothing is stuck or parked"
                    + (audits.isEmpty()
                            ? ""
                            : ", and " + Text.count(audits.size(), "audit has", "audits have") + " no findings"));
        }
        Table table = new Table(
                "HANDLER/QUEUE", "STREAM", "STATE", "BEHIND", "AGE", "APPLIED", "PARKED", "OWNER", "LAST ERROR");
        for (ChildStatus child : children) {
            Status.Lag lag = child.lag();
            table.add(
                    child.name(),
                    child.child().stored().stream(),
                    child.isPaused()
                            ? "paused"
                            : lag.state() == Status.State.OK && problems.isFailing(child.name())
                                    ? "failing"
                                    : problems.heldUp(child.name())
                                            .orElse(
                                                    lag.state() == Status.State.OK
                                                            ? problems.ofItems(child.name())
                                                            : Text.label(lag.state())),
                    lag.events(),
                    lag.age(),
                    child.sum(Status.Child::applied),
                    child.sum(Status.Child::parked),
                    child.owners().isEmpty() ? "-" : String.join(",", child.owners()),
                    child.currentFailure()
                            .map(failure -> Text.time(failure.at())
                                    + (problems.isFailing(child.name()) ? "" : " " + Text.summary(failure.cause(), 80)))
                            .orElse(""));
        }
        lines.add("");
        lines.addAll(table.linesOr("No handler or queue is attached."));
        if (!children.isEmpty()) {
            lines.add("APPLIED counts the events that a handler has processed, or a queue has taken in, since it was"
                    + " attached or rebuilt. It leaves out a rebuild's replay.");
        }
        lines.addAll(rebuilds);
        lines.add("");
        if (!queues.isEmpty()) {
            Table items = new Table("QUEUE", "ITEMS", "OLDEST", "DEAD");
            queues.forEach(queue -> items.add(queue.queue(), queue.items(), queue.age(), queue.dead()));
            lines.addAll(items.linesOr(""));
            lines.add("");
        }
        if (!rateLimits.isEmpty()) {
            lines.addAll(RateCommands.table(
                    rateLimits.stream().limit(MAX_RATE_LIMITS).toList()));
            if (rateLimits.size() > MAX_RATE_LIMITS) {
                lines.add("`fanout rate list` shows " + (rateLimits.size() - MAX_RATE_LIMITS) + " more.");
            }
            lines.add("");
        }
        if (!audits.isEmpty()) {
            lines.addAll(AuditReport.table(audits));
            lines.add("");
        }
        lines.add("Outbox: " + Text.events(status.waiting()) + " not yet published");
        return lines;
    }

    Map<String, Object> json() {
        return Json.object(
                "status",
                exit(false),
                "severity",
                problems.problems().stream()
                        .findFirst()
                        .map(worst -> Exit.label(worst.severity()))
                        .orElse("ok"),
                "at",
                Instant.now(),
                "problems",
                problems.json(),
                "children",
                children.stream().map(ChildStatus::json).toList(),
                "queues",
                queues.stream().map(StatusReport::json).toList(),
                "rateLimits",
                rateLimits.stream().map(RateCommands::json).toList(),
                "audits",
                audits.stream().map(AuditReport::json).toList(),
                "lanes",
                status.lanes().stream().map(StatusReport::json).toList(),
                "nodes",
                topology.nodes().stream().map(Inspector.Node::name).toList());
    }

    private static Map<String, Object> json(Queue.Statistics queue) {
        return Json.object(
                "name",
                queue.queue(),
                "items",
                queue.items(),
                "ageMillis",
                queue.age(),
                "dead",
                queue.dead(),
                "truncated",
                queue.truncated());
    }

    private static Map<String, Object> json(Status.Lane lane) {
        return Json.object("lane", lane.lane(), "lag", ChildStatus.json(lane.lag()), "silenceMillis", lane.silence());
    }
}
