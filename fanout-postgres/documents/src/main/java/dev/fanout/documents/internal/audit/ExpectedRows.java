// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.audit;

import dev.fanout.Audit;
import dev.fanout.AuditSource;
import dev.fanout.EntityRef;
import dev.fanout.documents.internal.analysis.DocumentQuery;
import dev.fanout.documents.internal.load.DocumentReader;
import dev.fanout.documents.internal.load.DocumentReader.Loaded;
import dev.fanout.documents.internal.sql.Keys;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Turns documents into an audit's rows. A document that cannot be computed has a row without a value. Thread-safe.
 *
 * <p>Lists ids ahead of the pages, because PostgreSQL carries no range across a join: each listing may compute a grouped
 * subquery from its start. The next pass finds a row that is inserted among the listed ids.
 */
final class ExpectedRows {

    private static final int MAX_LISTED = 50_000;
    private static final int MAX_PASSES = 4;
    private static final int GROWTH = 16;

    /** The unread ids of a listing, and that listing's limit. */
    private record Listing(List<String> ids, int limit) {}

    private final String type;
    private final SequencedMap<String, Listing> byPosition = new LinkedHashMap<>();

    ExpectedRows(String type) {
        this.type = type;
    }

    /** A position is a hash of the id's columns and the last id. One of another definition starts the listing again. */
    Audit.Page<AuditSource.Row> page(DocumentReader reader, DocumentQuery source, @Nullable String position, int limit)
            throws Exception {
        String prefix = Keys.hash(source.id().toString(), 4) + ":";
        String after = position != null && position.startsWith(prefix) ? position.substring(prefix.length()) : null;
        Listing listing = after == null ? null : take(prefix + after);
        if (listing == null || listing.ids().size() < limit) {
            int size = listing == null ? limit : Math.max(limit, Math.min(MAX_LISTED, listing.limit() * GROWTH));
            listing = new Listing(reader.ids(after, size), size);
        }
        List<String> ids = listing.ids();
        List<AuditSource.Row> rows = new ArrayList<>();
        reader.read(ids.subList(0, Math.min(limit, ids.size())))
                .forEach((id, loaded) ->
                        entity(id, loaded).ifPresent(entity -> rows.add(new AuditSource.Row(entity, loaded.json()))));
        if (ids.size() < limit) {
            return new Audit.Page<>(rows, null);
        }
        String next = prefix + ids.get(limit - 1);
        keep(next, new Listing(ids.subList(limit, ids.size()), listing.limit()));
        return new Audit.Page<>(rows, next);
    }

    List<AuditSource.Row> read(DocumentReader reader, List<EntityRef> entities) throws Exception {
        List<EntityRef> own =
                entities.stream().filter(entity -> entity.type().equals(type)).toList();
        Map<String, Loaded> documents =
                reader.read(own.stream().map(EntityRef::id).toList());
        List<AuditSource.Row> rows = new ArrayList<>();
        for (EntityRef entity : own) {
            Loaded loaded = documents.get(entity.id());
            if (loaded != null && (loaded.tenant() == null || loaded.tenant().equals(entity.tenant()))) {
                rows.add(new AuditSource.Row(entity, loaded.json()));
            }
        }
        return rows;
    }

    private synchronized @Nullable Listing take(String position) {
        return byPosition.remove(position);
    }

    private synchronized void keep(String position, Listing listing) {
        byPosition.put(position, listing);
        if (byPosition.size() > MAX_PASSES) {
            byPosition.pollFirstEntry();
        }
    }

    /** Returns empty for an id or tenant that no entity can have. Such a document fails, and no store has it. */
    private Optional<EntityRef> entity(String id, Loaded loaded) {
        try {
            String tenant = loaded.tenant();
            return Optional.of(new EntityRef(tenant == null ? EntityRef.DEFAULT_TENANT : tenant, type, id));
        } catch (IllegalArgumentException invalid) {
            return Optional.empty();
        }
    }
}
