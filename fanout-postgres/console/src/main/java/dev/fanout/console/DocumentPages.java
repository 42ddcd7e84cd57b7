// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.Inspector;
import dev.fanout.Inspector.DocumentRefresh;
import dev.fanout.Inspector.DocumentStatus;
import dev.fanout.Status;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.DocumentFailure;
import dev.fanout.internal.store.DocumentWatch;
import dev.fanout.internal.text.Units;
import java.util.List;
import java.util.stream.Collectors;

/** The list of documents definitions, and the page of one with its refreshes, failures and watched tables. */
final class DocumentPages {

    private static final int MAX_ROWS = 100;

    /** A longer id gets no button, because it might not fit into a URL. */
    private static final int MAX_ID_CHARS = 500;

    private final Exchange exchange;
    private final Snapshot snapshot;
    private final DocumentStatus status;
    private final List<Status.Problem> problems;

    private DocumentPages(Exchange exchange, Snapshot snapshot, DocumentStatus status) {
        this.exchange = exchange;
        this.snapshot = snapshot;
        this.status = status;
        problems = findProblems();
    }

    static Page show(Exchange exchange, Snapshot snapshot) {
        String name = exchange.optional("name");
        if (!name.isEmpty()) {
            return new DocumentPages(exchange, snapshot, definition(exchange, name)).page();
        }
        List<Model> rows = exchange.fanout().inspect().documents().stream()
                .map(status -> new DocumentPages(exchange, snapshot, status).summary())
                .toList();
        return new Page("documents", "Documents", 2, new Model().withList("definitions", rows));
    }

    static DocumentStatus definition(Exchange exchange, String name) {
        return exchange.fanout().inspect().documents().stream()
                .filter(status -> status.name().equals(name))
                .findFirst()
                .orElseThrow(() -> Refusal.notFound(
                        "There are no documents named \"" + name + "\". The Documents page lists all."));
    }

    /** Collects the definition's own problems, and those of the children that resolve and refresh its documents. */
    private List<Status.Problem> findProblems() {
        String name = status.name();
        return snapshot.problems().stream()
                .filter(problem -> isOwn(problem)
                        || problem.subject().equals(name + ".resolver")
                        || problem.subject().equals(name + ".refresher")
                        || problem.subject().startsWith(name + ".from."))
                .toList();
    }

    private boolean isOwn(Status.Problem problem) {
        return problem.subject().equals(status.name()) && problem.kind().startsWith("document_");
    }

    private Badge badge() {
        if (status.heldDeletions() > 0) {
            return Badge.bad("Deletions held");
        } else if (status.failing() > 0) {
            return Badge.bad("Failing");
        } else if (!problems.isEmpty()) {
            return Problems.badge(problems.getFirst());
        } else if (snapshot.children().stream()
                .anyMatch(child ->
                        child.name().equals(status.name() + ".refresher") && child.is(Children.State.DETACHED))) {
            return Badge.idle("Detached");
        } else if (status.refreshedAt().isEmpty()) {
            return Badge.info("Backfilling");
        }
        return status.refreshes() > 0 ? Badge.info("Refreshing") : Badge.ok("Healthy");
    }

    private Model summary() {
        return new Model()
                .with("name", status.name())
                .with("pageUrl", exchange.documentsUrl(status.name()))
                .with("badge", badge().model())
                .with("documents", status.documents())
                .with("changes", status.changes())
                .with("late", status.late())
                .with("refreshedAt", status.refreshedAt().map(Formats::time))
                .with("refreshCount", status.refreshes())
                .with("done", status.refreshDone())
                .with("total", status.refreshTotal())
                .with("held", status.heldDeletions())
                .with("failing", status.failing())
                .with("sweepAge", status.sweepAge().map(Units::duration))
                .with("sweepRepairs", status.sweepRepairs());
    }

    private Page page() {
        String name = status.name();
        Inspector inspector = exchange.fanout().inspect();
        List<DocumentWatch> watches = EngineAccess.of(inspector).documentWatches(name);
        Model model = summary()
                .withRows(
                        "problems",
                        problems,
                        problem -> isOwn(problem)
                                ? Problems.model(exchange, problem)
                                : Problems.linked(exchange, snapshot, problem))
                .withRows("refreshes", inspector.documentRefreshes(name, MAX_ROWS), this::row)
                .withRows("failures", EngineAccess.of(inspector).documentFailures(name, MAX_ROWS), this::row)
                .withRows("watches", watches, this::row)
                .with(
                        "indexes",
                        watches.stream()
                                .flatMap(watch -> watch.missingIndexes().stream())
                                .distinct()
                                .map(index -> index + ";")
                                .collect(Collectors.joining("\n")))
                .with("refreshesCutAt", status.refreshes() > MAX_ROWS ? MAX_ROWS : 0)
                .with("failuresCutAt", status.failing() > MAX_ROWS ? MAX_ROWS : 0)
                .with(
                        "refreshAll",
                        exchange.button("Refresh all", "refresh-documents", "definition", name, "scope", "all"))
                .with("confirmDeletions", exchange.button("Confirm deletions", "confirm-deletions", "definition", name))
                .with("idsUrl", exchange.url("/actions/refresh-documents", "definition", name, "scope", "ids"));
        return new Page("definition", name, 2, model);
    }

    private Model row(DocumentWatch watch) {
        return new Model()
                .with("table", watch.table())
                .with("origin", watch.derived() ? "derived" : "declared")
                .with("key", String.join(", ", watch.key()))
                .with("columns", String.join(", ", watch.columns()))
                .with("lookup", watch.lookup().map(String::strip))
                .with("refreshesAll", watch.refreshesAll())
                .with("unindexed", !watch.missingIndexes().isEmpty())
                .with("badge", Badge.warn("Lacks an index").model());
    }

    private Model row(DocumentRefresh refresh) {
        String number = Long.toString(refresh.number());
        String[] target = {"definition", status.name(), "refresh", number};
        Badge badge = switch (refresh.state()) {
            case "held" -> Badge.bad("Held");
            case "running" -> Badge.info("Running");
            default -> refresh.error().isPresent() ? Badge.bad("Failing") : Badge.idle("Waiting");
        };
        return new Model()
                .with("number", number)
                .with("reason", refresh.reason())
                .with("badge", badge.model())
                .with("done", refresh.done())
                .with("total", refresh.total())
                .with("percent", refresh.done() * 100 / Math.max(1, refresh.total()))
                .with("held", refresh.heldDeletions())
                .with("at", Formats.time(refresh.requestedAt()))
                .with("error", refresh.error())
                .with("cancel", refresh.isCancellable() ? exchange.button("Cancel", "cancel-refresh", target) : null);
    }

    private Model row(DocumentFailure failure) {
        String id = failure.id();
        boolean fits = !id.isEmpty() && id.length() <= MAX_ID_CHARS;
        String[] target = {"definition", status.name(), "scope", "id", "id", id};
        return new Model()
                .with("id", Formats.shortened(id, MAX_ID_CHARS))
                .with("cause", failure.cause())
                .with("attempts", failure.attempts())
                .with("at", Formats.time(failure.failedAt()))
                .with("retry", fits ? exchange.button("Refresh", "refresh-documents", target) : null);
    }
}
