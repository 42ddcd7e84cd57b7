// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.runtime;

import dev.fanout.documents.internal.analysis.Dependency;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Stores refreshes for the refresher, and wakes it. */
public record RefreshQueue(OpenDefinition context, Connection tx) {

    /**
     * How long one version of a definition must have been alone before its refresh starts. Both children take the
     * lock about every five seconds, so a refresh waits while they run on nodes with different versions.
     */
    public static final Duration SETTLED = Duration.ofSeconds(12);

    /** A stored refresh. {@code confirmed} lets it delete documents. */
    public record Job(
            long no,
            String state,
            @Nullable String lookup,
            @Nullable String condition,
            boolean hasKeys,
            boolean force,
            boolean confirmed) {

        public boolean isComplete() {
            return !hasKeys && condition == null;
        }
    }

    /** Defers a change that affects many documents, or with null keys all of them. */
    public void change(Dependency dependency, @Nullable Collection<String> keys) throws SQLException {
        insert("change", keys, dependency.lookup() == null ? null : dependency.name(), false, true);
    }

    /** Requests a complete refresh within the deletion limit, for a change that can affect any document. */
    public void refreshAll() throws SQLException {
        context.sql().execute(tx, "request-refresh-all", context.name());
        wake();
    }

    /** Requests a complete refresh because changes were lost. */
    public void missed() throws SQLException {
        insert("missed", null, null, false, false);
    }

    public void request(@Nullable Collection<String> ids, boolean force) throws SQLException {
        insert("request", ids, null, force, ids != null);
    }

    private void insert(
            String reason, @Nullable Collection<String> keys, @Nullable String lookup, boolean force, boolean confirmed)
            throws SQLException {
        context.sql()
                .call(tx, "insert-job")
                .set("definition", context.name())
                .set("reason", reason)
                .set("keys", keys)
                .set("lookup", lookup)
                .set("condition", null)
                .set("force", force)
                .set("confirmed", confirmed)
                .run();
        wake();
    }

    public void wake() throws SQLException {
        context.sql().execute(tx, "wake-refresher", context.definition().refreshesStream());
    }

    /** Locks the job whose turn it is. */
    public Optional<Job> next() throws SQLException {
        Sql sql = context.sql();
        List<Job> jobs = sql.rows(
                tx,
                "next-job",
                row -> new Job(
                        row.getLong(1),
                        row.getString(2),
                        row.getString(3),
                        row.getString(4),
                        row.getBoolean(5),
                        row.getBoolean(6),
                        row.getBoolean(7)),
                context.name(),
                SETTLED.toSeconds());
        return jobs.stream().findFirst();
    }
}
