// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static dev.fanout.spring.boot.transaction.Application.CHILD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.transaction.event.TransactionPhase.AFTER_COMMIT;
import static org.springframework.transaction.event.TransactionPhase.BEFORE_COMMIT;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.fixture.PgBouncer;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.event.TransactionPhase;

/**
 * Concurrent transactions of one event each apply a backlog exactly once and in each entity's order, despite faults.
 *
 * <p>The backlog interleaves versions 1 to 5 of the entities a, b and c in one partition. "a2" names version 2 of a.
 * Holding it keeps the cursor behind events that have committed. The handler does not append, since that would change
 * how its transaction commits.
 */
@Tag("long")
class TransactionPerEventFaultsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration LEASE = Duration.ofSeconds(6);

    private static EmbeddedPostgres server;

    private final TestDatabase database = server.createDatabase();

    @BeforeAll
    static void startServer() {
        server = EmbeddedPostgres.builder().set("wal_keep_size", "1GB").start();
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @BeforeEach
    void createTables() {
        Application.createTables(database);
        database.execute("create table applied (no serial, id text, version int, tx bigint default txid_current())");
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    @ParameterizedTest(name = "jpa={0}")
    @ValueSource(booleans = {false, true})
    void effectsHappenOnceBehindPgBouncer(boolean jpa) throws Exception {
        AtomicBoolean failed = new AtomicBoolean();
        try (PgBouncer bouncer = new PgBouncer(database, "pool_mode = transaction", "server_round_robin = 1");
                HikariDataSource pool = pool(bouncer.jdbcUrl() + "&prepareThreshold=0", database.user());
                Application app = start(pool, jpa, (event, phase) -> {
                    if (event.equals("a2") && phase == BEFORE_COMMIT && !failed.getAndSet(true)) {
                        throw new IllegalStateException("rolls back once");
                    }
                })) {
            appendBacklog(app);

            assertAppliedOnceInOrder(app, database, jpa);
            assertThat(failed).isTrue();
        }
    }

    @ParameterizedTest(name = "jpa={0}")
    @ValueSource(booleans = {false, true})
    void aPromotionRepeatsOnlyTheLostCommits(boolean jpa) throws Exception {
        Hold replicated = new Hold(BEFORE_COMMIT, "a2", "b3", "c4");
        Hold inFlight = new Hold(BEFORE_COMMIT, "a4");
        try (TcpProxy replication = TcpProxy.inFrontOf(database.jdbcUrl());
                EmbeddedPostgres standby =
                        EmbeddedPostgres.builder().standbyOf(replication.port()).start();
                TcpProxy address = TcpProxy.inFrontOf(database.jdbcUrl());
                HikariDataSource pool = pool(address.jdbcUrl(), database.user());
                Application app = start(pool, jpa, replicated.andThen(inFlight));
                replicated;
                inFlight) {
            TestDatabase promoted = standby.database(database.name());
            appendBacklog(app);
            await().ignoreExceptions()
                    .untilAsserted(() -> assertThat(effects(promoted)).isEqualTo("a1 b12 c123"));
            replication.refuse();
            replicated.release();
            inFlight.awaitReached();
            awaitEffects(database, "a123 b12345 c12345");
            assertThat(effects(promoted)).isEqualTo("a1 b12 c123");

            address.moveTo(promoted.jdbcUrl());
            pool.getHikariPoolMXBean().softEvictConnections();
            assertThat(promoted.text("select pg_promote()")).isEqualTo("t");
            inFlight.release();

            assertAppliedOnceInOrder(app, promoted, jpa);
        }
    }

    @ParameterizedTest(name = "jpa={0}")
    @ValueSource(booleans = {false, true})
    void aRestoreRepeatsOnlyTheCommitsAfterTheCopy(boolean jpa) throws Exception {
        Hold copied = new Hold(BEFORE_COMMIT, "a2", "b4");
        String copy = database.name() + "_copy";
        try (TcpProxy address = TcpProxy.inFrontOf(database.jdbcUrl());
                HikariDataSource pool = pool(address.jdbcUrl(), database.user());
                Application app = start(pool, jpa, copied);
                copied) {
            appendBacklog(app);
            awaitEffects(database, "a1 b123 c12345");
            // PostgreSQL copies only a database without sessions.
            address.refuse();
            database.terminateBackends();
            administer("create database " + copy + " template " + database.name());
            address.resume();
            pool.getHikariPoolMXBean().softEvictConnections();
            copied.release();
            awaitEffects(database, "a12345 b12345 c12345");

            address.refuse();
            administer("drop database " + database.name() + " with (force)");
            administer("alter database " + copy + " rename to " + database.name());
            TestDatabase restored = server.database(database.name());
            assertThat(effects(restored)).isEqualTo("a1 b123 c12345");
            address.resume();
            pool.getHikariPoolMXBean().softEvictConnections();

            assertAppliedOnceInOrder(app, restored, jpa);
        }
    }

    @ParameterizedTest(name = "jpa={0}")
    @ValueSource(booleans = {false, true})
    void effectsHappenOnceAfterAKillBeforeOneCommitAndAfterAnother(boolean jpa) throws Exception {
        try (ChildJvm child = ChildJvm.running(Child.class)
                .options("-Xmx256m")
                .arguments(database.jdbcUrl(), database.user(), "" + jpa)
                .start()) {
            child.awaitLine("reached both commits", TIMEOUT.multipliedBy(3));
            awaitEffects(database, "a1 b123 c12345");
            child.kill();
        }
        try (Application app = start(database.pool(10), jpa, (event, phase) -> {})) {
            assertAppliedOnceInOrder(app, database, jpa);
        }
    }

    private static Application start(
            HikariDataSource pool, boolean jpa, BiConsumer<String, TransactionPhase> observer) {
        return new Application(
                pool, jpa, LEASE, child -> child.transactionPerEvent().concurrency(4), (app, event) -> {
                    String id = event.entity().id();
                    app.jdbc.update("insert into applied (id, version) values (?, ?)", id, event.version());
                    if (jpa) {
                        app.deposit(id, 1);
                    }
                    app.context.publishEvent(
                            new Services.Phases(phase -> observer.accept(id + event.version(), phase)));
                });
    }

    private static HikariDataSource pool(String url, String user) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setUsername(user);
        return pool;
    }

    private static void appendBacklog(Application app) throws Exception {
        app.append(Collections.nCopies(5, List.of("a", "b", "c")).stream()
                .flatMap(List::stream)
                .toArray(String[]::new));
    }

    /** Delivers a sixth version after the backlog, so that a late repetition cannot follow the assertions. */
    private static void assertAppliedOnceInOrder(Application app, TestDatabase target, boolean jpa) throws Exception {
        awaitEffects(target, "a12345 b12345 c12345");
        for (Appended last : app.append("a", "b", "c")) {
            assertThat(app.fanout.awaitApplied(CHILD, last, TIMEOUT)).isEqualTo(Applied.APPLIED);
        }
        assertThat(effects(target)).isEqualTo("a123456 b123456 c123456");
        assertThat(target.number("select count(distinct tx) from applied")).isEqualTo(18);
        assertThat(target.column("select balance from account")).isEqualTo(jpa ? List.of("6", "6", "6") : List.of());
    }

    /** Returns each entity's id, followed by its versions in the order of their effects. */
    private static String effects(TestDatabase target) {
        return String.join(
                " ",
                target.column(
                        "select id || string_agg(version::text, '' order by no) from applied group by id order by id"));
    }

    private static void awaitEffects(TestDatabase target, String expected) {
        await().untilAsserted(() -> assertThat(effects(target)).isEqualTo(expected));
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(TIMEOUT);
    }

    private static void administer(String sql) throws SQLException {
        try (Connection connection = server.connect(server.maintenanceDatabase());
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Blocks the transactions of some events in one phase, until it is released. */
    private static final class Hold implements BiConsumer<String, TransactionPhase>, AutoCloseable {

        private final TransactionPhase stop;
        private final Set<String> events;
        private final Set<String> reached = ConcurrentHashMap.newKeySet();
        private final CompletableFuture<Void> released = new CompletableFuture<>();

        Hold(TransactionPhase stop, String... events) {
            this.stop = stop;
            this.events = Set.of(events);
        }

        @Override
        public void accept(String event, TransactionPhase phase) {
            if (phase == stop && events.contains(event)) {
                reached.add(event);
                released.join();
            }
        }

        void awaitReached() {
            await().until(() -> reached.containsAll(events));
        }

        void release() {
            released.complete(null);
        }

        @Override
        public void close() {
            release();
        }
    }

    /** Stops before the commit of a2 and after that of b3, and waits there to be killed. */
    public static final class Child {

        private Child() {}

        public static void main(String[] arguments) throws Exception {
            Hold before = new Hold(BEFORE_COMMIT, "a2");
            Hold after = new Hold(AFTER_COMMIT, "b3");
            appendBacklog(
                    start(pool(arguments[0], arguments[1]), Boolean.parseBoolean(arguments[2]), before.andThen(after)));
            before.awaitReached();
            after.awaitReached();
            System.out.println("reached both commits");
            new CountDownLatch(1).await();
        }
    }
}
