// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.log;

import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.postgres.internal.jdbc.PooledConnectionRunner;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Lease;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Caches which lanes have a stream with tenant sequence numbers. Only those lanes pay the cost of {@code
 * publish-numbered.sql}. The value is queried once per lease and cannot change during it: registering such a stream
 * raises the lane's token, which fences the current relay. Thread-safe.
 */
final class TenantSequenceLaneCache {

    private final PooledConnectionRunner connectionRunner;
    private final Statements statements;
    private final Map<Integer, CachedFlag> lanes = new ConcurrentHashMap<>();

    private record CachedFlag(Lease lease, boolean enabled) {}

    TenantSequenceLaneCache(StoreContext storeContext) {
        this.connectionRunner = storeContext.connectionRunner();
        this.statements = storeContext.statements();
    }

    /** Returns whether the lane has a stream with tenant sequence numbers under this lease. */
    boolean isEnabled(Lease lease, int lane) {
        CachedFlag cachedFlag = lanes.get(lane);
        if (cachedFlag == null || !cachedFlag.lease().equals(lease)) {
            cachedFlag = new CachedFlag(lease, read(lane));
            lanes.put(lane, cachedFlag);
        }
        return cachedFlag.enabled();
    }

    private boolean read(int lane) {
        return connectionRunner.autocommit("finding streams with tenant sequence numbers", connection -> {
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
