// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.DocumentQuery;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Loads documents, compares them with their last content, and appends those that differ. Changes, backfills and
 * refreshes all end here. The caller holds the {@linkplain OpenDefinition#lock definition's lock}.
 *
 * <p>If a page fails, it is rolled back and split until the failing documents are found. Those are recorded, and keep
 * their previous content.
 */
public final class DocumentPublisher {

    private static final int FETCH_SIZE = 100;

    /**
     * Loaded documents are appended whenever they reach this size, which bounds the memory of a page. The store has a
     * faster statement for batches below a million characters.
     */
    private static final int FLUSH_CHARACTERS = 700_000;

    /** A document, or with a null text one that the query does not return. */
    private record Loaded(String tenant, @Nullable String json) {}

    private record Stored(
            String id, @Nullable String tenant, @Nullable String digest, boolean failing) {}

    private static final Loaded ABSENT = new Loaded(EntityRef.DEFAULT_TENANT, null);

    private final OpenDefinition context;
    private final Sql sql;
    private final DocumentQuery source;
    private final Connection tx;
    private final boolean force;
    private final boolean mayDelete;
    private final List<String> deferred = new ArrayList<>();

    /**
     * Creates a publisher for one transaction.
     *
     * @param force whether to append unchanged documents too
     * @param mayDelete whether to append tombstones, or only to collect their ids in {@link #deferred()}
     */
    public DocumentPublisher(
            OpenDefinition context, AnalyzedDefinition plan, Connection tx, boolean force, boolean mayDelete) {
        this.context = context;
        this.sql = context.sql();
        this.source = plan.source();
        this.tx = tx;
        this.force = force;
        this.mayDelete = mayDelete;
    }

    public List<String> deferred() {
        return deferred;
    }

    public void publish(Collection<String> ids) throws Exception {
        List<String> all = List.copyOf(ids);
        int size = context.definition().pageSize;
        for (int from = 0; from < all.size(); from += size) {
            publishOrSplit(all.subList(from, Math.min(all.size(), from + size)));
        }
    }

    private void publishOrSplit(List<String> ids) throws Exception {
        Savepoint before = tx.setSavepoint();
        int deferredBefore = deferred.size();
        try {
            publishPage(ids);
        } catch (Exception failure) {
            if (Failures.isGeneral(failure)) {
                throw failure;
            }
            tx.rollback(before);
            deferred.subList(deferredBefore, deferred.size()).clear();
            if (ids.size() > 1) {
                publishOrSplit(ids.subList(0, ids.size() / 2));
                publishOrSplit(ids.subList(ids.size() / 2, ids.size()));
            } else if (isPossible(ids)) {
                Sql.run(tx, sql.get("record-failure"), context.name(), Failures.describe(failure), ids.get(0));
            } else {
                compareAndAppend(Map.of(ids.get(0), ABSENT));
            }
        }
    }

    /** Returns whether an id is a value of the id's type. If not, no row can have it. */
    private boolean isPossible(List<String> id) throws SQLException {
        Savepoint before = tx.setSavepoint();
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

    private void publishPage(List<String> ids) throws Exception {
        Set<String> seen = new HashSet<>();
        Map<String, Loaded> loaded = new LinkedHashMap<>();
        long characters = 0;
        try (PreparedStatement load = tx.prepareStatement(source.load(ids.size()))) {
            Sql.bind(load, source.loadArguments(ids));
            load.setFetchSize(FETCH_SIZE);
            try (ResultSet row = load.executeQuery()) {
                while (row.next()) {
                    String id = row.getString(1);
                    if (!seen.add(id)) {
                        throw new FanoutException("the query returns several rows with this id; aggregate them");
                    }
                    loaded.put(id, read(row));
                    characters += row.getInt(3);
                    if (characters > FLUSH_CHARACTERS) {
                        compareAndAppend(loaded);
                        loaded.clear();
                        characters = 0;
                    }
                }
            }
        }
        Definition.Loader loader = context.definition().loader;
        if (loader != null && !loaded.isEmpty()) {
            Map<String, ?> built = loader.load(List.copyOf(loaded.keySet()), tx);
            loaded.replaceAll((id, row) -> new Loaded(row.tenant(), json(built.get(id))));
        }
        ids.stream().filter(id -> !seen.contains(id)).forEach(id -> loaded.put(id, ABSENT));
        compareAndAppend(loaded);
    }

    private Loaded read(ResultSet row) throws SQLException {
        String tenant = source.hasTenant() ? row.getString(2) : EntityRef.DEFAULT_TENANT;
        if (tenant == null) {
            throw new FanoutException("the tenant is null; give the row a tenant, or exclude it from the query");
        }
        if (row.getInt(3) > DocumentQuery.MAX_BYTES) {
            throw new FanoutException("the document has " + row.getInt(3) + " bytes; select less");
        }
        return new Loaded(tenant, row.getString(4));
    }

    private @Nullable String json(@Nullable Object document) {
        if (document == null) {
            return null;
        }
        return document instanceof String text ? text : context.fanout().codec().encode(document);
    }

    private void compareAndAppend(Map<String, Loaded> documents) throws SQLException {
        if (documents.isEmpty()) {
            return;
        }
        String name = context.name();
        List<Append> appends = new ArrayList<>();
        Map<String, String> placed = new LinkedHashMap<>();
        List<String> removed = new ArrayList<>();
        List<String> recovered = new ArrayList<>();
        long created = 0;
        for (Stored stored :
                Sql.query(tx, sql.get("read-states"), DocumentPublisher::stored, name, documents.keySet())) {
            String id = stored.id();
            Loaded loaded = documents.getOrDefault(id, ABSENT);
            String json = loaded.json();
            String previous = stored.tenant();
            boolean moved = !loaded.tenant().equals(previous);
            if (stored.failing()) {
                recovered.add(id);
            }
            if (json == null && previous != null && !mayDelete) {
                deferred.add(id);
                continue;
            }
            // An erased document has no digest, and already has its tombstone.
            if (previous != null && stored.digest() != null && (json == null || moved)) {
                appends.add(Append.to(new EntityRef(previous, name, id)).deleted());
            }
            if (json != null) {
                String digest = Keys.hash(json, 16);
                if (force || moved || !digest.equals(stored.digest())) {
                    appends.add(Append.to(new EntityRef(loaded.tenant(), name, id))
                            .stateJson('"' + digest + '"')
                            .eventJson(name + ".saved", json));
                }
                if (moved) {
                    placed.put(id, loaded.tenant());
                    created += previous == null ? 1 : 0;
                }
            } else if (previous != null) {
                removed.add(id);
            }
        }
        if (!appends.isEmpty()) {
            context.fanout().append(tx, appends);
        }
        if (!placed.isEmpty() || !removed.isEmpty()) {
            long growth = created - removed.size();
            Sql.run(tx, sql.get("record-ids"), name, placed.keySet(), placed.values(), name, removed, growth, name);
        }
        if (!recovered.isEmpty()) {
            Sql.run(tx, sql.get("clear-failures"), name, recovered);
        }
    }

    private static Stored stored(ResultSet row) throws SQLException {
        return new Stored(row.getString(1), row.getString(2), row.getString(3), row.getBoolean(4));
    }
}
