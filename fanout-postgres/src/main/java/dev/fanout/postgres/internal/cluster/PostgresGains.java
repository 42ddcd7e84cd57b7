// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Gains;
import dev.fanout.internal.store.RebuildRecords.Place;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Implements {@link Gains} on PostgreSQL, in {@code attachment.declared}, which earlier releases preserve. */
public record PostgresGains(StoreContext context) implements Gains {

    @Override
    public Map<String, List<Gain>> of(Collection<String> children) {
        return context.call("reading the gains of children", "rebuild/read-gains", call -> {
            call.set("children", children.toArray(String[]::new));
            Map<String, List<Gain>> gains = new HashMap<>();
            try (ResultSet row = call.executeQuery()) {
                while (row.next()) {
                    gains.computeIfAbsent(row.getString(1), child -> new ArrayList<>())
                            .add(gain(row));
                }
            }
            return gains;
        });
    }

    private static Gain gain(ResultSet row) throws SQLException {
        return new Gain(
                row.getLong(2),
                row.getInt(3),
                Set.copyOf(List.of((Integer[]) row.getArray(4).getArray())),
                row.getBoolean(5),
                Set.of((String[]) row.getArray(6).getArray()),
                List.of((String[]) row.getArray(7).getArray()),
                List.of((String[]) row.getArray(8).getArray()));
    }

    @Override
    public Batch read(String child, long gain, int stream, long after, int limit, @Nullable Passed passed) {
        Place backfill = passed == null ? null : passed.backfill();
        return context.call("looking for events that a child lacks", "rebuild/read-gained-types", call -> {
            call.set("child", child).set("gain", gain).set("stream", stream);
            call.set("after_seq", after).set("limit", limit).set("limited", passed != null);
            call.set("types", passed == null ? new String[0] : passed.types().toArray(String[]::new));
            call.set("entity", backfill == null ? Long.MAX_VALUE : backfill.entity());
            call.set("version", backfill == null ? Long.MAX_VALUE : backfill.version());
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
        });
    }

    @Override
    public void settle(int attachment, long gain, @Nullable String checked, List<Problem> problems) {
        context.openTransaction("ending the check of a gain", tx -> {
            try (NamedStatement call = context.prepare(tx, "rebuild/settle-gain")) {
                call.set("attachment", attachment).set("gain", gain).set("checked", checked);
                if (call.executeUpdate() == 0) {
                    return false;
                }
            }
            for (Problem problem : problems) {
                try (NamedStatement call = context.prepare(tx, "cluster/report-problem")) {
                    PostgresLagStore.report(call, problem, ProblemKind.UNTIL_RESOLVED);
                }
            }
            return true;
        });
    }
}
