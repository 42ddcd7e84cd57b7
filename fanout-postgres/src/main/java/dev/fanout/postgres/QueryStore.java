// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import static dev.fanout.postgres.QueryShape.join;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.postgres.QueryReader.Row;
import dev.fanout.postgres.QueryShape.Column;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The rows of an {@link AuditQuery} as an audited store. An entry's key is its tenant and id columns, joined by colons. */
final class QueryStore implements AuditedStore {

    private final QueryReader reader;
    private final Function<Event, @Nullable String> content;

    QueryStore(QueryReader reader, Function<Event, @Nullable String> content) {
        this.reader = reader;
        this.content = content;
    }

    /** Refuses an entity of a tenant that the rows cannot have: its row would be listed in the default tenant, as excess. */
    @Override
    public String key(EntityRef entity) {
        QueryShape shape = reader.shape();
        List<String> key = reader.key(shape, entity);
        if (key.isEmpty()
                && !shape.hasTenant()
                && entity.type().equals(reader.query().entityType)
                && !entity.tenant().equals(EntityRef.DEFAULT_TENANT)) {
            throw QueryShape.wrong(
                    reader.query(),
                    "has no column tenant, but there is an entity of the tenant "
                            + FanoutException.oneLine(entity.tenant()) + "; add that column, or call tenantColumn(..)");
        }
        return key.size() == shape.key().size() ? QueryReader.joinParts(key) : entity.toString();
    }

    @Override
    public @Nullable String content(Event event) {
        return event.entity().type().equals(reader.query().entityType) ? content.apply(event) : null;
    }

    @Override
    public List<Entry> read(List<Key> keys) {
        return reader.call(
                false,
                (tx, shape) -> entries(QueryReader.find(
                        tx, shape, keys.stream().map(key -> columns(shape, key)).toList(), true, false)));
    }

    @Override
    public Audit.Page<Key> keys(@Nullable String position, int limit) {
        Audit.Page<Row> page = reader.page(position, limit, false);
        QueryShape shape = reader.shape();
        return new Audit.Page<>(
                page.items().stream().map(row -> key(shape, row)).toList(), page.next());
    }

    @Override
    public boolean canRepair() {
        return reader.query().isTable;
    }

    @Override
    public boolean repair(Repair repair) {
        return reader.call(true, (tx, shape) -> {
            List<String> key = columns(shape, repair.key());
            if (key.size() != shape.key().size()) {
                throw QueryShape.wrong(
                        reader.query(),
                        "cannot hold " + FanoutException.oneLine(repair.key().id())
                                + "; give it the entity type and the id columns of the source");
            }
            List<Row> rows = QueryReader.find(tx, shape, List.of(key), true, true);
            Entry now = rows.isEmpty()
                    ? new Entry(repair.key().id(), null)
                    : entries(rows).get(0);
            if (!Objects.equals(now.content(), repair.found().content())
                    || !Objects.equals(now.revision(), repair.found().revision())) {
                return false;
            }
            String expected = repair.content();
            if (rows.size() > 1 || (expected == null && !rows.isEmpty())) {
                List<Object> arguments = new ArrayList<>();
                if (run(tx, "delete from " + shape.from() + " d where " + matches(shape, key, arguments), arguments)
                        == 0) {
                    return false;
                }
            }
            if (expected == null) {
                return true;
            }
            return rows.size() == 1
                    ? update(tx, shape, key, expected, repair.gateVersion())
                    : insert(tx, shape, key, expected, repair.gateVersion());
        });
    }

    private static boolean update(Connection tx, QueryShape shape, List<String> key, String content, long version)
            throws SQLException {
        List<Object> arguments = new ArrayList<>();
        Map<Column, String> values = values(shape, content, version, arguments);
        shape.key().forEach(values::remove);
        String sql = "update " + shape.from() + " d set "
                + join(List.copyOf(values.keySet()), column -> column.quoted() + " = " + values.get(column)) + " from "
                + record(shape, content, arguments) + " where " + matches(shape, key, arguments);
        return run(tx, sql, arguments) > 0;
    }

