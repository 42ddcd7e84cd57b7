// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.internal.jdbc.CopyGuard;
import dev.fanout.postgres.internal.jdbc.PooledConnectionRunner;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;
import org.postgresql.jdbc.AutoSave;

/** Each driver option, server setting and database encoding either works or is refused by name. */
@FanoutTest
@Tag("long")
class ConnectionOptionsTest {

    /** More than the driver's default prepareThreshold, after which it sends statements differently. */
    private static final int ROUNDS = 8;

    private static final String ID = "it's a \\ \"NULL\", {é}?";
    private static final String CAUSE = "price must be in € \\ é 😀";

    private final TestDatabase database;

    ConnectionOptionsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void reset() {
        database.execute("drop schema if exists fanout cascade");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "preferQueryMode=simple",
                "preferQueryMode=extendedForPrepared",
                "preferQueryMode=extendedCacheEverything",
                "autosave=always&options=-c default_transaction_isolation=repeatable\\ read",
                "autosave=always&cleanupSavepoints=true",
                "autosave=conservative&options=-c default_transaction_isolation=serializable"
                        + " -c default_transaction_deferrable=on",
                "prepareThreshold=-1",
                "prepareThreshold=0&preparedStatementCacheQueries=0",
                "prepareThreshold=1",
                "stringtype=unspecified",
                "binaryTransfer=false",
                "defaultRowFetchSize=1&adaptiveFetch=true&maxResultBuffer=10M",
                "reWriteBatchedInserts=true&escapeSyntaxCallMode=call&currentSchema=missing&readOnlyMode=always"
                        + "&disableColumnSanitiser=true&quoteReturningIdentifiers=false&unknownLength=1"
                        + "&logServerErrorDetail=false&convertBooleanToNumeric=true&allowEncodingChanges=true"
                        + "&hideUnprivilegedObjects=true&assumeMinServerVersion=15&queryTimeout=60",
                "options=-c DateStyle=German,DMY -c IntervalStyle=sql_standard -c TimeZone=Pacific/Chatham"
                        + " -c extra_float_digits=-15 -c bytea_output=escape -c lc_messages=C",
                "options=-c transform_null_equals=on -c quote_all_identifiers=on -c backslash_quote=off"
                        + " -c search_path=pg_catalog -c client_min_messages=debug1 -c row_security=off"
                        + " -c statement_timeout=60s -c lock_timeout=60s -c plan_cache_mode=force_custom_plan"
            })
    void everything_works_with(String options) throws Exception {
        try (HikariDataSource pool = pool(database.name(), options)) {
            assertThat(deliverEverywhere(pool)).isEqualTo(CAUSE);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "preferQueryMode=simple",
                "preferQueryMode=extendedCacheEverything",
                "stringtype=unspecified",
                "prepareThreshold=-1",
                "autosave=always",
                "defaultRowFetchSize=1"
            })
    void a_stale_relay_publishes_nothing_with(String options) throws Exception {
        try (HikariDataSource pool = pool(database.name(), options);
                Shop shop = Shop.on(pool)) {
            Storage.of(shop.store()).appends().inTransaction(tx -> shop.append(tx, "a", "asset.created"));
            Outbox.Request stale = new Outbox.Request(
                    new Lease("lane/0", 1, 1), 0, Frontier.START, true, true, 10, 1 << 20, true, Map.of(), false);
            for (int i = 0; i < ROUNDS; i++) {
                assertThatThrownBy(() -> Storage.of(shop.store()).outbox().publish(stale))
                        .isInstanceOf(FencedException.class);
            }
            assertThat(database.number("select count(*) from fanout.log")).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"preferQueryMode=simple", "stringtype=unspecified", "prepareThreshold=-1"})
    void chained_statements_share_a_transaction_with(String options) {
        try (HikariDataSource pool = pool(database.name(), options)) {
            SchemaName schema = new SchemaName("fanout");
            PooledConnectionRunner connectionRunner = new PooledConnectionRunner(
                    pool, () -> Engines.PATIENCE, new CopyGuard(schema, new Statements(schema)));
            for (int i = 0; i < ROUNDS; i++) {
                String seen = connectionRunner.autocommit("reading a local setting", ConnectionOptionsTest::setAndRead);
                assertThat(seen).as("execution %d", i).isEqualTo("set");
            }
        }
    }

    private static String setAndRead(Connection connection) throws SQLException {
        try (PreparedStatement statement =
                connection.prepareStatement("select set_config('test.mark', ?, true); select current_setting(?)")) {
            statement.setString(1, "set");
            statement.setString(2, "test.mark");
            statement.execute();
            statement.getMoreResults();
            try (ResultSet row = statement.getResultSet()) {
                row.next();
                return row.getString(1);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "readOnly=true, readOnly",
        "readOnly=true&readOnlyMode=ignore, readOnly",
        "options=-c default_transaction_read_only=on, default_transaction_read_only",
        "options=-c array_nulls=off, array_nulls",
        "options=-c standard_conforming_strings=off, standard_conforming_strings"
    })
    void build_refuses(String options, String name) {
        try (HikariDataSource pool = pool(database.name(), options)) {
            pool.setReadOnly(options.startsWith("readOnly"));
            assertThatThrownBy(() -> Engines.on(pool).build())
                    .isInstanceOf(StartRefusedException.class)
                    .hasMessageContaining(name);
        }
    }

    @Test
    void an_installed_schema_works_without_standard_conforming_strings() throws Exception {
        Engines.on(database.dataSource(), 2).build().close();
        try (HikariDataSource pool = pool(database.name(), "options=-c standard_conforming_strings=off")) {
            assertThat(deliverEverywhere(pool)).isEqualTo(CAUSE);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "LATIN1, price must be in <U+20AC> \\ é <U+1F600>",
        "WIN1252, price must be in € \\ é <U+1F600>",
        "LATIN5, price must be in <U+20AC> \\ <U+00E9> <U+1F600>",
        "SQL_ASCII, price must be in € \\ é 😀"
    })
    void a_cause_is_stored_in_any_encoding(String encoding, String stored) throws Exception {
        try (TestDatabase other = inEncoding(encoding);
                HikariDataSource pool = pool(other.name(), "")) {
            assertThat(deliverEverywhere(pool)).isEqualTo(stored);
        }
    }

    @Test
    void build_refuses_an_encoding_that_cannot_hold_the_migrations() {
        try (TestDatabase other = inEncoding("LATIN2")) {
            assertThatThrownBy(() -> Engines.on(other.dataSource()).build())
                    .isInstanceOf(StartRefusedException.class)
                    .hasMessageContainingAll("server_encoding", "LATIN2");
        }
    }

    @Test
    void an_append_that_the_encoding_cannot_hold_is_refused_with_the_remedy() {
        try (TestDatabase other = inEncoding("LATIN1");
                Fanout<Connection> fanout = Engines.on(other.dataSource()).build()) {
            assertThatThrownBy(() -> Engines.append(fanout, "€"))
                    .isInstanceOf(FanoutException.class)
                    .hasMessageContainingAll("server_encoding", "LATIN1", "use a UTF8 database");
        }
    }

    @Test
    void a_backlog_larger_than_maxResultBuffer_is_delivered() throws Exception {
        Diary diary = new Diary();
        String payload = "\"" + "x".repeat(20_000) + "\"";
        try (HikariDataSource pool = pool(database.name(), "maxResultBuffer=200K");
                Fanout<Connection> fanout = Engines.started(pool, diary)) {
            fanout.inTransaction(tx -> fanout.append(
                    tx,
                    IntStream.range(0, 40)
                            .mapToObj(i -> Append.to("asset", "a" + i).eventJson("asset.described", payload))
                            .toList()));
            diary.awaitSize(40);
            diary.assertToldOnceInOrder();
        }
    }

    @Test
    void the_application_keeps_its_driver_options() throws Exception {
        List<Object> seen = new CopyOnWriteArrayList<>();
        try (HikariDataSource pool = pool(database.name(), "autosave=always&defaultRowFetchSize=7");
                Fanout<Connection> fanout = Engines.on(pool)
                        .child(
                                "search",
                                child -> child.of(Engines.STREAM).transactional((event, tx) -> {
                                    seen.add(options(tx));
                                    return Outcome.applied();
                                }))
                        .build()) {
            fanout.start();
            Engines.append(fanout, "a");
            await().atMost(Engines.PATIENCE).until(() -> !seen.isEmpty());
            seen.add(fanout.inTransaction(ConnectionOptionsTest::options));
        }
        assertThat(seen).containsOnly(List.of(AutoSave.ALWAYS, 7));
    }

    private static List<Object> options(Connection connection) throws SQLException {
        PGConnection driver = connection.unwrap(PGConnection.class);
        return List.of(driver.getAutosave(), driver.getDefaultFetchSize());
    }

    /** Runs events through every kind of child, and returns a parked entity's cause as it was stored. */
    private static String deliverEverywhere(HikariDataSource pool) throws Exception {
        List<Event> delivered = new CopyOnWriteArrayList<>();
        try (Fanout<Connection> fanout = Engines.on(pool, 2).stream("copies", stream -> stream)
                .child("copy", child -> child.of(Engines.STREAM).stream("copies"))
                .child(
                        "search",
                        child -> child.of("copies").delay(Duration.ofMillis(1)).projection(event -> {
                            delivered.add(event);
                            return Outcome.applied();
                        }))
                .child(
                        "prices",
                        child -> child.of(Engines.STREAM)
                                .transactional((event, tx) ->
                                        event.entity().id().equals("bad") ? Outcome.park(CAUSE) : touch(tx)))
                .child("reviews", child -> child.of(Engines.STREAM).queue())
                .build()) {
            fanout.start();
            Queue queue = fanout.queue("reviews");
            queue.register(InstanceSpec.of("x").fromBeginning());
            Append one = Append.to("asset", ID).eventJson("asset.renamed", "{\"name\": \"\\\\ ' ?\"}");
            for (int i = 0; i < ROUNDS; i++) {
                fanout.inTransaction(tx -> fanout.append(tx, one));
                assertThat(queue.acknowledge(claim(queue)).complete()).isTrue();
            }
            fanout.inTransaction(tx -> fanout.append(
                    tx,
                    List.of(Engines.renamed("bad"), one.header("h", ID).key("k").eventJson("asset.seen", "1"))));
            assertThat(queue.fail(claim(queue), CAUSE).complete()).isTrue();
            await().atMost(Engines.PATIENCE).until(() -> delivered.size() >= ROUNDS + 3);
            await().atMost(Engines.PATIENCE)
                    .until(() -> !fanout.children().parked("prices").isEmpty());

            List<Event> own = delivered.stream()
                    .filter(event -> event.entity().id().equals(ID))
                    .distinct()
                    .toList();
            assertThat(own).hasSize(ROUNDS + 2);
            assertThat(own.get(0).payload().json()).isEqualTo("{\"name\": \"\\\\ ' ?\"}");
            assertThat(own.get(0).occurredAt())
                    .isBetween(Instant.now().minusSeconds(600), Instant.now().plusSeconds(600));
            assertThat(own.get(ROUNDS).headers()).isEqualTo(Map.of("h", ID));
            assertThat(fanout.status().children()).hasSize(7);
            assertThat(queue.depths(10)).hasSize(1);
            return fanout.children().parked("prices").get(0).cause();
        }
    }

    private static Outcome touch(Connection tx) throws SQLException {
        try (Statement statement = tx.createStatement()) {
            statement.execute("select 1");
        }
        return Outcome.applied();
    }

    private static List<Queue.Item> claim(Queue queue) {
        return await().atMost(Engines.PATIENCE)
                .pollInterval(Duration.ofMillis(10))
                .until(() -> queue.claim(1, Duration.ofMinutes(5)), items -> !items.isEmpty());
    }

    private TestDatabase inEncoding(String encoding) {
        String name = database.name() + "_encoded";
        database.execute("create database " + name + " template template0 locale 'C' encoding '" + encoding + "'");
        return database.server().database(name);
    }

    private HikariDataSource pool(String name, String options) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(database.server().jdbcUrl(name));
        pool.setUsername(database.user());
        pool.setPassword(database.password());
        pool.setMaximumPoolSize(3);
        pool.setMinimumIdle(0);
        for (String option : options.split("&", -1)) {
            int equals = option.indexOf('=');
            if (equals > 0) {
                pool.addDataSourceProperty(option.substring(0, equals), option.substring(equals + 1));
            }
        }
        return pool;
    }
}
