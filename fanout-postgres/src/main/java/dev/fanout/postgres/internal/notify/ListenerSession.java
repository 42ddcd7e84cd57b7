// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.notify;

import dev.fanout.postgres.internal.jdbc.ChannelNames;
import dev.fanout.postgres.internal.jdbc.PoolerDetector;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** The listener's connection: everything that is said on it. Used by the listener's thread alone, but for {@link #abort}. */
final class ListenerSession implements AutoCloseable {

    private final Connection connection;
    private final PGConnection driver;
    private final Statements statements;
    private final ChannelNames names;
    private final List<String> channels;
    private long lastAnswer = System.nanoTime();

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
            // LISTEN takes a name and no parameter; ours are letters, digits and '_'
            execute(statements.get("notify/listen").replace("${channel}", channel));
        }
    }

    /**
     * What was heard.
     *
     * @param channel where
     * @param words with which payload, empty for most
     */
    record Notice(String channel, String words) {}

    /** Returns the different notices that came, after waiting for the first at most so long; zero only looks. */
    List<Notice> heard(Duration wait) throws SQLException {
        PGNotification[] notifications =
                wait.isZero() ? driver.getNotifications() : driver.getNotifications(Math.toIntExact(wait.toMillis()));
        if (notifications == null || notifications.length == 0) {
            return List.of();
        }
        return Stream.of(notifications)
                .map(one -> new Notice(one.getName(), one.getParameter()))
                .distinct()
                .toList();
    }

    boolean tryLock(int lane) throws SQLException {
        try (PreparedStatement statement = prepare("notify/try-wake-lock")) {
            statement.setLong(1, names.key(lane));
            return answer(statement) == 1;
        }
    }

    /** Lets go of a lane's lock, and returns the lowest transaction id that had not been given out afterwards. */
    long unlock(int lane) throws SQLException {
        try (PreparedStatement statement = prepare("notify/release-wake-lock")) {
            statement.setLong(1, names.key(lane));
            if (answer(statement) != 1) {
                throw new SQLException(
                        "the session that took the wake lock of lane " + lane
                                + " is not the one that answers: is there a transaction pooler in between?",
                        "08003");
            }
        }
        // MUST be a later statement: 6.2's proof needs every append that was refused to have a lower id
        try (PreparedStatement statement = prepare("notify/read-next-transaction-id")) {
            return answer(statement);
        }
    }

    /** Which backend this session is served by. */
    StoreContext.Backend backend() throws SQLException {
        try (PreparedStatement statement = prepare("notify/read-own-backend");
                ResultSet row = statement.executeQuery()) {
            row.next();
            return new StoreContext.Backend(row.getInt(1), row.getObject(2, OffsetDateTime.class));
        }
    }

    /**
     * Another session that holds a lane's lock.
     *
     * @param pid its backend
     * @param node the node that it listens for; null for nobody's
     * @param heartbeat that node's counter
     * @param lease the length of that node's lease
     */
    record Holder(int pid, @Nullable Long node, long heartbeat, Duration lease) {}

    Optional<Holder> holder(int lane) throws SQLException {
        try (PreparedStatement statement = prepare("notify/read-wake-holder")) {
            statement.setLong(1, names.key(lane));
            try (ResultSet row = statement.executeQuery()) {
                return row.next()
                        ? Optional.of(new Holder(
                                row.getInt(1),
                                row.getObject(2, Long.class),
                                row.getLong(3),
                                Duration.ofMillis(row.getLong(4))))
                        : Optional.empty();
            }
        }
    }

    /** Ends a session that holds a lane's lock, if it still does. */
    void end(int lane, Holder holder) throws SQLException {
        try (PreparedStatement statement = prepare("notify/terminate-wake-holder")) {
            statement.setLong(1, names.key(lane));
            statement.setInt(2, holder.pid());
            answer(statement);
        }
    }

    /** Asks whether the session still listens, if there was no answer for some time. A dead connection fails here. */
    void pingAfter(Duration silence) throws SQLException {
        if (System.nanoTime() - lastAnswer < silence.toNanos()) {
            return;
        }
        try (PreparedStatement statement = prepare("notify/count-listening")) {
            if (answer(statement) < channels.size()) {
                throw new SQLException(
                        "the session no longer listens: is there a transaction pooler in between?", "08003");
            }
        }
    }

    private PreparedStatement prepare(String name) throws SQLException {
        return connection.prepareStatement(statements.get(name));
    }

    /** The single number of a single row. A truth is one, an untruth zero. */
    private long answer(PreparedStatement statement) throws SQLException {
        try (ResultSet rows = statement.executeQuery()) {
            rows.next();
            lastAnswer = System.nanoTime();
            return rows.getLong(1);
        }
    }

    private void execute(String sql) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.execute();
        }
        lastAnswer = System.nanoTime();
    }

    /** Breaks the connection from another thread: whoever waits on it fails at once. */
    void abort() throws SQLException {
        connection.abort(Runnable::run);
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
