// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.Codec;
import dev.fanout.Settings;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Limits;
import dev.fanout.jdbc.internal.NamedStatement;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Holds the state that a store's components share: schema, statements, connections and the declaration. Thread-safe.
 */
public final class StoreContext {

    /** The network timeout. Two timeouts still fit into the shortest practical lease. */
    private static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(3);

    private final OverflowTransactions overflowTransactions;
    private final SchemaName schema;
    private final Statements statements;
    private final PooledConnectionRunner connectionRunner;
    private final DirectConnections direct;
    private final DedicatedConnection heartbeat;
    private final CopyGuard copyGuard;
    private final DatabaseGuard databaseGuard;
    private final SelfDeadlockGuard selfDeadlockGuard;
    private volatile @Nullable Declaration declaration;
    private volatile @Nullable ChannelNames channelNames;
    private volatile List<AppendWake> appendWakes = List.of();

    private final RelayPollTimes relayPollTimes = new RelayPollTimes();
    private final AtomicInteger highestIncarnation = new AtomicInteger();
    private final AtomicLong rateLimitStamp = new AtomicLong();
    private volatile @Nullable Backend listenerBackend;
    private volatile List<Layout.Stream> lastStreams = List.of();
    private volatile String recoveredAt = "";

    /** When the first heartbeat since the last stored one began; null if none has. */
    private volatile @Nullable Long heartbeatPendingSince;

    /** Identifies a server process. Includes the start time, because pids are reused. */
    public record Backend(int pid, OffsetDateTime start) {}

    /** The precomputed lock key and channel with which an append wakes a lane's relay. */
    public record AppendWake(long key, String channel) {}

    public StoreContext(SchemaName schema, DataSource pool, DirectConnections direct) {
        this.schema = schema;
        this.statements = new Statements(schema);
        this.copyGuard = new CopyGuard(schema, statements);
        this.connectionRunner = new PooledConnectionRunner(pool, this::networkTimeout, copyGuard);
        this.direct = direct;
        this.heartbeat = new DedicatedConnection(direct, "heartbeat", HEARTBEAT_TIMEOUT);
        this.databaseGuard = new DatabaseGuard(statements, connectionRunner);
        this.selfDeadlockGuard = new SelfDeadlockGuard(statements, databaseGuard);
        this.overflowTransactions = new OverflowTransactions(this, pool);
    }

    public SchemaName schema() {
        return schema;
    }

    public Statements statements() {
        return statements;
    }

    public NamedStatement prepare(Connection connection, String... names) throws SQLException {
        return statements.prepare(connection, names);
    }

    public void run(Connection connection, String name, @Nullable Object... values) throws SQLException {
        statements.run(connection, name, values);
    }

    public PooledConnectionRunner connectionRunner() {
        return connectionRunner;
    }

    /** Binds and executes a statement. {@link NamedStatement#results} starts at that statement's first result. */
    @FunctionalInterface
    public interface Call<R> {
        R on(NamedStatement call) throws SQLException;
    }

    /** Runs a statement on a pooled connection in autocommit mode. {@code what} names the operation in errors. */
    public <R> R call(String what, String name, Call<R> work) {
        return connectionRunner.autocommit(what, connection -> call(connection, 0, work, name));
    }

    /** As {@link #call}, with the planner settings of {@code plan-by-index.sql}. */
    public <R> R callByIndex(String what, String name, Call<R> work) {
        return connectionRunner.autocommit(what, connection -> call(connection, 1, work, "jdbc/plan-by-index", name));
    }

    /** As {@link #callByIndex}, for several statements in one round trip. */
    public <R> R callByIndex(String what, List<String> names, Call<R> work) {
        String[] chain = prepend("jdbc/plan-by-index", names);
        return connectionRunner.autocommit(what, connection -> call(connection, 1, work, chain));
    }

