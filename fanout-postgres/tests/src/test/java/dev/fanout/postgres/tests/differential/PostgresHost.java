// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.awaitility.Awaitility;

/**
 * PostgreSQL: one database and one store for all sequences; a connection of its own per slot. Before each sequence everything is removed,
 * and put back that the store had when it was opened first: to open it again would cost more than the sequence.
 */
final class PostgresHost implements Host<Connection> {

    /** Nothing should be in the way; where something is, it is an error after a while. */
    private static final String NEVER = "set local lock_timeout = '10s'";

    /** A lock that is held is held until this gives up, so it may be short. */
    private static final String GIVES_UP = "set local lock_timeout = '2ms'";

    private static final String EMPTY = """
            delete from fanout.outbox; delete from fanout.log; delete from fanout.frontier; delete from fanout.cursor;
            delete from fanout.gate; delete from fanout.parked_entity; delete from fanout.parked_event; delete from fanout.tenant_log;
            delete from fanout.queue_item; delete from fanout.queue_delivered; delete from fanout.queue_behind; delete from fanout.queue_flight;
            delete from fanout.queue_instance; delete from fanout.queue; delete from fanout.rebuild; delete from fanout.pruned;
            delete from fanout.predecessor; delete from fanout.compacted; delete from fanout.history_scan; delete from fanout.kept_event;
            delete from fanout.rate_limit; delete from fanout.rate_schedule; delete from fanout.timer_caller;
            delete from fanout.erasure; delete from fanout.erasure_counter; delete from fanout.erased_type;
            delete from fanout.expired_type; delete from fanout.pruned_type; delete from fanout.ignored_append; delete from fanout.queue_receipt; delete from fanout.child_filter;
            delete from fanout.event; delete from fanout.entity; delete from fanout.attachment; delete from fanout.stream;
            delete from fanout.node; delete from fanout.lease; delete from public.host; delete from fanout.incarnation where no > 0;
            delete from fanout.problem;
            do $$ begin if pg_relation_size('fanout.timer') > 0 then truncate fanout.timer; end if; end $$;
            update fanout.incarnation set adopted_at = clock_timestamp(), written_by = default;
            select setval('fanout.outbox_lane_0', 1, false); select setval('fanout.outbox_lane_1', 1, false);
            insert into fanout.stream overriding system value table public.stream;
            insert into fanout.attachment overriding system value table public.attachment;
            insert into fanout.cursor table public.cursor; insert into fanout.lease table public.lease
            """;

    private static final String KEEP = """
            create table public.stream as table fanout.stream; create table public.attachment as table fanout.attachment;
            create table public.cursor as table fanout.cursor; create table public.lease as table fanout.lease
            """;

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final Connection own;
    private final Connection[] slots;
    private final DataSource changed;
    private PostgresStore store;
    private boolean isOpen;

    PostgresHost(TestDatabase database, int slots, UnaryOperator<String> change) throws SQLException {
        this.database = database;
        this.pool = database.pool(4);
        this.changed = ChangedStatements.of(pool, change);
        this.store = PostgresStore.of(changed);
        this.own = database.connect();
        this.slots = new Connection[slots];
        for (int slot = 0; slot < slots; slot++) {
            this.slots[slot] = application();
        }
        execute(own, "create table if not exists public.host (key text primary key, value text not null)");
    }

    /** One of two that wait for each other gives up soon; the server looks for such circles later. */
    private Connection application() throws SQLException {
        Connection connection = database.connect();
        execute(connection, "set deadlock_timeout = '10min'");
        connection.setAutoCommit(false);
        return connection;
    }

