// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.log;

import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.postgres.internal.jdbc.Sessions;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Lease;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Which lanes have a stream that numbers the events of each tenant, and are published by {@code publish-numbered.sql}: all
 * others are spared what that costs. Asked once for each lease of a lane. It can't change under a lease, since whoever stores
 * such a stream raises the lane's token, and a relay that knew of none commits nothing from then on. Safe for use by many
 * threads.
 */
final class TenantSequenceLanes {

    private final Sessions sessions;
    private final Statements statements;
    private final Map<Integer, Known> lanes = new ConcurrentHashMap<>();

    private record Known(Lease lease, boolean numbers) {}

    TenantSequenceLanes(StoreContext storeContext) {
        this.sessions = storeContext.sessions();
        this.statements = storeContext.statements();
    }

    /** Whether a lane has such a stream, as the holder of its lease must know it. */
    boolean isOn(Lease lease, int lane) {
        Known known = lanes.get(lane);
        if (known == null || !known.lease().equals(lease)) {
            known = new Known(lease, read(lane));
            lanes.put(lane, known);
        }
        return known.numbers();
    }

    private boolean read(int lane) {
        return sessions.autocommit("looking for streams that number events", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(statements.get("log/find-numbering"))) {
                Parameters.of(statement).add(lane);
                try (ResultSet row = statement.executeQuery()) {
                    row.next();
                    return row.getBoolean(1);
                }
            }
        });
    }
}
