// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.NamedStatement;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.LogRecord;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** Writes a {@linkplain dev.fanout.spi.internal.GateCommits gate commit} and commits its transaction, in one round trip. */
record GateCommitCall(StoreContext storeContext, Advance advance) {

    /** Runs after the statement {@code opening}. */
    void run(Connection connection, String opening, List<String> openingParameters) throws SQLException {
        if (advance.gates().size() > 1) {
            throw new IllegalArgumentException(
                    "a gate commit has one entity, not " + advance.gates().size());
        }
        long entity = advance.gates().keySet().stream().findFirst().orElse(-1L);
        LogRecord last = advance.last().orElse(null);
        try (NamedStatement call = storeContext.prepare(connection, opening, "cursor/commit-gate")) {
            for (String parameter : openingParameters) {
                call.add(parameter);
            }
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
