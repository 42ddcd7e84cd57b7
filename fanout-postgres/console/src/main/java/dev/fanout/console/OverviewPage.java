// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.FanoutException;
import dev.fanout.Inspector;
import dev.fanout.ParkedEntity;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.UnknownChildException;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.problem.ChildView;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.StoredCauses;
import dev.fanout.internal.store.TableSize;
import dev.fanout.internal.text.Units;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The start page: problems, totals, plots, and the tree of streams and children. */
final class OverviewPage {

    private static final int PROBLEMS_SHOWN = 6;

    /** The number of problems that name a parked entity. Each costs a few queries. */
    private static final int MAX_PARKED_QUERIES = 20;

    private static final int CANDIDATES = 25;

    /** The stylesheet's deepest indentation. */
    private static final int MAX_DEPTH = 6;

    private final Exchange exchange;
    private final Snapshot snapshot;
    private final Map<String, Inspector.Stream> unlisted = new LinkedHashMap<>();
    private final List<Model> rows = new ArrayList<>();
    private final List<Model> rebuilds = new ArrayList<>();
    private int parkedQueries;

    private OverviewPage(Exchange exchange, Snapshot snapshot) {
        this.exchange = exchange;
        this.snapshot = snapshot;
    }

    static Page show(Exchange exchange, Snapshot snapshot) {
        return new OverviewPage(exchange, snapshot).page();
    }

    private Page page() {
        List<Model> problems = snapshot.groups().stream()
                .map(group -> Problems.grouped(group, problem -> Problems.linked(exchange, snapshot, problem))
                        .with("longestParked", longestParked(group.cause())))
                .toList();
        int shown = Math.min(problems.size(), PROBLEMS_SHOWN);
        buildTree();
        List<ChildSummary> children = snapshot.children();
        long lag = snapshot.status().waiting()
                + children.stream().mapToLong(child -> child.lag().events()).sum();
        long parked = children.stream().mapToLong(ChildSummary::parked).sum();
        Model model = new Model()
                .withList("problems", problems.subList(0, shown))
                .withList("moreProblems", problems.subList(shown, problems.size()))
                .with("moreCount", problems.size() - shown)
                .with("lag", lag)
                .with("rawLag", Long.toString(lag))
                .with("unpublished", snapshot.status().waiting())
                .with("lagUnit", lag == 1 ? "event" : "events")
                .with("parked", parked)
                .with("parkedUnit", parked == 1 ? "event" : "events")
                .with(
                        "parkedIn",
                        ChildView.count(children.stream()
                                .filter(child -> child.parked() > 0)
                                .toList()))
                .with("nodes", snapshot.topology().nodes().size())
                .with(
                        "nodeNames",
                        snapshot.topology().nodes().stream()
                                .map(Inspector.Node::name)
                                .sorted()
                                .collect(Collectors.joining(", ")))
                .with(
                        "size",
                        Formats.count(snapshot.topology().streams().size(), "stream", "streams") + ", "
                                + ChildView.count(children))
                .withList("audits", AuditPages.rows(exchange, snapshot))
                .withList("rebuilds", rebuilds)
                .withList("rows", rows);
        addTableSizes(model);
        return new Page("overview", problems.isEmpty() ? "Overview" : "(" + problems.size() + ") Overview", 2, model);
    }

