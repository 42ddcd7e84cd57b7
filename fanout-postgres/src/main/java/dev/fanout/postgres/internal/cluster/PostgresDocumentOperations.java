// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.Inspector.DocumentRefresh;
import dev.fanout.Inspector.DocumentStatus;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.DocumentFailure;
import dev.fanout.internal.store.DocumentOperations;
import dev.fanout.internal.store.DocumentWatch;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.Withdrawals;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.jdbc.StoreContext.Call;
import dev.fanout.postgres.internal.rebuild.RebuildTransitions;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads only the public views of documents, so the reader role can read. The runner role can act. */
public final class PostgresDocumentOperations implements DocumentOperations {

    private final StoreContext storeContext;
    private final Withdrawals withdrawals;

    public PostgresDocumentOperations(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.withdrawals = new PostgresWithdrawals(storeContext);
    }

    @Override
    public Withdrawals withdrawals() {
        return withdrawals;
    }

    @Override
    public List<DocumentStatus> statuses() {
        return read("cluster/read-document-status", parameters -> parameters, PostgresDocumentOperations::status);
    }

    private static DocumentStatus status(ResultSet row) throws SQLException {
        return new DocumentStatus(
                row.getString("definition"),
                row.getLong("documents"),
                row.getLong("changes"),
                Duration.ofMillis(row.getLong("late")),
                Optional.ofNullable(row.getObject("refreshed_at", Long.class)).map(EventRowMapper::instant),
                row.getLong("refreshes"),
                row.getLong("refresh_done"),
                row.getLong("refresh_total"),
                row.getLong("held_deletions"),
                row.getLong("failing"),
                Optional.ofNullable(row.getObject("sweep_age", Long.class)).map(Duration::ofMillis),
                row.getLong("sweep_repairs"));
    }

    @Override
    public List<DocumentWatch> watches(String definition) {
        return read(
                "cluster/read-document-watches",
                parameters -> parameters.add(definition),
                row -> new DocumentWatch(
                        row.getString("table_name"),
                        texts(row, "key_columns"),
                        texts(row, "columns"),
                        Optional.ofNullable(row.getString("lookup")),
                        row.getBoolean("derived"),
                        texts(row, "missing_indexes")));
    }

    private static List<String> texts(ResultSet row, String column) throws SQLException {
        return List.of((String[]) row.getArray(column).getArray());
    }

    @Override
    public List<DocumentRefresh> refreshes(String definition, int limit) {
        return read(
                "cluster/read-document-refreshes",
                parameters -> parameters.add(definition).add(limit),
                row -> new DocumentRefresh(
                        row.getLong("refresh"),
                        row.getString("reason"),
                        row.getString("state"),
                        row.getLong("done"),
                        row.getLong("total"),
                        row.getLong("held_deletions"),
                        EventRowMapper.instant(row.getLong("requested_at")),
                        Optional.ofNullable(row.getString("error"))));
    }

    @Override
    public List<DocumentFailure> failures(String definition, int limit) {
        return read(
                "cluster/read-document-failures",
                parameters -> parameters.add(definition).add(limit),
                row -> new DocumentFailure(
                        row.getString("id"),
                        row.getString("cause"),
                        row.getInt("attempts"),
                        EventRowMapper.instant(row.getLong("failed_at")),
                        EventRowMapper.instant(row.getLong("retry_at"))));
    }

    private <R> List<R> read(String name, Call<?> arguments, MultiResults.Reader<R> reader) {
        return storeContext.callByIndex("reading the state of documents", name, call -> {
            arguments.on(call);
            return call.query(reader);
        });
    }

    @Override
    public void refresh(String definition, @Nullable List<String> ids) {
        String[] values = ids == null ? new String[0] : ids.toArray(String[]::new);
        storeContext.durableTransaction("requesting a refresh of documents", "cluster/refresh-documents", call -> {
            call.add(definition).add(ids != null).add(values);
            return call.results().number();
        });
    }

    @Override
    public long confirmDeletions(String definition, long atMost) {
        String what = "confirming deletions of documents";
        return storeContext.durableTransaction(what, "cluster/confirm-document-deletions", call -> {
            long held = call.add(definition).results().number();
            if (held > atMost) {
                // The exception rolls the confirmation back.
                throw new StartRefusedException(
                        "documents " + definition + " now have " + held + " held deletions, not " + atMost
                                + "; nothing was changed. Check the query, and confirm again");
            }
            return held;
        });
    }

    @Override
    public void beginBackfill(RebuildRecords.Order order, int attachment) {
        new RebuildTransitions(storeContext).beginIfAttached(order, attachment);
    }

    @Override
    public boolean cancelRefresh(long refresh) {
        return storeContext.durableTransaction(
                "cancelling a refresh of documents",
                "cluster/cancel-document-refresh",
                call -> call.add(refresh).results().number() > 0);
    }
}
