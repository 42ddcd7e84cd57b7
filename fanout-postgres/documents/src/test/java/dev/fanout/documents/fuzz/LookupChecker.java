// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.fuzz;

import dev.fanout.documents.internal.analysis.CatalogReader;
import dev.fanout.documents.internal.analysis.Dependency;
import dev.fanout.documents.internal.derive.Derivation;
import dev.fanout.documents.internal.derive.Lookup;
import dev.fanout.documents.internal.derive.UnboundUse;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Checks derived lookups against the view itself, without an engine. After each batch of changes, every document that
 * differs must be among the ids that the old and new keys lead to. Each query runs in a transaction that is rolled back.
 */
final class LookupChecker implements AutoCloseable {

    @FunctionalInterface
    interface Deriver {
        Derivation derive(Sql sql, Connection tx, long view, List<String> idColumns) throws SQLException;
    }

    /**
     * The counts of one query, summed over its batches.
     *
     * @param derived whether all table uses are bound
     * @param spared the unchanged documents that no lookup selected
     */
    record Result(boolean derived, int changed, int unchanged, int spared) {}

    /** The lookups missed a document, or one of them failed. */
    static final class WrongLookupException extends Exception {

        private static final long serialVersionUID = 1;

        WrongLookupException(String message) {
            super(message);
        }
    }

    /** The view itself failed, because PostgreSQL evaluated a cast or a division before the filter that guards it. */
    static final class FailingViewException extends SQLException {

        private static final long serialVersionUID = 1;

        FailingViewException(SQLException cause) {
            super(cause);
        }
    }

    private record Watch(String table, List<String> columns, Lookup lookup, Dependency dependency) {

        @Override
        public String toString() {
            return "\n  " + table + " " + lookup.keyColumns() + " " + lookup.query();
        }
    }

    private static final int BATCHES = 20;
    private static final int QUERIES_PER_VACUUM = 50;

    private final Sql sql = new Sql("fanout");
    private final Connection tx;
    private final CatalogReader catalog;
    private int queries;

    LookupChecker(TestDatabase database) throws SQLException {
        database.reset();
        tx = database.connect();
        catalog = new CatalogReader(sql, tx);
        Sql.script(tx, Resources.read("schema.sql"));
        // Without these settings, planning takes most of the time.
        Sql.script(tx, """
                set timezone = 'UTC'; set jit = off; set max_parallel_workers_per_gather = 0; set enable_mergejoin = off;
                set plan_cache_mode = force_generic_plan""");
        tx.setAutoCommit(false);
    }

    Result check(GeneratedQuery query, Deriver deriver) throws SQLException, WrongLookupException {
        if (++queries % QUERIES_PER_VACUUM == 0) {
            tx.setAutoCommit(true);
            Sql.script(tx, "vacuum pg_class, pg_type, pg_depend, " + String.join(", ", Tables.NAMES));
            tx.setAutoCommit(false);
        }
        try {
            Sql.script(tx, query.script());
            CatalogReader.Relation view = catalog.relation(GeneratedQuery.VIEW).orElseThrow();
            Derivation derivation = deriver.derive(sql, tx, view.oid(), query.idColumns());
            if (derivation.unbound().stream()
                    .anyMatch(use -> use.reason().matches(".*(failed to analyze|does not know).*"))) {
                throw new IllegalStateException("the deriver gave up: " + derivation.unbound());
            }
            List<Long> oids =
                    derivation.unbound().stream().map(UnboundUse::table).toList();
            List<String> unbound = Sql.texts(tx, "select unnest(?::oid[])::regclass", oids);
            List<String> bound = query.tables().stream()
                    .filter(table -> !unbound.contains(table))
                    .toList();
            List<Watch> watches = new ArrayList<>();
            for (CatalogReader.Read read : catalog.reads(view)) {
                String table = read.name().replace("public.", "");
                if (read.kind().equals("m") && !unbound.contains(table)) {
                    throw new WrongLookupException("the materialized view is not reported as unbound");
                }
                for (Lookup lookup : derivation.lookups()) {
                    if (lookup.table() == read.oid()) {
                        watches.add(new Watch(table, read.columns(), lookup, dependency(query, lookup)));
                    }
                }
            }
            return applyBatches(query, watches, bound, derivation.unbound().isEmpty());
        } finally {
            tx.rollback();
        }
    }

