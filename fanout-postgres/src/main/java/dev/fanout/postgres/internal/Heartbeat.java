// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal;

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

    private final Database database;
    private final DedicatedConnection own;

    Heartbeat(Database database) {
        this.database = database;
        this.own = new DedicatedConnection(database.direct(), "heartbeat", ANSWER);
    }

    boolean beat(long node) {
        return run("raising the heartbeat", connection -> beat(connection, node));
    }

    /** Runs a statement on the heartbeat's connection. It may be run twice. */
    <R> R run(String what, Sessions.Step<R, RuntimeException> step) {
        return database.direct().available()
                ? own.run(what, step)
                : database.sessions().autocommit(what, step);
    }

    private boolean beat(Connection connection, long node) throws SQLException {
        try (PreparedStatement statement =
                connection.prepareStatement(database.statements().get("beat-node"))) {
            Database.Backend listener = database.listening();
            statement.setObject(1, listener == null ? null : listener.pid(), Types.INTEGER);
            statement.setObject(2, listener == null ? null : listener.start(), Types.TIMESTAMP_WITH_TIMEZONE);
            statement.setArray(
                    3, connection.createArrayOf("bigint", database.looks().ages()));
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
