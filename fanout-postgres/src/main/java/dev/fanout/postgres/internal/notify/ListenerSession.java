// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.notify;

import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.ChannelNames;
import dev.fanout.postgres.internal.jdbc.PoolerDetector;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** Runs all statements on the listener's connection. Confined to the listener thread, except for {@link #abort}. */
final class ListenerSession implements AutoCloseable {

    private final Connection connection;
    private final PGConnection driver;
    private final Statements statements;
    private final ChannelNames names;
    private final List<String> channels;
    private long lastResponse = System.nanoTime();

    ListenerSession(Connection connection, Statements statements, ChannelNames names, List<String> channels)
            throws SQLException {
        this.connection = connection;
        this.driver = connection.unwrap(PGConnection.class);
        this.statements = statements;
        this.names = names;
        this.channels = channels;
    }

    /** Returns whether a pooler, in any mode, is between this connection and the server. */
    boolean isProxied() throws SQLException {
        return PoolerDetector.isProxied(connection);
    }

    /** Returns whether this connection and another one from the same source share server sessions. */
    boolean sharesSessionsWith(Connection other) throws SQLException {
        return PoolerDetector.shareSessions(connection, other);
    }

    void listen() throws SQLException {
        execute(statements.get("notify/keep-session-alive"));
        for (String channel : channels) {
            // LISTEN takes no parameters. Substitution is safe: channel names contain only letters, digits and '_'.
            execute(statements.get("notify/listen").replace("${channel}", channel));
        }
    }

    /** A received notification. Most have an empty payload. */
    record Notice(String channel, String payload) {}

    /**
     * Returns the distinct notifications received, waiting at most {@code wait} for the first. It MUST be positive.
     */
    List<Notice> receive(Duration wait) throws SQLException {
        PGNotification[] notifications = driver.getNotifications(Math.toIntExact(wait.toMillis()));
        if (notifications == null || notifications.length == 0) {
            return List.of();
        }
        return Stream.of(notifications)
                .map(one -> new Notice(one.getName(), one.getParameter()))
                .distinct()
                .toList();
    }

    boolean tryLock(int lane) throws SQLException {
        return queryLong("notify/try-wake-lock", names.wakeLockKey(lane)) == 1;
    }

    /** Releases a lane's wake lock, and then returns the next transaction id to be assigned. */
    long unlock(int lane) throws SQLException {
        if (queryLong("notify/release-wake-lock", names.wakeLockKey(lane)) != 1) {
            throw new SQLException(
                    "the session that took the wake lock of lane " + lane
                            + " is not the current session: is there a transaction pooler in between?",
                    "08003");
        }
        // MUST be a later statement: every append that skipped its NOTIFY needs a lower id. See PostgresNotifications.
        return queryLong("notify/read-next-transaction-id");
    }

    /** Returns the backend of this session. */
    StoreContext.Backend backend() throws SQLException {
        try (NamedStatement call = statements.prepare(connection, "notify/read-own-backend")) {
            return call.results()
                    .one(row -> new StoreContext.Backend(row.getInt(1), row.getObject(2, OffsetDateTime.class)));
        }
    }

    /**
     * Another session that holds a lane's wake lock.
     *
     * @param pid its backend's process id
     * @param node the node that it listens for, or null if there is none
     * @param heartbeat that node's heartbeat counter
     * @param lease that node's lease length
     */
    record Holder(int pid, @Nullable Long node, long heartbeat, Duration lease) {}

    Optional<Holder> holder(int lane) throws SQLException {
        return statements
                .prepare(connection, "notify/read-wake-holder")
                .add(names.wakeLockKey(lane))
                .queryFirst(row -> new Holder(
                        row.getInt(1),
                        row.getObject(2, Long.class),
                        row.getLong(3),
                        Duration.ofMillis(row.getLong(4))));
    }

    /** Terminates the holder's session if it still holds the lane's wake lock. */
    void terminate(int lane, Holder holder) throws SQLException {
        queryLong("notify/terminate-wake-holder", names.wakeLockKey(lane), holder.pid());
    }

    /**
     * Checks that the session still listens, if the server has not responded for {@code silence}. Detects a dead
     * connection.
     */
    void pingAfter(Duration idleTime) throws SQLException {
        if (System.nanoTime() - lastResponse < idleTime.toNanos()) {
            return;
        }
        if (queryLong("notify/count-listening") < channels.size()) {
            throw new SQLException("the session no longer listens: is there a transaction pooler in between?", "08003");
        }
    }

    /** Runs a query that returns one number. Conditions are returned as 1 or 0. */
    private long queryLong(String name, Object... values) throws SQLException {
        try (NamedStatement call = statements.prepare(connection, name)) {
            long number = call.addAll(values).results().number();
            lastResponse = System.nanoTime();
            return number;
        }
    }

    private void execute(String sql) throws SQLException {
        Parameters.of(connection.prepareStatement(sql)).run();
        lastResponse = System.nanoTime();
    }

    /** Aborts the connection from another thread. A call that is blocked on it fails immediately. */
    void abort() throws SQLException {
        connection.abort(Runnable::run);
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
