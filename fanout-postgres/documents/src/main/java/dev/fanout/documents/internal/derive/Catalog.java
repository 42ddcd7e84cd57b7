// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.jdbc.internal.MultiResults;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Reads and caches the catalog entries that a parsed query refers to. */
final class Catalog {

    record Server(int version, ByteOrder byteOrder) {}

    record Collation(String name, boolean deterministic) {}

    record Operator(String name, String schema, long function, boolean equality, boolean comparison, boolean arrays) {

        boolean builtIn() {
            return schema.equals("pg_catalog");
        }

        String sql() {
            return builtIn() && name.matches("[<>]?=?") ? name : "operator(" + schema + "." + name + ")";
        }
    }

    /** Carries a database error through code that cannot declare it. */
    static final class ReadException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        final SQLException failure;

        ReadException(SQLException failure) {
            super(failure);
            this.failure = failure;
        }
    }

    private final Sql sql;
    private final Connection tx;
    private final Server server;
    private final Map<Long, QueryTree> trees = new HashMap<>();
    private final Map<Long, Table> tables = new HashMap<>();
    private final Map<Long, SqlType> types = new HashMap<>();
    private final Map<Long, Operator> operators = new HashMap<>();
    private final Map<Long, String> functions = new HashMap<>();
    private final Map<Long, Collation> collations = new HashMap<>();
    private final Map<ByteBuffer, String> literals = new HashMap<>();

    Catalog(Sql sql, Connection tx) throws SQLException {
        this.sql = sql;
        this.tx = tx;
        this.server = sql.row(
                tx,
                "derive/read-server",
                row -> new Server(row.getInt(1), row.getBoolean(2) ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN));
    }

    Server server() {
        return server;
    }

    QueryTree tree(long view) {
        return cached(trees, view, "read-tree", row -> {
            QueryTree tree = QueryTree.parse(row.getString(1));
            TreeFormat.requireKnown(tree);
            return tree;
        });
    }

    Table table(long oid) {
        return cached(
                tables,
                oid,
                "derive/read-relation",
                row -> new Table(
                        oid,
                        row.getString(1),
                        row.getString(2),
                        row.getString(3),
                        columns(oid),
                        indexes(oid),
                        List.of((Long[]) row.getArray(4).getArray())));
    }

    private Map<Integer, Table.Attribute> columns(long table) {
        MultiResults.Reader<Table.Attribute> mapper = row -> new Table.Attribute(
                row.getInt(1),
                row.getString(2),
                row.getString(3),
                row.getLong(4),
                row.getLong(5),
                row.getBoolean(6),
                row.getBoolean(7));
        return read("derive/read-columns", table, mapper).stream()
                .collect(Collectors.toMap(Table.Attribute::number, column -> column));
    }

    private List<Table.Index> indexes(long table) {
        return read(
                "derive/read-indexes",
                table,
                row -> new Table.Index(
                        row.getBoolean(1),
                        row.getBoolean(2),
                        row.getString(3),
                        List.of((Integer[]) row.getArray(4).getArray()),
                        Sql.strings(row, "keys")));
    }

    /** Returns a table and all tables that inherit from it. */
    List<Table> withDescendants(Table table) {
        List<Table> all = new ArrayList<>(List.of(table));
        table.children().forEach(child -> all.addAll(withDescendants(table(child))));
        return all;
    }

    SqlType type(long oid) {
        return cached(
                types,
                oid,
                "derive/read-type",
                row -> new SqlType(
                        row.getLong(1), row.getString(2), row.getString(3), row.getBoolean(4), row.getLong(5)));
    }

    Operator operator(long oid) {
        return cached(
                operators,
                oid,
                "derive/read-operator",
                row -> new Operator(
                        row.getString(1),
                        row.getString(2),
                        row.getLong(3),
                        row.getBoolean(4),
                        row.getBoolean(5),
                        row.getBoolean(6)));
    }

    /** Returns a function's name, which has a schema unless the function is built in. */
    String function(long oid) {
        return cached(functions, oid, "derive/read-function", row -> row.getString(1));
    }

    Collation collation(long oid) {
        return cached(
                collations, oid, "derive/read-collation", row -> new Collation(row.getString(1), row.getBoolean(2)));
    }

    boolean isDeterministic(long collation) {
        return Term.isDefault(collation) || collation(collation).deterministic();
    }

    String literal(byte[] text) {
        return literals.computeIfAbsent(
                ByteBuffer.wrap(text),
                _ -> read("derive/quote-text", text, row -> row.getString(1)).getFirst());
    }

    private <R> R cached(Map<Long, R> cache, long oid, String statement, MultiResults.Reader<R> mapper) {
        return cache.computeIfAbsent(oid, _ -> read(statement, oid, mapper).getFirst());
    }

    private <R> List<R> read(String statement, Object parameter, MultiResults.Reader<R> mapper) {
        try {
            return sql.rows(tx, statement, mapper, parameter);
        } catch (SQLException e) {
            throw new ReadException(e);
        }
    }
}
