// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.FanoutException;
import dev.fanout.documents.internal.capture.InstalledTrigger;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.derive.QueryTree;
import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.DriverModes;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.QueryText;
import dev.fanout.jdbc.internal.Quoting;
import java.sql.Connection;
import java.sql.ParameterMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Reads what the database knows about tables and queries. Needs a transaction, and leaves it unchanged. */
public record CatalogReader(Sql sql, Connection tx) {

    /** A table or view. {@code kind} is its {@code relkind}. */
    public record Relation(long oid, String schema, String name, String kind, boolean byRow) {

        public String qualified() {
            return Sql.quote(schema) + "." + Sql.quote(name);
        }
    }

    /**
     * Something that a view reads.
     *
     * @param kind a {@code relkind}, {@code function}, or {@code immutable} for a function that cannot read tables
     * @param body the text of a view or function
     */
    public record Read(long oid, String kind, String name, String body, List<String> columns) {

        boolean isRelation() {
            return kind.length() == 1;
        }

        boolean holdsRows() {
            return isRelation() && "rpmf".contains(kind);
        }
    }

    /** Reads something about a view. */
    @FunctionalInterface
    public interface Examination<R> {
        R of(Relation view) throws SQLException;
    }

    private static final String TEMPORARY_VIEW = "pg_temp.fanout_documents";

    public Optional<Relation> relation(String name) throws SQLException {
        // PostgreSQL 15 fails on a name that is not valid SQL, such as one with a space.
        String parsed = name.matches("(\"([^\"]|\"\")+\"|[^\\s\".]+)(\\.(\"([^\"]|\"\")+\"|[^\\s\".]+))?")
                ? name
                : Sql.quote(name);
        return findRelation("find-relation", parsed, name);
    }

    Optional<Relation> relation(long oid) throws SQLException {
        return findRelation("read-relation", oid);
    }

    private Optional<Relation> findRelation(String statement, Object... arguments) throws SQLException {
        MultiResults.Reader<Relation> mapper = row ->
                new Relation(row.getLong(1), row.getString(2), row.getString(3), row.getString(4), row.getBoolean(5));
        return sql.rows(tx, statement, mapper, arguments).stream().findFirst();
    }

    public List<Column> columns(Relation relation) throws SQLException {
        return sql.rows(
                tx,
                "read-columns",
                row -> new Column(row.getString(1), row.getString(2), row.getString(3)),
                relation.oid());
    }

    /** Finds a column by its exact name, or else by its name in SQL syntax. */
    public static Optional<Column> find(List<Column> columns, String name) {
        return columns.stream()
                .filter(column -> column.name().equals(name))
                .findFirst()
                .or(() -> columns.stream()
                        .filter(column -> column.name().equals(Quoting.name(name)))
                        .findFirst());
    }

    public static String names(List<Column> columns) {
        return FanoutException.oneLine(columns.stream().map(Column::name).collect(Collectors.joining(", ")));
    }

    /** Returns for each parameter whether the server expects an array. */
    public List<Boolean> parameters(String from) throws SQLException {
        if (DriverModes.inlinesParameters(tx, sql)) {
            Map<String, String> values = Map.of(
                    "statement",
                    Keys.name("fanout", UUID.randomUUID().toString()),
                    "from",
                    QueryText.withNumberedParameters(from));
            return Sql.queryAfterCommand(tx, sql.fill("describe-parameters", values), row -> row.getBoolean(1));
        }
        try (PreparedStatement statement = tx.prepareStatement(describe(from))) {
            ParameterMetaData parameters = statement.getParameterMetaData();
            List<Boolean> arrays = new ArrayList<>();
            for (int i = 1; i <= parameters.getParameterCount(); i++) {
                arrays.add(parameters.getParameterType(i) == Types.ARRAY);
            }
            return arrays;
        }
    }

