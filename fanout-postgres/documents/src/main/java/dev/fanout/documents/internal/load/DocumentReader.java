// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import dev.fanout.Codec;
import dev.fanout.FanoutException;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.DocumentQuery;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Computes documents in the JVM, without comparing or appending them. Used for one transaction. */
public final class DocumentReader {

    /** A document. Both parts are null if it cannot be computed. */
    public record Loaded(@Nullable String tenant, @Nullable String json) {}

    private final Definition definition;
    private final LoadHistory history;
    final LoadStatements statements;
    final PageSplitter splitter;
    private final Supplier<Codec> codec;
    private final Sql sql;
    private final Connection tx;

    public DocumentReader(OpenDefinition context, AnalyzedDefinition plan, LoadHistory history, Connection tx) {
        this(context.definition(), plan.source(), history, context.fanout()::codec, context.sql(), tx);
    }

    public DocumentReader(
            Definition definition,
            DocumentQuery source,
            LoadHistory history,
            Supplier<Codec> codec,
            Sql sql,
            Connection tx) {
        this.definition = definition;
        this.history = history;
        this.statements = new LoadStatements(source, history.shapes(), sql, tx);
        this.splitter = new PageSplitter(definition, statements, history, sql, tx);
        this.codec = codec;
        this.sql = sql;
        this.tx = tx;
    }

    /** Lists ids in the order of their columns. */
    public List<String> ids(@Nullable String after, int limit) throws SQLException {
        LoadStatements.Bound list = statements.list(after, limit);
        return Sql.texts(tx, list.text(), list.arguments().toArray());
    }

    /** Returns the documents that exist or fail. */
    public Map<String, Loaded> read(List<String> ids) throws Exception {
        Collector collector = new Collector();
        for (List<String> left = ids; !left.isEmpty(); ) {
            left = splitter.run(left, collector);
            Optional<String> suspect = history.takeProbeRequest();
            if (suspect.isPresent()) {
                splitter.probe(suspect.get(), collector);
                // Loading the document again could exceed the caller's timeout.
                left = left.stream()
                        .filter(id -> !collector.documents.containsKey(id))
                        .toList();
            }
        }
        return collector.documents;
    }

    /** Records in the history whether a slow document loads at all. Call it without the definition's lock. */
    public void probe(String id) throws Exception {
        splitter.probe(id, new Collector());
    }

    /** Returns the documents that exist, or throws if any fails. */
    Map<String, Loaded> readBatch(List<String> ids) throws Exception {
        LoadStatements.Bound load = statements.load(ids);
        Map<String, Loaded> rows = new LinkedHashMap<>();
        String query = sql.fill("read-documents", Map.of("load", load.text()));
        for (Map.Entry<String, Loaded> row :
                Sql.query(tx, query, DocumentReader::row, load.arguments().toArray())) {
            if (rows.put(row.getKey(), row.getValue()) != null) {
                throw new FanoutException("the query returns several rows with this id; aggregate them");
            }
        }
        Definition.Loader loader = definition.loader;
        if (loader != null && !rows.isEmpty()) {
            Map<String, ?> built = loader.load(List.copyOf(rows.keySet()), tx);
            rows.replaceAll((id, row) -> new Loaded(row.tenant(), json(built.get(id))));
        }
        rows.values().removeIf(row -> row.json() == null);
        return rows;
    }

    private static Map.Entry<String, Loaded> row(ResultSet row) throws SQLException {
        Loaded loaded = new Loaded(row.getString(2), row.getString(4));
        if (loaded.tenant() == null) {
            throw new FanoutException("the tenant is null; give the row a tenant, or exclude it from the query");
        }
        if (loaded.json() == null && row.getInt(3) > 0) {
            throw new FanoutException("the document has " + row.getInt(3) + " bytes; select less");
        }
        return Map.entry(row.getString(1), loaded);
    }

    private @Nullable String json(@Nullable Object document) {
        if (document == null) {
            return null;
        }
        return document instanceof String text ? text : codec.get().encode(document);
    }

    private final class Collector implements PageSplitter.Work {

        private final Map<String, Loaded> documents = new LinkedHashMap<>();

        @Override
        public void load(List<String> ids) throws Exception {
            Map<String, Loaded> batch = readBatch(ids);
            sql.execute(tx, "end-load");
            documents.putAll(batch);
        }

        @Override
        public void failed(String id, String cause) {
            documents.put(id, new Loaded(null, null));
        }

        @Override
        public void impossible(String id) throws SQLException {
            sql.execute(tx, "end-load");
        }
    }
}
