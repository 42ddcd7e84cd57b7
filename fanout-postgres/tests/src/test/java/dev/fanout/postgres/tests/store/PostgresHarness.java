// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.store;

import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.contract.Harness;
import dev.fanout.testkit.internal.DocumentChangeRows;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * The class's database, emptied for one test of the contract, with as many nodes on it as the test wants, each with a pool of
 * two. The pools outlast the test: a new session takes longer to plan the store's statements than a test takes.
 */
final class PostgresHarness implements Harness<Connection>, DocumentChangeRows {

    /**
     * Makes it as it was migrated, in milliseconds, where a new database for each test would take a tenth of a second. The session
     * of a store that was closed may still hold a lane.
     */
    private static final String EMPTY = """
            do $$
            declare
                name text;
            begin
                perform pg_terminate_backend(pid, 5000) from pg_stat_activity
                  where datname = current_database() and backend_type = 'client backend' and pid <> pg_backend_pid()
                    and pid in (select pid from pg_locks where locktype = 'advisory');
                set local session_replication_role = replica; -- so that foreign keys ask for no order
                for name in
                    select format('%I.%I', schemaname, tablename) from pg_tables
                     where schemaname in ('fanout', 'public') and tablename not in ('flyway_schema_history', 'incarnation')
                loop
                    execute 'delete from ' || name;
                end loop;
                delete from fanout.incarnation where no > 0; -- the first is the migration's
                perform setval(format('%I.%I', schemaname, sequencename)::regclass, start_value, false) from pg_sequences;
            end $$""";

    /** More than any test has open at once. */
    private static final int TRANSACTIONS = 32;

    private final TestDatabase database;
    private final Pools pools;
    private final List<PostgresStore> stores = new ArrayList<>();
    private final List<Connection> open = new ArrayList<>();

    /**
     * What all tests of a class connect by; closed with its database.
     *
     * @param cleaner empties the database
     * @param application for the application's transactions
     * @param nodes for the nth node of a test, as far as one had so many
     */
    record Pools(DataSource cleaner, DataSource application, List<DataSource> nodes) {

        static Pools of(TestDatabase database) {
            return new Pools(database.pool(1), database.pool(TRANSACTIONS), new ArrayList<>());
        }
    }

    PostgresHarness(TestDatabase database, Pools pools) throws SQLException {
        this.database = database;
        this.pools = pools;
        try (Connection cleaner = pools.cleaner().getConnection();
                Statement statement = cleaner.createStatement()) {
            statement.execute(EMPTY);
        }
    }

    @Override
    public Storage<Connection> connect() {
        if (pools.nodes().size() == stores.size()) {
            pools.nodes().add(database.pool(2));
        }
        PostgresStore store = PostgresStore.of(pools.nodes().get(stores.size()));
        stores.add(store);
        return Storage.of(store);
    }

    @Override
    public Connection begin() throws SQLException {
        Connection tx = pools.application().getConnection();
        tx.setAutoCommit(false);
        open.add(tx);
        return tx;
    }

    @Override
    public void commit(Connection tx) throws SQLException {
        tx.commit();
        tx.close();
    }

    @Override
    public void rollback(Connection tx) throws SQLException {
        tx.rollback();
        tx.close();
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
        try (PreparedStatement put = tx.prepareStatement(
                "insert into public.host values (?, ?)" + " on conflict (key) do update set value = excluded.value")) {
            put.setString(1, key);
            put.setString(2, value);
            put.executeUpdate();
        }
    }

    @Override
    public Optional<String> get(String key) {
        return database.column("select value from public.host where key = ?", key).stream()
                .findFirst();
    }

    @Override
    public void insertChange(String definition, String dependency, Duration age) {
        database.column(
                "insert into fanout.document_change (definition, dependency, keys, written_at)"
                        + " values (?, ?, '{1}', clock_timestamp() - ?::interval) returning dependency",
                definition, dependency, age.toString());
    }

    @Override
    public List<String> takeChanges(String definition, int limit) {
        return database.column("select dependency from fanout.document_take_changes(?, ?)", definition, limit);
    }

    @Override
    public void close() throws SQLException {
        for (Connection tx : open) {
            tx.close();
        }
        stores.forEach(PostgresStore::close);
    }
}
