// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.GateCommits;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/** The session's state before a transactional delivery, which its closing statements restore or compare. */
record DeliverySession(int backend, long deadlockMillis, String role, String commitLevel, long eventsInserted) {

    /** Reads the result of {@code begin-delivery.sql}. */
    static DeliverySession of(ResultSet row) throws SQLException {
        row.next();
        return new DeliverySession(row.getInt(1), row.getLong(2), row.getString(3), row.getString(4), row.getLong(5));
    }

    /**
     * Writes the delivery's progress in one round trip. A {@linkplain GateCommits gate commit} also commits.
     *
     * @param durable whether the commit must be synchronous even without an append
     */
    void end(StoreContext storeContext, Connection connection, Checkpoint advance, boolean durable)
            throws SQLException {
        FullCheckpointCall.Binder closing = call -> call.set("role", role)
                .set("events_inserted", durable ? -1 : eventsInserted)
                .set("durable_level", commitLevel.equals("off") ? "on" : commitLevel)
                .set("idle_timeout", storeContext.idleTimeout());
        if (!GateCommits.isGateCommit(advance)) {
            new FullCheckpointCall(storeContext, advance)
                    .run(connection, List.of("cursor/end-delivery", "cursor/assert-delivery"), closing, 2);
            return;
        }
        if (advance.gates().size() > 1) {
            throw new IllegalArgumentException(
                    "a gate commit has one entity, not " + advance.gates().size());
        }
        long entity = advance.gates().keySet().stream().findFirst().orElse(-1L);
        LogRecord last = advance.last().orElse(null);
        try (NamedStatement call = advance.parking().givenUp().isEmpty()
                ? storeContext.prepare(connection, "cursor/end-delivery", "cursor/commit-gate")
                : storeContext.prepare(
                        connection, "cursor/end-delivery", FullCheckpointCall.RECORD_OUTCOMES, "cursor/commit-gate")) {
            closing.bind(call);
            FullCheckpointCall.bindOutcomes(call, advance);
            call.set("resource", advance.lease().resource())
                    .set("node", advance.lease().node())
                    .set("token", advance.lease().token())
                    .set("epoch", advance.attachment().epoch())
                    .set("attachment", advance.attachment().no())
                    .set("stream", advance.attachment().stream())
                    .set("partition", advance.partition())
                    .set("step", advance.from().step())
                    .set("entity", entity)
                    .set("passed", advance.passed().getOrDefault(entity, 0L))
                    .set("version", advance.gates().getOrDefault(entity, 0L))
                    .set("last_position", last == null ? -1 : last.position())
                    .set("last_at", last == null ? 0 : EventRowMapper.micros(last.committedAt()))
                    .set("last_event", last == null ? null : last.event().id().toString());
            PipelinedTransactions.translateFailures(advance.lease(), call::execute);
        }
    }
}
