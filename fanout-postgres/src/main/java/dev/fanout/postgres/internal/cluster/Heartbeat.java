// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.postgres.internal.jdbc.DedicatedConnection;
import dev.fanout.postgres.internal.jdbc.Sessions;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Duration;

/**
 * Raises a node's counter, and tells when its relays looked last, on a connection of its own, so that a pool that handlers have emptied can't cost the leases. Where
 * there is no connection beside the pool, the pool's has to do.
 */
final class Heartbeat implements AutoCloseable {

    /** An answer takes at most so long; two lost ones still fit into the shortest useful lease. */
    private static final Duration ANSWER = Duration.ofSeconds(3);

    private final StoreContext storeContext;
    private final DedicatedConnection own;

    Heartbeat(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.own = new DedicatedConnection(storeContext.direct(), "heartbeat", ANSWER);
    }

    boolean beat(long node) {
        return run("raising the heartbeat", connection -> beat(connection, node));
    }

    /** Runs a statement on the heartbeat's connection. It may be run twice. */
    <R> R run(String what, Sessions.Step<R, RuntimeException> step) {
        return storeContext.direct().available()
                ? own.run(what, step)
                : storeContext.sessions().autocommit(what, step);
    }

    private boolean beat(Connection connection, long node) throws SQLException {
        try (PreparedStatement statement =
                connection.prepareStatement(storeContext.statements().get("cluster/beat-node"))) {
            StoreContext.Backend listener = storeContext.listening();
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

    /** Waits for no answer: a beat that is on its way fails. */
    @Override
    public void close() {
        own.close();
    }
}
