// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import dev.fanout.Audit;
import dev.fanout.EntityRef;
import dev.fanout.internal.audit.ContentDiff;
import dev.fanout.internal.audit.TypedAuditSource;
import dev.fanout.postgres.QueryShape.Column;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The rows of an {@link AuditQuery} as an audit's expected values. */
final class QuerySource implements TypedAuditSource {

    private final QueryReader reader;

    QuerySource(QueryReader reader) {
        this.reader = reader;
    }

    @Override
    public Audit.Page<Row> rows(@Nullable String position, int limit) {
        if (position == null) {
            reader.call(false, this::requireTenants);
        }
        Audit.Page<QueryReader.Row> page = reader.page(position, limit, true);
        return new Audit.Page<>(expected(reader.shape(), page.items()), page.next());
    }

    @Override
    public List<Row> read(List<EntityRef> entities) {
        return reader.call(
                false, (tx, shape) -> expected(shape, QueryReader.find(tx, shape, keys(shape, entities), true, false)));
    }

    @Override
    public List<EntityRef> recent(Duration age, int limit) {
        if (reader.query().changedAtColumn == null) {
            return List.of();
        }
        return reader.call(false, (tx, shape) -> {
            String changed = Objects.requireNonNull(shape.changedAt()).qualified();
            String sql = "select " + shape.keyTexts() + ", null, null from " + shape.from() + " d where ("
                    + QueryShape.join(shape.key(), Column::qualified) + ") is not null and " + changed
                    + " >= now() - ?::bigint * interval '1 millisecond' order by " + changed + " desc limit " + limit;
            return QueryReader.rows(tx, shape, sql, List.of(age.toMillis())).stream()
                    .map(row -> entity(shape, row))
                    .distinct()
                    .toList();
        });
    }

    @Override
    public List<String> equalTimes(String expected, String actual) {
        QueryShape shape = reader.shape();
        List<Column> times = shape.content().stream()
                .filter(column -> shape.all().type(column).isTemporal())
                .toList();
        if (times.isEmpty()
                || !(ContentDiff.value(expected) instanceof Map<?, ?> row)
                || !(ContentDiff.value(actual) instanceof Map<?, ?> entry)) {
            return List.of();
        }
        return times.stream()
                .filter(column -> shape.all().type(column).isSame(entry.get(column.name()), row.get(column.name())))
                .map(column -> "$." + column.name())
                .toList();
    }

    /** The listing leaves out a row without a tenant, so its entry would seem to be excess. */
    private boolean requireTenants(Connection tx, QueryShape shape) throws SQLException {
        String sql = "select from " + shape.from() + " d where "
                + shape.key().getFirst().qualified() + " is null and (" + QueryShape.join(shape.id(), Column::qualified)
                + ") is not null limit 1";
        if (shape.hasTenant() && !QueryReader.select(tx, sql, List.of()).isEmpty()) {
            throw QueryShape.wrong(
                    reader.query(), "returns a row whose tenant is null; give it a tenant, or exclude it");
        }
        return true;
    }

    private List<List<String>> keys(QueryShape shape, List<EntityRef> entities) {
        return entities.stream().map(entity -> reader.key(shape, entity)).toList();
    }

    private List<Row> expected(QueryShape shape, List<QueryReader.Row> rows) {
        reader.requireUnique(rows);
        return rows.stream()
                .filter(row -> row.content() != null)
                .map(row -> new Row(entity(shape, row), row.content()))
                .toList();
    }

    private EntityRef entity(QueryShape shape, QueryReader.Row row) {
        try {
            return reader.entity(shape, row.key());
        } catch (IllegalArgumentException invalid) {
            throw QueryShape.wrong(reader.query(), "returns a row that is no entity: " + invalid.getMessage());
        }
    }
}
