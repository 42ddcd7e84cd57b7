// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import dev.fanout.Audit;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.internal.audit.AuditedTable;
import dev.fanout.postgres.QueryReader.Row;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The rows of an {@link AuditQuery} as an audited store. An entry's key is its tenant and id columns, joined by colons. */
final class QueryStore implements AuditedTable {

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
    public List<String> differences(String expected, String actual) {
        return expected.equals(actual) ? List.of() : new ColumnMapping(reader.shape(), expected).differences(actual);
    }

    @Override
    public boolean isEquivalent(Entry entry, String expected) {
        return entry.content() != null && differences(expected, entry.content()).isEmpty();
    }

    @Override
    public boolean repair(Repair repair) {
        return rowRepair(repair).directly();
    }

    @Override
    public boolean repair(Repair repair, @Nullable Redelivery redelivery) throws Exception {
        return repair.content() == null ? repair(repair) : rowRepair(repair).forChild(redelivery, content);
    }

    private RowRepair rowRepair(Repair repair) {
        if (!canRepair()) {
            throw QueryShape.refusal(
                    reader.query(), "a query is read-only; use AuditQuery.table(..), or correct the row yourself");
        }
        QueryShape shape = reader.shape();
        List<String> key = columns(shape, repair.key());
        if (key.size() != shape.key().size()) {
            throw QueryShape.wrong(
                    reader.query(),
                    "cannot hold " + FanoutException.oneLine(repair.key().id())
                            + "; give it the entity type and the id columns of the source");
        }
        return new RowRepair(reader, new QueryRow(shape, key), repair);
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
    static List<Entry> entries(List<Row> rows) {
        Map<String, List<Row>> byKey = new LinkedHashMap<>();
        rows.forEach(row -> byKey.computeIfAbsent(QueryReader.joinParts(row.key()), key -> new ArrayList<>(1))
                .add(row));
        List<Entry> entries = new ArrayList<>();
        byKey.forEach((key, copies) -> entries.add(
                copies.size() == 1
                        ? new Entry(
                                key,
                                copies.getFirst().content(),
                                copies.getFirst().revision())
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
