// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Pruning.Expired;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Set;

/** Deletes expired history, one batch per transaction. A batch may scan the log, so it gets the long timeout. */
record HistoryExpiry(StoreContext storeContext) {

    Expired expire(Lease lease, Instant before, Set<Integer> needed, long after, int limit) {

        return storeContext.connectionRunner().longTransaction("pruning expired history", connection -> {
            try (NamedStatement call = storeContext.prepare(
                    connection, "jdbc/begin-engine", "rebuild/expire-history", "log/assert-lease")) {
                call.add(storeContext.idleTimeout())
                        .add(EventRowMapper.micros(before))
                        .add(needed.stream().mapToInt(Integer::intValue).toArray())
                        .add(after)
                        .add(limit)
                        .addLease(lease);
                return result(call.results().skip(2).rows());
            } catch (SQLException e) {
                SqlFailures.throwIfFenced(e, lease);
                throw e;
            }
        });
    }

    private static Expired result(ResultSet row) throws SQLException {
        row.next();
        Integer[] needed = (Integer[]) row.getArray(4).getArray();
        return new Expired(row.getLong(1), row.getLong(2), row.getBoolean(3), Set.of(needed));
    }
}