    /** Returns the oldest entity with the problem's cause, preferably one that is not retried. Null unless events are parked. */
    private @Nullable Model longestParked(Status.Problem problem) {
        if (!ProblemKind.PARKED_EVENTS.is(problem) || parkedQueries++ >= MAX_PARKED_QUERIES) {
            return null;
        }
        try {
            var operations = EngineAccess.of(exchange.fanout().children());
            List<ParkedEntity> parked = exchange.fanout().children().parked(problem.subject(), CANDIDATES);
            boolean others = parked.size() > 1;
            String cause = problem.cause().split(Pattern.quote(" " + StoredCauses.TRANSIENT_TAG), 2)[0];
            Predicate<ParkedEntity> differs =
                    one -> one.cause().lines().limit(1).noneMatch(cause::equals);
            if (parked.size() == CANDIDATES && parked.stream().allMatch(differs)) {
                // This may read all parked entities.
                var page = operations.searchParked(problem.subject(), "", "", cause, "", CANDIDATES);
                parked = page.entities();
            }
            var outlooks = operations.outlooksOf(problem.subject(), null, parked);
            Predicate<ParkedEntity> retried =
                    one -> outlooks.apply(one).nextRetryAt().isPresent();
            return parked.stream()
                    .min(Comparator.comparingInt(one -> differs.test(one) ? 2 : retried.test(one) ? 1 : 0))
                    .map(one -> new Model()
                            .with("entity", exchange.entityLink(one.entity()))
                            .with("version", one.version())
                            .with("others", others))
                    .orElse(null);
        } catch (UnknownChildException detachedSinceTheSnapshot) {
            return null;
        }
    }

    /** Lists each stream once: at the top level, or below the first child that publishes to it. */
    private void buildTree() {
        snapshot.topology().streams().forEach(stream -> unlisted.put(stream.name(), stream));
        Set<String> targets = new HashSet<>();
        snapshot.children().forEach(child -> child.child().target().ifPresent(targets::add));
        List.copyOf(unlisted.keySet()).stream()
                .sorted(Comparator.comparing(targets::contains))
                .forEach(stream -> addStream(stream, 0));
    }

    private void addStream(String name, int depth) {
        Inspector.Stream stream = unlisted.remove(name);
        if (stream == null) {
            return;
        }
        List<ChildSummary> readers = snapshot.children().stream()
                .filter(child -> child.child().stored().stream().equals(name))
                .toList();
        rows.add(new Model()
                .with("isStream", true)
                .with("name", name)
                .with("depth", Math.min(depth, MAX_DEPTH))
                .with("partitions", Formats.count(stream.partitions(), "partition", "partitions"))
                .with("retention", stream.retention())
                .with("lane", depth == 0 ? stream.lane() : 0)
                .with("types", String.join(", ", new TreeSet<>(stream.entityTypes()))));
        for (ChildSummary child : readers) {
            Optional<Rebuild> rebuild = RebuildCard.filling(exchange, child);
            rebuild.ifPresent(running ->
                    rebuilds.add(RebuildCard.progress(running).with("url", exchange.childUrl(running.child()))));
            rows.add(new Model()
                    .with("isStream", false)
                    .with("name", child.name())
                    .with("depth", Math.min(depth + 1, MAX_DEPTH))
                    .with("url", exchange.childUrl(child.name()))
                    .with("kind", child.kind())
                    .with("badge", Problems.health(child, snapshot).model())
                    .with("lag", child.lag().events())
                    .with("age", child.lag().events() == 0 ? "–" : child.lag().age())
                    .with("applied", Long.toString(RebuildCard.applied(child, rebuild)))
                    .with("parked", child.parked())
                    .with("owners", String.join(", ", child.owners())));
            child.child().target().ifPresent(target -> addStream(target, depth + 2));
        }
    }

    private void addTableSizes(Model model) {
        List<TableSize> sizes = tableSizes();
        long total = sizes.stream().mapToLong(TableSize::bytes).sum();
        model.with("diskTotal", Units.bytes(total)).withRows("tables", sizes, OverviewPage::tableRow);
    }

    /** A locked table must not hide the rest of the page. */
    private List<TableSize> tableSizes() {
        try {
            return EngineAccess.of(exchange.fanout().inspect()).tableSizes();
        } catch (FanoutException unreadable) {
            return List.of();
        }
    }

    private static Model tableRow(TableSize size) {
        var growth = size.bytesPerDay();
        return new Model()
                .with("table", size.table())
                .with("bytes", Units.bytes(size.bytes()))
                .with("growth", growth.isPresent() ? Units.bytes(growth.getAsLong()) : "–");
    }
}