    @Override
    public Storage<Connection> fresh() throws SQLException {
        for (Connection slot : slots) {
            slot.rollback();
        }
        if (isOpen) {
            boolean restored = Storage.of(store).leases().survey().incarnation().no() > 0;
            execute(own, EMPTY);
            if (restored) {
                // A store that has seen a later incarnation would take the emptied tables for another restore.
                store.close();
                store = PostgresStore.of(changed);
                Storage.of(store).lifecycle().open(World.declaration());
            }
        } else {
            Storage.of(store).lifecycle().open(World.declaration());
            execute(own, KEEP);
            isOpen = true;
        }
        return Storage.of(store);
    }

    @Override
    public Connection begin(int slot) throws SQLException {
        execute(slots[slot], NEVER);
        return slots[slot];
    }

    @Override
    public void commit(Connection tx) throws SQLException {
        tx.commit();
    }

    @Override
    public void rollback(Connection tx) throws SQLException {
        tx.rollback();
    }

    @Override
    public long id(Connection tx) throws SQLException {
        try (Statement statement = tx.createStatement();
                ResultSet row = statement.executeQuery("select pg_current_xact_id()::text::bigint")) {
            row.next();
            return row.getLong(1);
        }
    }

    @Override
    public void put(Connection tx, String key, String value) throws SQLException {
        String sql = "insert into public.host values (?, ?) on conflict (key) do update set value = excluded.value";
        try (PreparedStatement put = tx.prepareStatement(sql)) {
            put.setString(1, key);
            put.setString(2, value);
            put.executeUpdate();
        }
    }

    @Override
    public Optional<String> get(String key) throws SQLException {
        try (PreparedStatement get = own.prepareStatement("select value from public.host where key = ?")) {
            get.setString(1, key);
            try (ResultSet row = get.executeQuery()) {
                return row.next() ? Optional.of(row.getString(1)) : Optional.empty();
            }
        }
    }

    @Override
    public void age(StreamPartition at, long to, Duration by) throws SQLException {
        String sql = "update fanout.log set committed_at = committed_at - ? * interval '1 second'"
                + " where stream = ? and partition = ? and position < ?";
        try (PreparedStatement age = own.prepareStatement(sql)) {
            age.setLong(1, by.toSeconds());
            age.setInt(2, at.stream());
            age.setInt(3, at.partition());
            age.setLong(4, to);
            age.executeUpdate();
        }
    }

    @Override
    public <R> R run(Connection tx, Meeting meeting, Callable<R> statement) throws Exception {
        if (meeting != Meeting.GIVES_UP) {
            return statement.call();
        }
        Savepoint before = tx.setSavepoint();
        execute(tx, GIVES_UP);
        try {
            R result = statement.call();
            execute(tx, NEVER);
            return result;
        } catch (Exception failure) {
            if (!gaveUp(failure)) {
                throw failure;
            }
            tx.rollback(before);
            throw new BlockedException(failure);
        }
    }

    private static boolean gaveUp(Throwable failure) {
        for (Throwable next = failure; next != null; next = next.getCause()) {
            if (next instanceof SQLException refused && "55P03".equals(refused.getSQLState())) {
                return true;
            }
        }
        return false;
    }

    /** Waits until a slot's transaction waits for a lock, or what it waits for is over. */
    void awaitWaiting(int slot, BooleanSupplier over) throws SQLException {
        int backend = backend(slots[slot]);
        Awaitility.await()
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofMinutes(1))
                .until(() -> over.getAsBoolean() || waits(backend));
    }

    private static int backend(Connection slot) throws SQLException {
        return slot.unwrap(org.postgresql.PGConnection.class).getBackendPID();
    }

    private boolean waits(int backend) throws SQLException {
        String sql = "select exists (select from pg_locks where pid = ? and not granted)";
        try (PreparedStatement ask = own.prepareStatement(sql)) {
            ask.setInt(1, backend);
            try (ResultSet row = ask.executeQuery()) {
                return row.next() && row.getBoolean(1);
            }
        }
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    @Override
    public void close() throws SQLException {
        for (Connection slot : slots) {
            slot.close();
        }
        own.close();
        store.close();
        pool.close();
    }
}
