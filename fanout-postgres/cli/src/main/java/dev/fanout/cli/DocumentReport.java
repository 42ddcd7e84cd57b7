// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Inspector.DocumentRefresh;
import dev.fanout.Inspector.DocumentStatus;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.DocumentFailure;
import dev.fanout.internal.store.DocumentWatch;
import dev.fanout.internal.text.Units;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Prints the state of documents as text or JSON. */
final class DocumentReport {

    private DocumentReport() {}

    static void list(Session session, List<DocumentStatus> all) {
        List<String> lines = summary(all);
        all.stream()
                .filter(status -> status.failing() > 0 || status.heldDeletions() > 0)
                .forEach(status -> lines.add("next: " + session.command("documents show", status.name())));
        List<Map<String, Object>> json = all.stream().map(DocumentReport::json).toList();
        session.output().result(Json.object("definitions", json), lines);
    }

    static void show(Session session, DocumentStatus status, int limit) {
        List<DocumentRefresh> refreshes = session.fanout().inspect().documentRefreshes(status.name(), limit);
        List<DocumentFailure> failures =
                EngineAccess.of(session.fanout().inspect()).documentFailures(status.name(), limit);
        List<DocumentWatch> watches =
                EngineAccess.of(session.fanout().inspect()).documentWatches(status.name());
        boolean truncated = status.refreshes() > limit || status.failing() > limit;
        List<String> lines = summary(List.of(status));
        lines.add("");
        lines.addAll(refreshLines(refreshes));
        lines.add("");
        lines.addAll(failureLines(failures));
        if (!failures.isEmpty()) {
            String[] arguments = Stream.concat(
                            Stream.of(status.name()), failures.stream().map(DocumentFailure::id))
                    .toArray(String[]::new);
            lines.add("Correct the rows or the query. To retry at once, run: "
                    + session.command("documents refresh", arguments));
        }
        if (truncated) {
            lines.add("There are more. Raise --limit.");
        }
        if (status.heldDeletions() > 0) {
            lines.add("Deletions are held. If the query is wrong, correct it. Otherwise run: "
                    + session.command("documents confirm-deletions", status.name()));
        }
        lines.add("");
        lines.addAll(watchLines(watches));
        lines.addAll(indexLines(watches));
        Map<String, Object> json = json(status);
        json.put(
                "unfinishedRefreshes",
                refreshes.stream().map(DocumentReport::json).toList());
        json.put("failures", failures.stream().map(DocumentReport::json).toList());
        json.put("truncated", truncated);
        json.put("watches", watches.stream().map(DocumentReport::json).toList());
        session.output().result(json, lines);
    }

    private static List<String> summary(List<DocumentStatus> all) {
        Table table = new Table(
                "NAME",
                "DOCUMENTS",
                "UNRESOLVED",
                "LATE",
                "BACKFILL",
                "REFRESHES",
                "PROGRESS",
                "HELD",
                "FAILING",
                "SWEPT",
                "REPAIRS");
        for (DocumentStatus status : all) {
            table.add(
                    status.name(),
                    status.documents(),
                    status.changes(),
                    status.late(),
                    status.refreshedAt().isPresent() ? "done" : "unfinished",
                    status.refreshes(),
                    progress(status.refreshDone(), status.refreshTotal()),
                    status.heldDeletions(),
                    status.failing(),
                    status.sweepAge().map(age -> Units.duration(age) + " ago").orElse("never"),
                    status.sweepRepairs());
        }
        return table.linesOr("No application has declared documents.");
    }

    private static List<String> refreshLines(List<DocumentRefresh> refreshes) {
        Table table = new Table("REFRESH", "REASON", "STATE", "PROGRESS", "HELD", "REQUESTED", "ERROR");
        for (DocumentRefresh refresh : refreshes) {
            table.add(
                    refresh.number(),
                    refresh.reason(),
                    refresh.state(),
                    progress(refresh.done(), refresh.total()),
                    refresh.heldDeletions(),
                    refresh.requestedAt(),
                    refresh.error().orElse(""));
        }
        return table.linesOr("No refresh is unfinished.");
    }

    private static List<String> failureLines(List<DocumentFailure> failures) {
        Table table = new Table("ID", "ATTEMPTS", "FAILED", "RETRY", "CAUSE");
        for (DocumentFailure failure : failures) {
            table.add(
                    Text.shorten(failure.id(), 200),
                    failure.attempts(),
                    failure.failedAt(),
                    failure.retryAt(),
                    failure.cause());
        }
        return table.linesOr("No document is failing.");
    }

    private static List<String> watchLines(List<DocumentWatch> watches) {
        if (watches.isEmpty()) {
            return new ArrayList<>(List.of("No node has reported a watched table."));
        }
        List<String> lines = new ArrayList<>(List.of("Watched tables:"));
        for (DocumentWatch watch : watches) {
            lines.add("  " + watch.table() + (watch.derived() ? " (derived)" : " (declared)"));
            lines.add("    columns: " + (watch.columns().isEmpty() ? "none" : String.join(", ", watch.columns())));
            if (watch.refreshesAll()) {
                lines.add("    lookup:  none, a change refreshes all documents");
            } else {
                lines.add("    key:     " + String.join(", ", watch.key()));
                lines.addAll(Text.labelled(
                        "    lookup:  ", watch.lookup().map(String::strip).orElse("none, the key is the id")));
            }
        }
        return lines;
    }

    private static List<String> indexLines(List<DocumentWatch> watches) {
        List<String> lines = new ArrayList<>();
        watches.stream()
                .flatMap(watch -> watch.missingIndexes().stream())
                .distinct()
                .forEach(index -> lines.add("  " + index + ";"));
        if (!lines.isEmpty()) {
            lines.addAll(0, List.of("", "The lookups lack these indexes:"));
        }
        return lines;
    }

    private static String progress(long done, long total) {
        return total == 0 ? "" : done + "/" + total;
    }

    private static Map<String, Object> json(DocumentStatus status) {
        return Json.object(
                "definition", status.name(),
                "documents", status.documents(),
                "changes", status.changes(),
                "lateMillis", status.late(),
                "backfilled", status.refreshedAt().isPresent(),
                "refreshedAt", status.refreshedAt(),
                "refreshes", status.refreshes(),
                "refreshDone", status.refreshDone(),
                "refreshTotal", status.refreshTotal(),
                "heldDeletions", status.heldDeletions(),
                "failing", status.failing(),
                "sweepAgeMillis", status.sweepAge(),
                "sweepRepairs", status.sweepRepairs());
    }

    private static Map<String, Object> json(DocumentWatch watch) {
        return Json.object(
                "table", watch.table(),
                "key", watch.key(),
                "columns", watch.columns(),
                "lookup", watch.lookup(),
                "refreshesAll", watch.refreshesAll(),
                "derived", watch.derived(),
                "missingIndexes", watch.missingIndexes());
    }

    private static Map<String, Object> json(DocumentRefresh refresh) {
        return Json.object(
                "refresh", refresh.number(),
                "reason", refresh.reason(),
                "state", refresh.state(),
                "done", refresh.done(),
                "total", refresh.total(),
                "heldDeletions", refresh.heldDeletions(),
                "requestedAt", refresh.requestedAt(),
                "error", refresh.error());
    }

    private static Map<String, Object> json(DocumentFailure failure) {
        return Json.object(
                "id", failure.id(),
                "cause", failure.cause(),
                "attempts", failure.attempts(),
                "failedAt", failure.failedAt(),
                "retryAt", failure.retryAt());
    }
}
