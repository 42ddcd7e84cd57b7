// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.jdbc.internal.MultiResults;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Compares documents with their stored digests. Takes no lock and writes nothing. Used for one transaction. */
public final class DocumentComparer {

    /** Stands for the digest of a document that cannot be loaded. Publishing it records the cause. */
    private static final String FAILED = "failed";

    /**
     * Ids of the query that have no document.
     *
     * @param last the id after which the search continues, or null at the end
     */
    public record Missing(List<String> ids, @Nullable String last) {}

    private final Definition definition;
    private final Sql sql;
    private final Connection tx;
    private final LoadHistory history;
    private final LoadStatements statements;
    private final DocumentReader reader;

    public DocumentComparer(OpenDefinition context, AnalyzedDefinition plan, LoadHistory history, Connection tx) {
        this.definition = context.definition().copy();
        if (definition.loader == null) {
            // Only the differences leave the server, so one statement can compare many pages.
            definition.pageSize = Integer.MAX_VALUE;
        }
        this.sql = context.sql();
        this.tx = tx;
        this.history = history;
        this.statements = new LoadStatements(plan.source(), history.shapes(), sql, tx);
        this.reader = new DocumentReader(context, plan, history, tx);
    }

    /** Finds up to {@code limit} missing documents among the next {@code range} ids of the query. */
    public Missing findMissing(@Nullable String after, int range, int limit) throws SQLException {
        LoadStatements.Bound list = statements.list(after, range);
        List<Object> arguments = new ArrayList<>(list.arguments());
        arguments.addAll(List.of(definition.name, limit));
        MultiResults.Reader<Missing> mapper = row -> {
            List<String> ids = Sql.strings(row, "missing");
            String last = row.getInt(1) == range ? row.getString(2) : null;
            return new Missing(ids, ids.size() == limit ? ids.get(limit - 1) : last);
        };
        return Sql.query(tx, sql.fill("sweep/list-missing", Map.of("ids", list.text())), mapper, arguments.toArray())
                .getFirst();
    }

    /** Adds the differences to {@code found}, and returns the ids that a slow load has left for another transaction. */
    public List<String> compare(List<String> ids, Map<String, Difference> found) throws Exception {
        Optional<String> slow = history.takeProbeRequest();
        if (slow.isPresent()) {
            reader.probe(slow.get());
            return ids;
        }
        return new PageSplitter(definition, statements, history, sql, tx).run(ids, new PageSplitter.Work() {
            @Override
            public void load(List<String> batch) throws Exception {
                Map<String, Difference> differences = differences(batch, digests(batch));
                sql.execute(tx, "end-load");
                found.putAll(differences);
            }

            @Override
            public void failed(String id, String cause) throws SQLException {
                found.putAll(differences(List.of(id), values(Map.of(id, FAILED))));
            }

            @Override
            public void impossible(String id) throws SQLException {
                found.putAll(differences(List.of(id), values(Map.of())));
                sql.execute(tx, "end-load");
            }
        });
    }

    private LoadStatements.Bound digests(List<String> ids) throws Exception {
        if (definition.loader == null) {
            LoadStatements.Bound load = statements.load(ids);
            return new LoadStatements.Bound(
                    sql.fill("sweep/digest-query", Map.of("load", load.text())), load.arguments());
        }
        Map<String, String> digests = new HashMap<>();
        reader.readBatch(ids)
                .forEach((id, loaded) ->
                        digests.put(id, Keys.hash(Objects.requireNonNull(loaded.json()), 16) + loaded.tenant()));
        return values(digests);
    }

    private LoadStatements.Bound values(Map<String, String> digests) {
        return new LoadStatements.Bound(sql.get("sweep/digest-values"), List.of(digests.keySet(), digests.values()));
    }

    private Map<String, Difference> differences(List<String> ids, LoadStatements.Bound digests) throws SQLException {
        List<Object> arguments = new ArrayList<>(digests.arguments());
        arguments.addAll(List.of(definition.name, ids, definition.name));
        Map<String, Difference> differences = new LinkedHashMap<>();
        Sql.query(
                        tx,
                        sql.fill("sweep/compare", Map.of("digests", digests.text())),
                        row -> new Difference(row.getString(1), row.getString(2), row.getString(3)),
                        arguments.toArray())
                .forEach(difference -> differences.put(difference.id(), difference));
        return differences;
    }
}