    private Result applyBatches(GeneratedQuery query, List<Watch> watches, List<String> bound, boolean derived)
            throws SQLException, WrongLookupException {
        Tables tables = new Tables(query);
        Sql.script(tx, tables.fill());
        Map<String, String> before = documents(query);
        int changed = 0;
        int unchanged = 0;
        int spared = 0;
        // A change to a table with an unbound use refreshes all documents, so it could not be missed.
        for (int i = 0; i < BATCHES && !bound.isEmpty(); i++) {
            List<RowChange> batch = tables.nextBatch(bound);
            // The lookups run in another time zone than the view, because they must not depend on it.
            Sql.script(tx, RowChange.script(batch) + "; set timezone = -8");
            Set<String> found = lookUp(watches, batch);
            Map<String, String> after = documents(query);
            Set<String> ids = new TreeSet<>(before.keySet());
            ids.addAll(after.keySet());
            for (String id : ids) {
                if (Objects.equals(before.get(id), after.get(id))) {
                    unchanged++;
                    spared += found.contains(id) ? 0 : 1;
                } else if (found.contains(id)) {
                    changed++;
                } else {
                    throw new WrongLookupException(
                            "document %s changed from %s to %s, but only %s were found after%n%s%nby %s"
                                    .formatted(
                                            id,
                                            before.get(id),
                                            after.get(id),
                                            found,
                                            RowChange.script(batch),
                                            watches));
                }
            }
            before = after;
        }
        return new Result(derived, changed, unchanged, spared);
    }

    private Dependency dependency(GeneratedQuery query, Lookup lookup) throws WrongLookupException {
        if (lookup.query() == null) {
            return Dependency.DIRECT;
        }
        try {
            int parameters = catalog.parameters(Sql.subquery(lookup.query())).size();
            return Dependency.of(
                    "derived",
                    lookup.query(),
                    lookup.keyColumns().size(),
                    parameters,
                    query.idColumns().size());
        } catch (SQLException e) {
            throw new WrongLookupException(lookup.query() + " is invalid: " + e.getMessage());
        }
    }

    private Set<String> lookUp(List<Watch> watches, List<RowChange> batch) throws WrongLookupException {
        Set<String> ids = new TreeSet<>();
        for (Watch watch : watches) {
            Set<String> keys = batch.stream()
                    .filter(change -> change.table().equals(watch.table()))
                    .flatMap(change -> change.keys(watch.lookup().keyColumns(), watch.columns()).stream())
                    .collect(Collectors.toSet());
            Dependency dependency = watch.dependency();
            try {
                ids.addAll(
                        keys.isEmpty() || dependency.lookup() == null
                                ? keys
                                : Sql.texts(
                                        tx,
                                        dependency.lookup(),
                                        dependency.arguments(keys).toArray()));
            } catch (SQLException e) {
                throw new WrongLookupException("a lookup fails on " + keys + ": " + e.getMessage() + watch);
            }
        }
        return ids;
    }

    /** A random query may return several rows with one id. Together they count as its document. */
    private Map<String, String> documents(GeneratedQuery query) throws SQLException {
        String select = "set timezone = 'UTC'; select %s, document::text from %s order by 2"
                .formatted(Keys.expression(query.idColumns()), GeneratedQuery.VIEW);
        Map<String, String> documents = new HashMap<>();
        try {
            Sql.queryAfterCommand(
                    tx, select, row -> documents.merge(row.getString(1), row.getString(2), String::concat));
        } catch (SQLException e) {
            throw e.getSQLState().startsWith("22") ? new FailingViewException(e) : e;
        }
        documents.remove(null);
        return documents;
    }

    @Override
    public void close() throws SQLException {
        tx.close();
    }
}
