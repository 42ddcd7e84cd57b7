// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import dev.fanout.Audit;
import dev.fanout.AuditSource;
import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.documents.internal.analysis.DocumentQuery;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Computes documents from the tables for an audit, without comparing or appending them. A document that cannot be computed
 * has a row without a value. Used for one transaction.
 */
public final class DocumentReader {

    /** The tenant is null if it is unknown. */
    private record Loaded(@Nullable String tenant, @Nullable String json) {}

    private static final Loaded FAILED = new Loaded(null, null);

    private final Definition definition;
    private final DocumentQuery source;
    private final Supplier<Codec> codec;
    private final Connection tx;

    public DocumentReader(Definition definition, DocumentQuery source, Supplier<Codec> codec, Connection tx) {
        this.definition = definition;
        this.source = source;
        this.codec = codec;
        this.tx = tx;
    }

    /** A position is a hash of the id's columns and the last id. One of another definition starts the listing again. */
    public Audit.Page<AuditSource.Row> page(@Nullable String position, int limit) throws Exception {
        String prefix = Keys.hash(source.id().toString(), 4) + ":";
        List<String> ids = ids(
                position != null && position.startsWith(prefix) ? position.substring(prefix.length()) : null, limit);
        List<AuditSource.Row> rows = new ArrayList<>();
        load(ids)
                .forEach((id, loaded) ->
                        entity(id, loaded).ifPresent(entity -> rows.add(new AuditSource.Row(entity, loaded.json()))));
        return new Audit.Page<>(rows, ids.size() < limit ? null : prefix + ids.get(limit - 1));
    }

    public List<AuditSource.Row> read(List<EntityRef> entities) throws Exception {
        List<EntityRef> own = entities.stream()
                .filter(entity -> entity.type().equals(definition.name))
                .toList();
        Map<String, Loaded> documents =
                load(own.stream().map(EntityRef::id).distinct().toList());
        List<AuditSource.Row> rows = new ArrayList<>();
        for (EntityRef entity : own) {
            Loaded loaded = documents.get(entity.id());
            if (loaded != null && (loaded.tenant() == null || loaded.tenant().equals(entity.tenant()))) {
                rows.add(new AuditSource.Row(entity, loaded.json()));
            }
        }
        return rows;
    }

    /** Returns empty for an id or tenant that no entity can have. Such a document fails, and no store has it. */
    private Optional<EntityRef> entity(String id, Loaded loaded) {
        try {
            String tenant = loaded.tenant();
            return Optional.of(new EntityRef(tenant == null ? EntityRef.DEFAULT_TENANT : tenant, definition.name, id));
        } catch (IllegalArgumentException invalid) {
            return Optional.empty();
        }
    }

    /** Selects no document, so that a row whose document fails does not end the listing. */
    private List<String> ids(@Nullable String after, int limit) throws SQLException {
        List<String> qualified = source.id().stream()
                .map(column -> "d." + Sql.quote(column.name()))
                .toList();
        String columns = String.join(", ", qualified);
        String condition = "(" + columns + ") is not null";
        Object[] arguments = {};
        if (after != null) {
            condition += " and (" + columns + ") > ("
                    + source.id().stream()
                            .map(column -> "?::text::" + column.type())
                            .collect(Collectors.joining(", ")) + ")";
            arguments = Keys.columns(List.of(after), qualified.size()).stream()
                    .map(values -> values.get(0))
                    .toArray();
        }
        return Sql.texts(
                tx,
                "select " + Keys.expression(qualified) + " from (select " + columns + " from " + source.from()
                        + " d where " + condition + " order by " + columns + " limit " + limit + ") d order by "
                        + columns,
                arguments);
    }

    /** Returns the documents that exist or fail. */
    private Map<String, Loaded> load(List<String> ids) throws Exception {
        List<String> all = ids.stream().distinct().toList();
        Map<String, Loaded> documents = new LinkedHashMap<>();
        for (int from = 0; from < all.size(); from += definition.pageSize) {
            loadOrSplit(all.subList(from, Math.min(all.size(), from + definition.pageSize)), documents);
        }
        return documents;
    }

    private void loadOrSplit(List<String> ids, Map<String, Loaded> documents) throws Exception {
        Savepoint before = tx.setSavepoint();
        try {
            documents.putAll(loadPage(ids));
        } catch (Exception failure) {
            if (Failures.isGeneral(failure)) {
                throw failure;
            }
            tx.rollback(before);
            if (ids.size() > 1) {
                loadOrSplit(ids.subList(0, ids.size() / 2), documents);
                loadOrSplit(ids.subList(ids.size() / 2, ids.size()), documents);
            } else if (isPossible(ids, before)) {
                documents.put(ids.get(0), FAILED);
            }
        }
    }

    /** Returns whether an id is a value of the id's type. A store's foreign key need not be. */
    private boolean isPossible(List<String> id, Savepoint before) throws SQLException {
        try {
            Sql.run(tx, source.normalize(), Keys.columns(id, source.id().size()).toArray());
            return true;
        } catch (SQLException e) {
            if (Failures.isGeneral(e)) {
                throw e;
            }
            tx.rollback(before);
            return false;
        }
    }

    private Map<String, Loaded> loadPage(List<String> ids) throws Exception {
        Map<String, Loaded> rows = new LinkedHashMap<>();
        Sql.query(
                        tx,
                        source.load(ids.size()),
                        row -> {
                            String tenant = source.hasTenant() ? row.getString(2) : EntityRef.DEFAULT_TENANT;
                            boolean fails = tenant == null || row.getInt(3) > DocumentQuery.MAX_BYTES;
                            return Map.entry(row.getString(1), fails ? FAILED : new Loaded(tenant, row.getString(4)));
                        },
                        source.loadArguments(ids))
                .forEach(row -> rows.merge(row.getKey(), row.getValue(), (first, second) -> FAILED));
        Definition.Loader loader = definition.loader;
        if (loader != null && !rows.isEmpty()) {
            Map<String, ?> built = loader.load(List.copyOf(rows.keySet()), tx);
            rows.replaceAll((id, row) -> row.equals(FAILED) ? row : new Loaded(row.tenant(), json(built.get(id))));
        }
        rows.values().removeIf(row -> row.json() == null && !row.equals(FAILED));
        return rows;
    }

    private @Nullable String json(@Nullable Object document) {
        if (document == null) {
            return null;
        }
        return document instanceof String text ? text : codec.get().encode(document);
    }
}
