// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import static dev.fanout.FanoutException.oneLine;

import dev.fanout.Status;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.CatalogReader;
import dev.fanout.documents.internal.analysis.Dependency;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.derive.LookupDeriver;
import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.internal.problem.ProblemKind;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/**
 * Finds the large tables that a one-row change would scan. It reads the plans of the load and the lookups. A plan hides what
 * a function reads and what a filter discards, so if the load's plan has no scan, it also counts the rows that one document
 * takes. Used for one transaction.
 */
public final class ScanCheck {

    /** Scanning fewer rows takes about a millisecond, and PostgreSQL may prefer that to an index. */
    public static final int LARGE = 10_000;

    /** A table, or one partition of {@code root}. */
    private record Part(long root, String rootName, String name, long size, long reads) {}

    private final Definition definition;
    private final AnalyzedDefinition plan;
    private final int large;
    private final Sql sql;
    private final Connection tx;
    private final LoadStatements statements;
    private final List<Part> parts;

    public ScanCheck(Definition definition, AnalyzedDefinition plan, int large, Sql sql, Connection tx)
            throws SQLException {
        this.definition = definition;
        this.plan = plan;
        this.large = large;
        this.sql = sql;
        this.tx = tx;
        this.statements = new LoadStatements(plan.source(), new QueryShapes(Duration.ZERO), sql, tx);
        this.parts = readParts();
    }

    public Optional<Status.Problem> run() throws SQLException {
        LoadStatements.Bound load = statements.perId(List.of());
        String loadPlan = Sql.explain(tx, load.text(), load.arguments().toArray());
        Set<Long> byLoad = planned(loadPlan);
        if (byLoad.isEmpty()) {
            byLoad = measured();
        }
        Set<Long> byLookups = new TreeSet<>();
        if (plan.warnings().stream().noneMatch(warning -> warning.kind().equals("document_lookup"))) {
            for (Dependency dependency : plan.dependencies().values()) {
                if (dependency.lookup() != null) {
                    Object[] arguments = dependency.arguments(List.of()).toArray();
                    byLookups.addAll(planned(Sql.explain(tx, dependency.lookup(), arguments)));
                }
            }
        }
        List<String> causes = new ArrayList<>();
        List<String> indexes = List.of();
        if (!byLoad.isEmpty()) {
            causes.add("loading one document scans " + names(byLoad));
            indexes = missingIndexes(byLoad, loadPlan);
        }
        if (!byLookups.isEmpty()) {
            causes.add("the lookup for one changed row scans " + names(byLookups));
        }
        String cause = "Documents " + definition.name + ": " + String.join("; ", causes) + ".";
        String first = "Run `" + oneLine(String.join("; ", indexes)) + "`. If that is not enough, reach";
        String remedy = (indexes.isEmpty() ? "Reach" : first)
                + " each large table by an index, and make grouped subqueries and shared CTEs LATERAL.";
        return causes.isEmpty()
                ? Optional.empty()
                : Optional.of(ProblemKind.DOCUMENT_SCAN.problem(definition.name, cause, remedy));
    }

    private Set<Long> planned(String explained) throws SQLException {
        record Scan(double share, double most) {}
        Map<String, Scan> scans = new HashMap<>();
        sql.rows(
                tx,
                "find-scans",
                row -> scans.put(row.getString(1), new Scan(row.getDouble(2), row.getDouble(3))),
                explained);
        return largeSums(parts, part -> {
            Scan scan = scans.get(part.name());
            return scan == null ? 0 : scan.share() * Math.min((double) part.size(), scan.most());
        });
    }

    private Set<Long> measured() throws SQLException {
        List<String> id = sql.column(tx, "read-sample-id", definition.name);
        sql.execute(tx, "begin-load", 1000);
        try {
            LoadStatements.Bound load = statements.load(id);
            Sql.run(
                    tx,
                    "select count(document) from (" + load.text() + ") l",
                    load.arguments().toArray());
        } catch (SQLException reportedByItsNextLoad) {
            // The rows that a failed or cancelled load has read count too.
        }
        sql.execute(tx, "undo-load");
        Map<String, Long> before = new HashMap<>();
        parts.forEach(part -> before.put(part.root() + part.name(), part.reads()));
        Set<Long> tables = largeSums(
                readParts(), part -> part.reads() - before.getOrDefault(part.root() + part.name(), part.reads()));
        tables.retainAll(largeSums(parts, Part::size));
        return tables;
    }

    private Set<Long> largeSums(List<Part> all, ToDoubleFunction<Part> rows) {
        Map<Long, Double> sums =
                all.stream().collect(Collectors.groupingBy(Part::root, Collectors.summingDouble(rows)));
        sums.values().removeIf(sum -> sum < large);
        return sums.keySet();
    }

    private List<Part> readParts() throws SQLException {
        return sql.call(tx, "read-sizes")
                .set("relations", plan.scope().columns().keySet())
                .query(row ->
                        new Part(row.getLong(1), row.getString(2), row.getString(3), row.getLong(4), row.getLong(5)));
    }

    private List<String> missingIndexes(Set<Long> tables, String loadPlan) throws SQLException {
        List<String> id = plan.source().id().stream().map(Column::name).toList();
        CatalogReader catalog = new CatalogReader(sql, tx);
        CatalogReader.Examination<List<String>> advice =
                view -> LookupDeriver.loadIndexes(sql, tx, view.oid(), id, tables, loadPlan);
        return definition.view == null
                ? catalog.asView(Objects.requireNonNull(definition.query), advice)
                : advice.of(catalog.relation(definition.view).orElseThrow());
    }

    private String names(Set<Long> tables) {
        return oneLine(parts.stream()
                .filter(part -> tables.contains(part.root()))
                .map(Part::rootName)
                .distinct()
                .sorted()
                .collect(Collectors.joining(", ")));
    }
}
