// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.Codec;
import dev.fanout.Settings;
import dev.fanout.spi.Declaration;
import dev.fanout.spi.Limits;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * What the parts of a store share: its schema, statements and connections, and what was declared when it was opened.
 * Safe for use by many threads.
 */
public final class StoreContext {

    private final SchemaName schema;
    private final Statements statements;
    private final Sessions sessions;
    private final DirectConnections direct;
    private volatile @Nullable Declaration declaration;
    private volatile @Nullable ChannelNames channelNames;
    private volatile List<AppendWake> appendWakes = List.of();

    private final RelayPollTimes relayPollTimes = new RelayPollTimes();
    private final AtomicInteger highestIncarnation = new AtomicInteger();
    private volatile @Nullable Backend listening;

    /** The server's side of a connection: with its start, since a pid is used again. */
    public record Backend(int pid, OffsetDateTime start) {}

    /** What an append to a lane needs to wake its relay, hashed once. */
    public record AppendWake(long key, String channel) {}

    /**
     * Makes the shared parts.
     *
     * @param schema the store's schema
     * @param pool the application's data source
     * @param direct opens connections beside the pool
     */
    public StoreContext(SchemaName schema, DataSource pool, DirectConnections direct) {
        this.schema = schema;
        this.statements = new Statements(schema);
        this.sessions = new Sessions(pool, statements, this::answer);
        this.direct = direct;
    }

    /**
     * Returns the schema.
     *
     * @return its name
     */
    public SchemaName schema() {
        return schema;
    }

    /**
     * Returns the statements.
     *
     * @return the statements of the schema
     */
    public Statements statements() {
        return statements;
    }

    /**
     * Returns the pool's connections.
     *
     * @return what borrows them
     */
    public Sessions sessions() {
        return sessions;
    }

    /**
     * Returns the connections beside the pool.
     *
     * @return what opens them
     */
    public DirectConnections direct() {
        return direct;
    }

    /**
     * Keeps what was declared. Comes before the first connection, so that appends know it while the database is down.
     *
     * @param declared what this process declares
     */
    public void declare(Declaration declared) {
        declaration = declared;
    }

    /**
     * Returns what payloads that are read are decoded with.
     *
     * @return the declared codec
     */
    public Codec codec() {
        return declared().codec();
    }

    /**
     * Returns the engine's numbers.
     *
     * @return the declared settings
     */
    public Settings settings() {
        return declared().settings();
    }

    /**
     * Returns how long the server waits for the next statement of an engine's transaction before it ends the session: half a
     * lease. A stalled owner that holds its lease row's lock is then gone before its lease is over to anyone else.
     *
     * @return the value of {@code idle_in_transaction_session_timeout}, with its unit
     */
    public String idleTimeout() {
        return idleLimit().toMillis() + "ms";
    }

    /** The same, as a duration. */
    public Duration idleLimit() {
        return Duration.ofMillis(Math.max(1, settings().leaseLength().toMillis() / 2));
    }

    /**
     * How long an answer to a statement of the engine may take: the length of a lease. Whoever waited longer has lost what it
     * wrote for.
     */
    private Duration answer() {
        Declaration known = declaration;
        return known == null
                ? Settings.defaults().leaseLength()
                : known.settings().leaseLength();
    }

    private Declaration declared() {
        Declaration known = declaration;
        if (known == null) {
            throw new IllegalStateException("the store was not opened: call open(declaration) first");
        }
        return known;
    }

    /**
     * Returns the names to wake by, asking the server for the database's name the first time.
     *
     * @return the names
     */
    public ChannelNames channelNames() {
        ChannelNames known = channelNames;
        return known != null ? known : sessions.autocommit("reading the database's name", this::channelNames);
    }

    /**
     * Returns the names to wake by, asking through a connection at hand the first time.
     *
     * @param connection any connection to the database, in any live transaction
     * @return the names
     * @throws SQLException if asking failed
     */
    public ChannelNames channelNames(Connection connection) throws SQLException {
        ChannelNames known = channelNames;
        if (known == null) {
            known = new ChannelNames(currentDatabase(connection), schema);
            channelNames = known;
        }
        return known;
    }

    /** Keeps which backend serves the listener; null while there is none. */
    public void listensOn(@Nullable Backend backend) {
        listening = backend;
    }

    /** The highest incarnation that this process has seen. A restore can roll the stored one back below it. */
    public AtomicInteger highestIncarnation() {
        return highestIncarnation;
    }

    /** When relays looked: what the heartbeat tells others. */
    public RelayPollTimes relayPollTimes() {
        return relayPollTimes;
    }

    public @Nullable Backend listening() {
        return listening;
    }

    public AppendWake appendWake(Connection connection, int lane) throws SQLException {
        List<AppendWake> known = appendWakes;
        if (known.isEmpty()) {
            ChannelNames names = channelNames(connection);
            known = IntStream.range(0, Limits.LANES)
                    .mapToObj(each -> new AppendWake(names.key(each), names.appended(each)))
                    .toList();
            appendWakes = known;
        }
        return known.get(lane);
    }

    private String currentDatabase(Connection connection) throws SQLException {
        try (PreparedStatement ask = connection.prepareStatement(statements.get("jdbc/read-database"));
                ResultSet answer = ask.executeQuery()) {
            answer.next();
            return answer.getString(1);
        }
    }
}
