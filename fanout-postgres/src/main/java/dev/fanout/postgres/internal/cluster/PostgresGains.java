// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.Status.Problem;
import dev.fanout.postgres.internal.jdbc.NamedStatement;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.internal.Gains;
import dev.fanout.spi.internal.ProblemKind;
import java.sql.ResultSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Implements {@link Gains} on PostgreSQL, in {@code attachment.declared}, which earlier releases preserve. */
public record PostgresGains(StoreContext context) implements Gains {

    @Override
    public List<Gain> of(String child) {
        return context.connectionRunner().autocommit("reading a child's gains", connection -> {
            try (NamedStatement call = context.statements().prepare(connection, "rebuild/read-gains")) {
                call.set("child", child);
                return call.results()
                        .all(row -> new Gain(
                                row.getLong(1),
                                row.getInt(2),
                                Set.copyOf(List.of((Integer[]) row.getArray(3).getArray())),
                                Set.of((String[]) row.getArray(4).getArray()),
                                List.of((String[]) row.getArray(5).getArray()),
                                List.of((String[]) row.getArray(6).getArray())));
            }
        });
    }

    @Override
    public Batch read(String child, long gain, int stream, long after, int limit, boolean passedOnly) {
        return context.connectionRunner().autocommit("looking for events that a child lacks", connection -> {
            try (NamedStatement call = context.statements().prepare(connection, "rebuild/read-gained-types")) {
                call.set("child", child).set("gain", gain).set("stream", stream);
                call.set("after_seq", after).set("limit", limit).set("passed_only", passedOnly);
                Map<String, Boolean> types = new HashMap<>();
                long last = 0;
                try (ResultSet row = call.executeQuery()) {
                    while (row.next()) {
                        last = Math.max(last, row.getLong(3));
                        if (row.getString(1) != null) {
                            types.put(row.getString(1), row.getBoolean(2));
                        }
                    }
                }
                return new Batch(types, last);
            }
        });
    }

    @Override
    public boolean hasEntityState(Attachment attachment) {
        return context.connectionRunner().autocommit("reading a backfill's progress", connection -> {
            try (NamedStatement call = context.statements().prepare(connection, "rebuild/has-entity-state")) {
                call.set("attachment", attachment.no());
                return call.results().all(row -> row.getBoolean(1)).get(0);
            }
        });
    }

    @Override
    public void settle(int attachment, long gain, @Nullable String checked, List<Problem> problems) {
        context.connectionRunner().<Boolean, RuntimeException>transaction("ending the check of a gain", tx -> {
            try (NamedStatement call = context.statements().prepare(tx, "jdbc/begin-open")) {
                call.execute();
            }
            try (NamedStatement call = context.statements().prepare(tx, "rebuild/settle-gain")) {
                call.set("attachment", attachment).set("gain", gain).set("checked", checked);
                if (call.executeUpdate() == 0) {
                    return false;
                }
            }
            for (Problem problem : problems) {
                try (NamedStatement call = context.statements().prepare(tx, "cluster/report-problem")) {
                    PostgresLagStore.report(call, problem, ProblemKind.UNTIL_RESOLVED);
                }
            }
            return true;
        });
    }
}
