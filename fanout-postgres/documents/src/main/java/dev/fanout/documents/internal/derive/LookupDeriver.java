// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Derives from a view which tables to watch, and how their changed rows lead to documents.
 *
 * <p>A document is the view's result under the filter {@code id = d}. A table use is <em>bound</em> once its scan can be
 * restricted to the rows that are reachable from {@code d} without changing that result.
 *
 * <ol>
 *   <li>{@link Scope} expands views and CTEs once per use.
 *   <li>{@link FilterPushdown} moves {@code id = d} to the scans that it restricts, which binds the first uses.
 *   <li>{@link ConditionReader} finds strict, immutable comparisons in which one operand comes from bound uses ({@link
 *       ValueTracer}) and the other can be pushed to a scan. {@link Binder} takes the cheapest, and repeats.
 *   <li>{@link LookupWriter} writes each path back to the id as a query, without the view's other filters.
 * </ol>
 *
 * <p><b>Soundness.</b> Each binding adds a filter that keeps the result, and refers only to uses that were bound before.
 * So a document depends only on the rows that are reachable from its id along an acyclic graph. Among the changes to
 * such rows since the document's last load, take the one nearest the id. The rows between it and the id have not
 * changed, so its old or new key finds the document whenever the lookup runs. This needs triggers on every column of a
 * path, and all lookups from one graph: those of two derivations cannot be mixed.
 *
 * <p>A use that no rule binds is reported with a reason. So is every table if the query's format is unknown.
 */
public final class LookupDeriver {

    private record Read(long table, String name, @Nullable String function) {}

    private final Catalog catalog;
    private final Set<BindingRule> broken;
    private final Conversions conversions;
    private final Set<Lookup> lookups = new LinkedHashSet<>();
    private final Set<UnboundUse> unbound = new LinkedHashSet<>();

    private LookupDeriver(Catalog catalog, Set<BindingRule> broken) {
        this.catalog = catalog;
        this.broken = broken;
        this.conversions = new Conversions(catalog, broken);
    }

    /** Reads only the catalogs. The view may also be a table, and the id columns are exact names without quotes. */
    public static Derivation derive(Sql sql, Connection tx, long view, List<String> idColumns) throws SQLException {
        return derive(sql, tx, view, idColumns, Set.of());
    }

    static Derivation derive(Sql sql, Connection tx, long view, List<String> idColumns, Set<BindingRule> broken)
            throws SQLException {
        List<Read> reads = sql.rows(
                tx, "derive/read-tables", row -> new Read(row.getLong(1), row.getString(2), row.getString(3)), view);
        try {
            return new LookupDeriver(new Catalog(sql, tx), broken).run(view, idColumns, reads);
        } catch (Catalog.ReadException e) {
            throw e.failure;
        }
    }

    /** Returns the statements that create the indexes which loading one document lacks on these tables. */
    public static List<String> loadIndexes(
            Sql sql, Connection tx, long view, List<String> idColumns, Set<Long> tables, String plan)
            throws SQLException {
        Catalog catalog = new Catalog(sql, tx);
        try {
            return new LookupDeriver(catalog, Set.of())
                    .uses(catalog.table(view), idColumns).stream()
                            .filter(use -> tables.contains(use.table.oid()))
                            .flatMap(use -> use.edges.stream()
                                    .flatMap(edge -> new IndexAdvisor(catalog, use.table).forLoad(edge, plan).stream()))
                            .distinct()
                            .toList();
        } catch (Catalog.ReadException e) {
            throw e.failure;
        } catch (RuntimeException | StackOverflowError unsupported) {
            return List.of();
        }
    }

    private Derivation run(long view, List<String> idColumns, List<Read> reads) {
        try {
            uses(catalog.table(view), idColumns).forEach(this::add);
            reads.stream()
                    .filter(read -> read.function() != null)
                    .forEach(read -> refuse(read, "it is read inside the function " + read.function()));
        } catch (Catalog.ReadException e) {
            throw e;
        } catch (RuntimeException | StackOverflowError e) {
            String reason = e instanceof UnsupportedQueryException
                    ? String.valueOf(e.getMessage())
                    : "fanout failed to analyze the query (" + e + ")";
            lookups.clear();
            unbound.clear();
            reads.forEach(read -> refuse(read, reason));
        }
        return new Derivation(List.copyOf(lookups), List.copyOf(unbound));
    }

    private List<TableUse> uses(Table view, List<String> idColumns) {
        List<Table.Attribute> id = idColumns.stream().map(view::column).toList();
        if (view.isView()) {
            return new Binder(catalog, conversions, view.oid(), broken).bind(id);
        }
        TableUse use = new TableUse(view, view.name(), false, false);
        use.edges = List.of(new Edge.ToId(id.stream()
                .map(column -> Term.column(use, column.number(), catalog.type(column.type())))
                .toList()));
        return List.of(use);
    }

    private void add(TableUse use) {
        List<Lookup> found = new PathFinder(catalog, conversions)
                .paths(use).stream()
                        .map(path -> new LookupWriter(catalog, conversions, use.table, path).write())
                        .toList();
        for (Table table : use.only ? List.of(use.table) : catalog.withDescendants(use.table)) {
            if (!table.canHaveTriggers()) {
                unbound.add(new UnboundUse(
                        table.oid(), use.alias, "it is not an ordinary table, so no trigger sees its changes"));
            } else if (found.isEmpty()) {
                unbound.add(new UnboundUse(
                        table.oid(),
                        use.alias,
                        Objects.requireNonNullElse(
                                use.obstacle, "no condition ties it to the id, so one row can affect every document")));
            } else {
                found.forEach(lookup ->
                        lookups.add(new Lookup(table.oid(), lookup.keyColumns(), lookup.query(), lookup.indexes())));
            }
        }
    }

    private void refuse(Read read, String reason) {
        catalog.withDescendants(catalog.table(read.table()))
                .forEach(table -> unbound.add(new UnboundUse(table.oid(), read.name(), reason)));
    }
}
