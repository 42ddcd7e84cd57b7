// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.order;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks which timeouts hold the partition of a projection that values each order at the price of the moment. */
@FanoutTest
@Tag("long")
class JoinedTimeoutTest {

    /** How the projection receives events, and how it reports an {@link SQLException}. */
    enum Handler {
        THROWS,
        RETURNS_FAILED,
        BATCH_THROWS,
        BATCH_RETURNS_FAILED
    }

    private interface Step {
        void run(Connection tx) throws Exception;
    }

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final AtomicInteger failures = new AtomicInteger();
    private final AtomicInteger priceCalls = new AtomicInteger();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();
    private Fanout<Connection> fanout;
    private volatile Step beforePrice = tx -> {};

    JoinedTimeoutTest(TestDatabase database) {
        database.reset();
        database.execute("""
                drop table if exists price, valued;
                create table price (cents int);
                create table valued (id int primary key, cents int);
                insert into price values (0)""");
        this.database = database;
        this.pool = database.pool(6);
    }

    @AfterEach
    void close() {
        released.complete(true);
        try (pool) {
            fanout.close();
        }
    }

    /** The lock allows reads, so only the hold keeps an order from the old price. */
    @ParameterizedTest
    @EnumSource
    void a_lock_that_outlasts_the_timeout_changes_no_result(Handler handler) throws Exception {
        start(handler, Settings.defaults());
        try (Connection migration = database.connect()) {
            migration.setAutoCommit(false);
            execute(migration, "lock table price in share mode");
            sell(3);
            assertHeld();
            migration.rollback();
        }

        assertRight();
    }

    @Test
    void a_second_pool_that_times_out_holds_its_tenant() throws Exception {
        start(Handler.THROWS, Settings.defaults());
        try (HikariDataSource second = database.pool(1)) {
            Connection taken = second.getConnection();
            second.getHikariConfigMXBean().setConnectionTimeout(250);
            beforePrice = tx -> second.getConnection().close();
            try (taken) {
                sell(3);
                assertHeld();
            }

            assertRight();
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_second_pool_that_is_full_until_the_interrupt_holds_its_tenant(Handler handler) throws Exception {
        start(handler, Settings.defaults());
        try (HikariDataSource second = database.pool(1)) {
            Connection taken = second.getConnection();
            beforePrice = tx -> second.getConnection().close();
            try (taken) {
                sell(3);
                assertHeld();
            }

            assertRight();
        }
    }

    @Test
    void such_an_exception_without_a_timeout_holds_its_tenant() throws Exception {
        start(Handler.THROWS, Settings.defaults());
        beforePrice = tx -> {
            throw new SQLException("interrupted by the application", new InterruptedException());
        };
        sell(1);

        assertOrderWaits();
    }

    @Test
    void a_call_that_hangs_outside_the_database_holds_its_tenant() throws Exception {
        start(Handler.THROWS, Settings.defaults());
        beforePrice = tx -> released.get();
        sell(1);

        assertOrderWaits();
    }

    /** The first statement gets the server's reason for ending the session, and the next finds a closed connection. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_call_that_ignores_the_interrupt_until_it_has_lost_its_connection_holds_its_tenant(boolean checksConnection)
            throws Exception {
        start(Handler.THROWS, Settings.defaults().leaseLength(Duration.ofSeconds(6)));
        beforePrice = tx -> {
            hangUntilDisconnected(tx);
            if (checksConnection) {
                assertThat(tx.isValid(1)).isFalse();
            }
        };
        sell(1);

        assertOrderWaits();
        assertThat(failures).as("statements on a lost connection").hasPositiveValue();
    }

    private void hangUntilDisconnected(Connection tx) throws SQLException {
        int backend;
        try (Statement statement = tx.createStatement();
                ResultSet row = statement.executeQuery("select pg_backend_pid()")) {
            row.next();
            backend = row.getInt(1);
        }
        // Unlike get, join ignores an interrupt.
        CompletableFuture.runAsync(() -> await().atMost(Engines.PATIENCE)
                        .until(() -> released.isDone()
                                || database.number("select count(*) from pg_stat_activity where pid = ?", backend)
                                        == 0))
                .join();
    }

    private void assertHeld() {
        await().atMost(Engines.PATIENCE).until(() -> failures.get() >= 4 || !rows().isEmpty());
        assertThat(rows()).as("orders that passed their price").isEmpty();
    }

    private void assertRight() {
        Drained.await(fanout, Engines.PATIENCE);
        assertThat(rows()).containsExactly("1=1", "2=2", "3=3");
        assertThat(fanout.status().problems()).isEmpty();
    }

    private void assertOrderWaits() {
        await().atMost(Engines.PATIENCE).until(() -> priceCalls.get() >= 3 || !rows().isEmpty());
        assertThat(rows()).as("orders that passed their price").isEmpty();
        assertThat(fanout.status().problems()).extracting(Status.Problem::kind).doesNotContain("order_broken");
    }

    private List<String> rows() {
        return database.column("select id || '=' || cents from valued order by id");
    }

    /** Appends prices from 1 cent, each followed by an order whose id is that price. */
    private void sell(int orders) throws Exception {
        for (int cents = 1; cents <= orders; cents++) {
            List<Append> sale = List.of(
                    Append.to(new EntityRef("acme", "product", "p")).event("product.priced", cents),
                    Append.to(new EntityRef("acme", "order", "" + cents)).event("order.placed", cents));
            fanout.inTransaction(tx -> fanout.append(tx, sale));
        }
    }

    private void start(Handler handler, Settings settings) {
        TransactionalProjection<Connection> projection = switch (handler) {
            case THROWS -> this::write;
            case RETURNS_FAILED -> this::writeOrFail;
            case BATCH_THROWS -> inBatches(this::write);
            case BATCH_RETURNS_FAILED -> inBatches(this::writeOrFail);
        };
        fanout = Fanout.builder(PostgresStore.of(pool)).settings(settings).stream(
                        "sales", stream -> stream.entities("product", "order"))
                .child(
                        "values",
                        child -> child.of("sales")
                                .timeout(Duration.ofMillis(700))
                                .transactional(projection))
                .build();
        fanout.start();
    }

    private static TransactionalProjection<Connection> inBatches(TransactionalProjection<Connection> single) {
        return new TransactionalProjection<>() {
            @Override
            public Outcome apply(Event event, Connection tx) throws Exception {
                return single.apply(event, tx);
            }

            @Override
            public List<Outcome> apply(List<Event> events, Connection tx) throws Exception {
                List<Outcome> outcomes = new ArrayList<>();
                for (Event event : events) {
                    Outcome outcome = single.apply(event, tx);
                    outcomes.add(outcome);
                    if (!outcome.acknowledged()) {
                        break;
                    }
                }
                return outcomes;
            }
        };
    }

    private Outcome writeOrFail(Event event, Connection tx) throws Exception {
        try {
            return write(event, tx);
        } catch (SQLException failure) {
            return Outcome.failed(failure);
        }
    }

    private Outcome write(Event event, Connection tx) throws Exception {
        int cents = event.payload().as(Integer.class);
        try {
            if (event.entity().type().equals("product")) {
                priceCalls.incrementAndGet();
                beforePrice.run(tx);
                execute(tx, "update price set cents = " + cents);
            } else {
                execute(tx, "insert into valued select " + cents + ", cents from price");
            }
        } catch (SQLException failure) {
            failures.incrementAndGet();
            throw failure;
        }
        return Outcome.applied();
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
