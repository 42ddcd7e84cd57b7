// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sweep;

import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.load.DeletionGuard;
import dev.fanout.documents.internal.load.DocumentComparer;
import dev.fanout.documents.internal.load.DocumentPublisher;
import dev.fanout.documents.internal.load.LoadHistory;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.jdbc.internal.MultiResults;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** The operations that the parts of the sweep share within one transaction. */
record SweepTransaction(
        OpenDefinition context,
        AnalyzedDefinition plan,
        LoadHistory history,
        Connection connection,
        AtomicBoolean published) {

    /** What {@link #lockDocuments} returns for an erased document. */
    static final String ERASED = "erased";

    /**
     * Where the sweep continues.
     *
     * @param started false if the rest belongs to no or another version of the definition
     * @param inQuery whether the pass has read all stored ids, and now reads those of the query
     */
    record Position(
            boolean started,
            long pass,
            boolean inQuery,
            @Nullable String after) {}

    String name() {
        return context.name();
    }

    Definition definition() {
        return context.definition();
    }

    DocumentComparer comparer() {
        return new DocumentComparer(context, plan, history, connection);
    }

    /** Returns the position, or empty while the sweep must wait for a backfill, a complete refresh or a deploy. */
    Optional<Position> position() throws SQLException {
        return query(
                        "begin-step",
                        row -> new Position(row.getBoolean(1), row.getLong(2), row.getBoolean(3), row.getString(4)),
                        name(),
                        plan.fingerprint())
                .stream()
                .findFirst();
    }

    /** Takes the definition's lock. Returns false if a migration or a deploy has intervened, whose refresh must go first. */
    boolean lock() throws SQLException {
        if (new DeletionGuard(context, plan, connection, history).isPlanOutdated()) {
            return false;
        }
        context.lock(connection, plan);
        return position().isPresent();
    }

    /** Returns the stored digests of the documents that exist, and keeps them from being erased. */
    Map<String, String> lockDocuments(Collection<String> ids) throws SQLException {
        Map<String, String> digests = new HashMap<>();
        query("lock-documents", row -> Map.entry(row.getString(1), row.getString(2)), name(), ids, name())
                .forEach(row -> digests.put(row.getKey(), row.getValue()));
        return digests;
    }

    /** Returns the ids that got an event. The next pass finds those again that a slow load leaves over. */
    List<String> publish(List<String> ids, boolean mayDelete) throws Exception {
        published.set(true);
        return new DocumentPublisher(context, plan, connection, history, false, mayDelete).publish(ids);
    }

    <R> List<R> query(String statement, MultiResults.Reader<R> mapper, @Nullable Object... arguments)
            throws SQLException {
        return context.sql().rows(connection, "sweep/" + statement, mapper, arguments);
    }

    List<String> ids(String statement, @Nullable Object... arguments) throws SQLException {
        return query(statement, row -> row.getString(1), arguments);
    }

    void run(String statement, @Nullable Object... arguments) throws SQLException {
        context.sql().execute(connection, "sweep/" + statement, arguments);
    }
}
