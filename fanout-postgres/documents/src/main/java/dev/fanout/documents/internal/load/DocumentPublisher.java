// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import dev.fanout.FanoutException;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.load.DocumentReader.Loaded;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.internal.bridge.DirectAppends;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedSql;
import dev.fanout.jdbc.internal.NamedStatement;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Loads documents, compares them with their last content, and appends those that differ. Changes, backfills and
 * refreshes all end here. The caller holds the {@linkplain OpenDefinition#lock definition's lock}.
 *
 * <p>One statement does this for a batch, so the JSON of a query usually stays in the server. A document that fails is
 * recorded, and keeps its previous content.
 */
public final class DocumentPublisher {

    /** Bounds the documents that the driver holds at a time. */
    private static final int FETCH_BYTES = 32 << 20;

    private final OpenDefinition context;
    private final DirectAppends<Connection> engine;
    private final Sql sql;
    private final Connection tx;
    private final DocumentReader reader;
    private final LoadHistory history;
    private final boolean force;
    private final boolean mayDelete;
    private final Set<String> appended = new LinkedHashSet<>();
    private final List<String> deferred = new ArrayList<>();
    private final List<String> unfinished = new ArrayList<>();

    /**
     * Creates a publisher for one transaction.
     *
     * @param force whether to append unchanged documents too
     * @param mayDelete whether to append tombstones, or only to collect their ids in {@link #deferred()}
     */
    public DocumentPublisher(
            OpenDefinition context,
            AnalyzedDefinition plan,
            Connection tx,
            LoadHistory history,
            boolean force,
            boolean mayDelete) {
        this.context = context;
        this.engine = context.engine();
        this.sql = context.sql();
        this.tx = tx;
        this.reader = new DocumentReader(context, plan, history, tx);
        this.history = history;
        this.force = force;
        this.mayDelete = mayDelete;
    }

    public List<String> deferred() {
        return deferred;
    }

    /** Returns the ids that a slow load has left over. The caller must store them for the refresher. */
    public List<String> unfinished() {
        return unfinished;
    }

    /** Returns the ids that got an event or a tombstone. */
    public List<String> publish(Collection<String> ids) throws Exception {
        appended.clear();
        unfinished.addAll(reader.splitter.run(ids, new PageSplitter.Work() {
            @Override
            public void load(List<String> requested) throws Exception {
                List<String> batch = reader.statements.withLocalSpellings(requested);
                if (context.definition().loader == null) {
                    publishQuery(batch);
                } else {
                    publishLoaded(batch, reader.readBatch(batch));
                }
                context.access().loadSucceeded();
            }

            @Override
            public void failed(String id, String cause) throws SQLException {
                sql.execute(tx, "record-failure", context.name(), cause, id);
            }

            @Override
            public void impossible(String id) throws SQLException {
                publishLoaded(List.of(id), Map.of());
            }
        }));
        if (!appended.isEmpty()) {
            engine.expectCommit();
            if (mayDelete) {
                context.access().markDeleting(tx);
            }
        }
        return List.copyOf(appended);
    }

    private void publishQuery(List<String> ids) throws SQLException {
        LoadStatements.Bound load = reader.statements.load(ids);
        int limit = engine.settings().payloadBytes();
        NamedSql publish = sql.named("publish-documents")
                .fill("load", load.text(), load.arguments().size());
        try (NamedStatement call = prepare(publish)) {
            call.set("direct_bytes", DocumentAppender.directBytes(context))
                    .set("byte_limit", limit)
                    .setEach("load", load.arguments());
            execute(call, ids, Math.max(2, FETCH_BYTES / limit), row -> {
                if (row.getInt("size") > limit) {
                    throw new FanoutException("the document has " + row.getInt("size") + " bytes, over the limit of "
                            + limit + " (Settings.payloadBytes); select less");
                }
                return row.getString("document");
            });
        }
    }

    private void publishLoaded(List<String> ids, Map<String, Loaded> documents) throws SQLException {
        List<String> digests = documents.values().stream()
                .map(loaded -> Keys.hash(json(loaded), 16))
                .toList();
        try (NamedStatement call = prepare(sql.named("publish-digests"))) {
            call.set("loaded_ids", documents.keySet())
                    .set(
                            "tenants",
                            documents.values().stream().map(Loaded::tenant).toList())
                    .set("digests", digests);
            execute(call, ids, 0, row -> json(documents.get(row.getString("id"))));
        }
    }

    private static String json(@Nullable Loaded loaded) {
        return Objects.requireNonNull(Objects.requireNonNull(loaded).json());
    }

    private NamedStatement prepare(NamedSql publish) throws SQLException {
        return NamedSql.chain(List.of(publish, sql.named("end-load"))).prepare(tx);
    }

    /** Runs a statement that calls {@code document_publish}, and appends the events that it leaves to the engine. */
    private void execute(NamedStatement call, List<String> ids, int fetchSize, MultiResults.Reader<String> json)
            throws SQLException {
        call.set("definition", context.name())
                .set("ids", ids)
                .set("may_delete", mayDelete)
                .set("force", force)
                .set(
                        "streams",
                        engine.streams(tx, context.name(), context.name() + ".saved")
                                .orElse(null))
                .set("wake_mode", engine.settings().wakeMode().name());
        call.setFetchSize(fetchSize);
        DocumentAppender appender = new DocumentAppender(context, tx);
        List<String> written = new ArrayList<>();
        List<String> kept = new ArrayList<>();
        try (ResultSet row = call.results().rows()) {
            while (row.next()) {
                history.publishedBytes().addAndGet(row.getInt("size"));
                String action = row.getString("action");
                String id = row.getString("id");
                if (id == null) {
                    (action.equals("deferred") ? kept : written).addAll(Sql.strings(row, "ids"));
                    continue;
                }
                if (action.equals("save")) {
                    appender.save(row.getString("tenant"), id, row.getString("digest"), json.of(row));
                } else {
                    appender.delete(row.getString("tenant"), id);
                }
                written.add(id);
            }
        }
        appender.flush();
        appended.addAll(written);
        deferred.addAll(kept);
    }
}