    /** As {@link #callByIndex}, for a query of events. {@link SqlFailures#ofReading} reports a result that is too large. */
    public <R> R readByIndex(String what, String name, Call<R> work) {
        return connectionRunner.autocommit(what, connection -> {
            try {
                return call(connection, 1, work, "jdbc/plan-by-index", name);
            } catch (SQLException e) {
                throw SqlFailures.ofReading(what, e);
            }
        });
    }

    /** As {@link #call}, with a one-hour timeout for a statement that scans whole tables. */
    public <R> R longCall(String what, String name, Call<R> work) {
        return connectionRunner.withLongTimeout(what, connection -> call(connection, 0, work, name));
    }

    /** As {@link #call}, in a transaction that starts with {@code begin-open.sql}. */
    public <R> R transaction(String what, String name, Call<R> work) {
        return connectionRunner.transaction(what, connection -> call(connection, 1, work, "jdbc/begin-open", name));
    }

    /** Runs a step in a transaction, after {@code begin-open.sql} has had a round trip of its own. */
    public <R, X extends Exception> R openTransaction(String what, PooledConnectionRunner.Step<R, X> step) throws X {
        return connectionRunner.<R, X>transaction(what, connection -> {
            run(connection, "jdbc/begin-open");
            return step.on(connection);
        });
    }

    /** As {@link #call}, in a transaction that starts with {@code begin-engine.sql}. */
    public <R> R engineTransaction(String what, String name, Call<R> work) {
        return connectionRunner.transaction(what, tx -> callInEngine(tx, 2, work, "jdbc/begin-engine", name));
    }

    /** As {@link #engineTransaction}, with a synchronous commit. */
    public <R> R durableTransaction(String what, String name, Call<R> work) {
        return connectionRunner.transaction(what, tx -> beginDurably(tx, name, work));
    }

    /** Begins a {@link #durableTransaction} that the caller ends. */
    public <R> R beginDurably(Connection tx, String name, Call<R> work) throws SQLException {
        return callInEngine(tx, 3, work, "jdbc/begin-engine", "jdbc/commit-durably", name);
    }

    /** Runs a chain whose opening statement takes the idle timeout. */
    <R> R callInEngine(Connection connection, int openingResults, Call<R> work, String... names) throws SQLException {
        try (NamedStatement call = prepare(connection, names)) {
            call.add(idleTimeout());
            return work.on(call.skipping(openingResults));
        }
    }

    static String[] prepend(String opening, List<String> names) {
        List<String> chain = new ArrayList<>(names);
        chain.addFirst(opening);
        return chain.toArray(String[]::new);
    }

    private <R> R call(Connection connection, int openingResults, Call<R> work, String... names) throws SQLException {
        try (NamedStatement call = prepare(connection, names)) {
            return work.on(call.skipping(openingResults));
        }
    }

    /** Runs a quick, idempotent step on the heartbeat's connection, so that it works while the pool is exhausted. */
    public <R> R outsidePool(String what, PooledConnectionRunner.Step<R, RuntimeException> step) {
        return direct.available()
                ? heartbeat.run(what, connection -> {
                    copyGuard.recheck(connection);
                    return step.on(connection);
                })
                : connectionRunner.autocommit(what, step);
    }

    /** Closes the connection without waiting. A heartbeat in progress fails. */
    public void closeOutsidePool() {
        heartbeat.close();
    }

    /** Returns the stamp of the rate limits as of the last survey. */
    public AtomicLong rateLimitStamp() {
        return rateLimitStamp;
    }

    public CopyGuard copyGuard() {
        return copyGuard;
    }

    public DatabaseGuard databaseGuard() {
        return databaseGuard;
    }

    public SelfDeadlockGuard selfDeadlockGuard() {
        return selfDeadlockGuard;
    }

    public DirectConnections direct() {
        return direct;
    }

    /**
     * Stores the declaration. Called before the first connection, so that it is available while the database is down.
     */
    public void declare(Declaration declared) {
        declaration = declared;
    }

    public Codec codec() {
        return declared().codec();
    }