    /** Yields to a row that a delivery inserts at the same time, provided that the key has a unique index. */
    private static boolean insert(Connection tx, QueryShape shape, List<String> key, String content, long version)
            throws SQLException {
        List<Object> arguments = new ArrayList<>();
        Map<Column, String> values = values(shape, content, version, arguments);
        shape.key().forEach(values::remove);
        shape.key().forEach(column -> values.put(column, column.parameter()));
        arguments.addAll(key);
        String sql = "insert into " + shape.from() + " (" + join(List.copyOf(values.keySet()), Column::quoted)
                + ") overriding system value select " + String.join(", ", values.values()) + " from "
                + record(shape, content, arguments) + " on conflict do nothing";
        return run(tx, sql, arguments) > 0;
    }

    /** Returns the expression of each column to write, and adds their arguments. */
    private static Map<Column, String> values(QueryShape shape, String content, long version, List<Object> arguments) {
        Map<Column, String> values = new LinkedHashMap<>();
        for (Column column : shape.content()) {
            values.put(column, shape.hasDocument() ? column.parameter() : "r." + column.quoted());
        }
        if (shape.hasDocument()) {
            arguments.add(content);
        }
        Column gate = shape.version();
        if (gate != null && values.putIfAbsent(gate, gate.parameter()) == null) {
            arguments.add(version);
        }
        return values;
    }

    /** Returns a FROM item with one row {@code r}, which has the content's fields as columns. */
    private static String record(QueryShape shape, String content, List<Object> arguments) {
        if (shape.hasDocument()) {
            return "(select) r";
        }
        arguments.add(content);
        return "jsonb_to_record(?::jsonb) r (" + join(shape.content(), column -> column.quoted() + " " + column.type())
                + ")";
    }

    /** Compares the text too, because different texts can be equal values, such as 1.0 and 1.00. */
    private static String matches(QueryShape shape, List<String> key, List<Object> arguments) {
        arguments.addAll(key);
        arguments.addAll(key);
        return "(" + join(shape.key(), Column::qualified) + ", " + shape.keyTexts() + ") = ("
                + join(shape.key(), Column::parameter) + ", " + join(shape.key(), column -> "?::text") + ")";
    }

    private static int run(Connection tx, String sql, List<Object> arguments) throws SQLException {
        try (PreparedStatement statement = QueryReader.prepare(tx, sql, arguments)) {
            return statement.executeUpdate();
        }
    }

    private List<String> columns(QueryShape shape, Key key) {
        EntityRef entity = key.entity();
        if (entity != null) {
            return reader.key(shape, entity);
        }
        return shape.key().size() == 1 ? List.of(key.id()) : QueryReader.split(key.id());
    }

    private Key key(QueryShape shape, Row row) {
        String id = QueryReader.joinParts(row.key());
        try {
            return new Key(id, reader.entity(shape, row.key()));
        } catch (IllegalArgumentException noEntity) {
            return new Key(id, null);
        }
    }

    /** Several rows with one key become one entry that equals no expected value. */
    private static List<Entry> entries(List<Row> rows) {
        Map<String, List<Row>> byKey = new LinkedHashMap<>();
        rows.forEach(row -> byKey.computeIfAbsent(QueryReader.joinParts(row.key()), key -> new ArrayList<>(1))
                .add(row));
        List<Entry> entries = new ArrayList<>();
        byKey.forEach((key, copies) -> entries.add(
                copies.size() == 1
                        ? new Entry(key, copies.get(0).content(), copies.get(0).revision())
                        : new Entry(
                                key,
                                copies.size() + " rows with this key",
                                copies.stream()
                                        .map(row -> String.valueOf(row.revision()))
                                        .sorted()
                                        .collect(Collectors.joining(",")))));
        return entries;
    }
}
