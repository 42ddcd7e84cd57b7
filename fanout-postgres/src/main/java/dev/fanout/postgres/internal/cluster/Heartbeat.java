// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;

/**
 * Increments a node's heartbeat counter and publishes its relays' last poll times. Uses a dedicated connection, so that
 * the node keeps its leases when handlers exhaust the pool. Falls back to the pool if there are no direct connections.
 */
record Heartbeat(StoreContext storeContext) {

    boolean beat(long node) {
        storeContext.heartbeatStarted();
        boolean known = storeContext.outsidePool("raising the heartbeat", connection -> beat(connection, node));
        storeContext.heartbeatAnswered();
        return known;
    }

    private boolean beat(Connection connection, long node) throws SQLException {
        try (PreparedStatement statement =
                connection.prepareStatement(storeContext.statements().get("cluster/heartbeat-node"))) {
            StoreContext.Backend listener = storeContext.listenerBackend();
            statement.setObject(1, listener == null ? null : listener.pid(), Types.INTEGER);
            statement.setObject(2, listener == null ? null : listener.start(), Types.TIMESTAMP_WITH_TIMEZONE);
            statement.setArray(
                    3,
                    connection.createArrayOf(
                            "bigint", storeContext.relayPollTimes().ages()));
            statement.setLong(4, node);
            return statement.executeUpdate() == 1;
        }
    }
}