    public boolean hasTransactionalChild() {
        return declared().children().stream().anyMatch(child -> child.kind().equals("TRANSACTIONAL"));
    }

    public Settings settings() {
        return declared().settings();
    }

    /**
     * Returns the {@code idle_in_transaction_session_timeout} for the engine's transactions, with its unit. It is half
     * the lease length, so a stalled owner releases the lock on its lease row before other nodes try to take over.
     */
    public String idleTimeout() {
        return idleLimit().toMillis() + "ms";
    }

    /** Records that the node tries to store a heartbeat. */
    public void heartbeatStarted() {
        if (heartbeatPendingSince == null) {
            heartbeatPendingSince = System.nanoTime();
        }
    }

    /** Records that the database has answered a heartbeat. */
    public void heartbeatAnswered() {
        heartbeatPendingSince = null;
    }

    /** Returns whether heartbeats have failed for half a lease, so that other nodes are about to take over. */
    boolean isHeartbeatFailing() {
        Long since = heartbeatPendingSince;
        return since != null && System.nanoTime() - since > idleLimit().toNanos();
    }

    /** Returns {@link #idleTimeout} as a duration. */
    public Duration idleLimit() {
        return Duration.ofMillis(Math.max(1, settings().leaseLength().toMillis() / 2));
    }

    /**
     * Returns the network timeout for the engine's statements: the lease length, after which the lease is lost anyway.
     */
    private Duration networkTimeout() {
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

    /** Returns the channel names. The first call queries the database name. */
    public ChannelNames channelNames() {
        ChannelNames known = channelNames;
        return known != null ? known : connectionRunner.autocommit("reading the database's name", this::channelNames);
    }

    /** Returns the channel names. The first call queries the database name on this connection, in any transaction. */
    public ChannelNames channelNames(Connection connection) throws SQLException {
        ChannelNames known = channelNames;
        if (known == null) {
            known = new ChannelNames(currentDatabase(connection), schema);
            channelNames = known;
        }
        return known;
    }

    /** Records the listener's backend, or null while the listener is disconnected. */
    public void setListenerBackend(@Nullable Backend backend) {
        listenerBackend = backend;
    }

    /** The highest incarnation that this process has seen. A restore can roll the stored one back below it. */
    public AtomicInteger highestIncarnation() {
        return highestIncarnation;
    }

    /** Returns the streams as this process last saw them before the table was empty. Its cached routes use their numbers. */
    public List<Layout.Stream> lastStreams() {
        return lastStreams;
    }

    public void rememberStreams(Layout layout) {
        if (!layout.streams().isEmpty()) {
            lastStreams = layout.streams();
        }
    }

    /** Returns whether a recovery of the emptied schema, given by its time, is not the one that the store was opened on. */
    public boolean isOtherRecovery(@Nullable String time) {
        return time != null && !time.isEmpty() && !time.equals(recoveredAt);
    }

    public void setRecoveredAt(String time) {
        recoveredAt = time;
    }

    /** Returns the relays' last poll times, which the heartbeat publishes. */
    public RelayPollTimes relayPollTimes() {
        return relayPollTimes;
    }

    public @Nullable Backend listenerBackend() {
        return listenerBackend;
    }

    public AppendWake appendWake(Connection connection, int lane) throws SQLException {
        List<AppendWake> known = appendWakes;
        if (known.isEmpty()) {
            ChannelNames names = channelNames(connection);
            known = IntStream.range(0, Limits.LANES)
                    .mapToObj(each -> new AppendWake(names.wakeLockKey(each), names.appended(each)))
                    .toList();
            appendWakes = known;
        }
        return known.get(lane);
    }

    private String currentDatabase(Connection connection) throws SQLException {
        return prepare(connection, "jdbc/read-database")
                .query(row -> row.getString(1))
                .getFirst();
    }

    public OverflowTransactions overflowTransactions() {
        return overflowTransactions;
    }
}