    /** Returns the columns of a FROM item. Runs it without reading a row, which checks the role's rights. */
    public List<Column> columns(String from, int parameters) throws SQLException {
        List<String> names = new ArrayList<>();
        try (PreparedStatement statement = tx.prepareStatement(describe(from))) {
            Sql.bind(statement, emptyArrays(parameters));
            try (ResultSet rows = statement.executeQuery()) {
                for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                    names.add(rows.getMetaData().getColumnLabel(i));
                }
            }
        }
        if (names.isEmpty()) {
            return List.of();
        }
        String aliases = aliases(names.size(), "c%s");
        String types = aliases(names.size(), "pg_typeof(d.c%s)::oid");
        return Sql.query(
                tx,
                sql.fill("read-column-types", Map.of("query", describe(from), "aliases", aliases, "types", types)),
                row -> new Column(names.get(row.getInt(1) - 1), row.getString(2), row.getString(3)),
                emptyArrays(parameters));
    }

    private String describe(String from) {
        return sql.fill("describe-query", Map.of("from", uncached(from)));
    }

    /** Checks the role's rights on a FROM item without reading a row. */
    void tryQuery(String from, int parameters) throws SQLException {
        Sql.run(tx, sql.fill("try-query", Map.of("from", uncached(from))), emptyArrays(parameters));
    }

    public static String aliases(int count, String format) {
        return IntStream.range(0, count).mapToObj(format::formatted).collect(Collectors.joining(", "));
    }

    public List<Read> reads(Relation view) throws SQLException {
        return sql.rows(
                tx,
                "read-dependencies",
                row -> new Read(
                        row.getLong(1),
                        row.getString(2),
                        row.getString(3),
                        row.getString(4),
                        Sql.strings(row, "columns")),
                view.oid());
    }

    /** Examines a query as a temporary view, because only for a view does PostgreSQL record what it reads. */
    public <R> R asView(String query, Examination<R> examination) throws SQLException {
        Savepoint before = tx.setSavepoint();
        Sql.script(tx, sql.fill("create-temporary-view", Map.of("view", TEMPORARY_VIEW, "query", Sql.subquery(query))));
        R result = examination.of(relation(TEMPORARY_VIEW).orElseThrow());
        tx.rollback(before);
        return result;
    }

    /** Returns the parsed query of a view, or nothing for another kind of relation. */
    List<QueryTree> tree(String oid) throws SQLException {
        return sql.rows(tx, "read-tree", row -> QueryTree.parse(row.getString(1)), oid);
    }

    public Set<String> equalityOperators() throws SQLException {
        return Set.copyOf(sql.column(tx, "list-equality-operators"));
    }

    /** Returns the tables that a query reads completely, even when the planner is told to prefer any index. */
    public List<String> scans(String query, int parameters) throws SQLException {
        Savepoint before = tx.setSavepoint();
        Sql.script(tx, sql.get("prefer-indexes"));
        String plan = Sql.explain(tx, uncached(query), emptyArrays(parameters));
        tx.rollback(before);
        List<String> tables = new ArrayList<>(sql.column(tx, "find-scans", plan));
        if (!tables.isEmpty()) {
            tables.removeAll(sql.column(tx, "find-unselective-joins", plan));
        }
        return tables;
    }

    /** Returns what is wrong with a table's triggers. */
    public Optional<String> fault(TriggerScript triggers) throws SQLException {
        return Optional.ofNullable(sql.call(tx, "read-trigger-fault")
                .set("schema", triggers.schema())
                .set("table", triggers.table())
                .set("function", triggers.function())
                .set("marker", InstalledTrigger.marker(sql, tx, triggers))
                .set("trigger_count", triggers.count())
                .query(row -> row.getString(1))
                .getFirst());
    }

    List<CatalogScope.Address> usedObjects(Relation view) throws SQLException {
        return sql.rows(
                tx, "read-used-objects", row -> new CatalogScope.Address(row.getLong(1), row.getLong(2)), view.oid());
    }

    /**
     * Appends a comment that no earlier statement has. Drivers and poolers cache prepared statements by their text, and a
     * cached one keeps the parameter and result types from before a migration.
     */
    static String uncached(String text) {
        return text + " /* " + UUID.randomUUID() + " */";
    }

    private static Object[] emptyArrays(int count) {
        return Collections.nCopies(count, List.of()).toArray();
    }
}
