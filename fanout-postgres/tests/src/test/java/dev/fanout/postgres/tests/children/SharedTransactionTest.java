// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** A transactional projection records each order and sends a mail, which a rollback would repeat. */
@FanoutTest
@Tag("long")
class SharedTransactionTest {

    private static final int ORDERS = 80;

    private final TestDatabase database;
    private final List<Integer> mails = new CopyOnWriteArrayList<>();
    private final AtomicInteger conflicts = new AtomicInteger();
    private HikariDataSource pool;
    private UnaryOperator<DataSource> wrapper = source -> source;
    private int poolSize = 4;
    private volatile CompletableFuture<Boolean> poolHasRoom = CompletableFuture.completedFuture(true);

    private interface Work {
        void run(int order, Connection tx) throws SQLException;
    }

    SharedTransactionTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() {
        database.reset();
        database.execute("create table handled (id int primary key, tx bigint default txid_current());"
                + " create table counter as select 0 as attempts, 0 as successes");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_slow_statement_repeats_no_call(boolean unwrap) throws Exception {
        deliver(
                child -> child,
                (order, tx) -> execute(
                        unwrap ? (Connection) tx.unwrap(PGConnection.class) : tx,
                        "select pg_sleep(" + (order % 20 == 10 ? 0.25 : 0) + ")"));

        assertThat(mails).hasSize(ORDERS);
        assertThat(conflicts).hasValue(0);
        assertThat(transactions()).isLessThan(ORDERS);
    }

    @Test
    void a_second_connection_that_waits_for_an_earlier_event_is_released_and_reported() throws Exception {
        deliver(child -> child, this::countAttempt);

        assertThat(database.number("select successes from counter")).isEqualTo(ORDERS);
        assertThat(conflicts).hasPositiveValue();
        assertThat(mails).hasSize(ORDERS + 2 * conflicts.get());
    }

    @Test
    void a_transaction_per_event_shares_no_lock_and_no_setting() throws Exception {
        deliver(ChildSpec::transactionPerEvent, (order, tx) -> {
            countAttempt(order, tx);
            execute(
                    tx,
                    "create temporary table scratch () on commit drop; set " + (order % 2 == 0 ? "local" : "")
                            + " role pg_monitor");
        });

        assertThat(mails).hasSize(ORDERS);
        assertThat(transactions()).isEqualTo(ORDERS);
    }

    @Test
    void a_rollback_leaves_no_session_lock_in_the_pool() throws Exception {
        AtomicInteger sessionLocks = new AtomicInteger();
        deliver(child -> child, (order, tx) -> {
            execute(tx, "select pg_advisory_lock_shared(7)");
            try {
                countAttempt(order, tx);
            } finally {
                execute(tx, "select pg_advisory_unlock_shared(7)");
            }
            sessionLocks.addAndGet(
                    (int) database.number("select count(*) from pg_locks where locktype = 'advisory' and objid = 7"));
        });

        assertThat(conflicts).hasPositiveValue();
        assertThat(sessionLocks).hasValue(0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_exhausted_pool_of_another_vendor_neither_fakes_nor_hides_a_conflict(boolean conflict) throws Exception {
        wrapper = this::hideVendor;
        AtomicBoolean exhausted = new AtomicBoolean();
        deliver(child -> child, (order, tx) -> {
            execute(tx, "update counter set successes = successes + 1");
            if (exhausted.get()) {
                return;
            }
            try (Statement query = tx.createStatement();
                    ResultSet second = query.executeQuery("select from handled where tx = txid_current() offset 1")) {
                if (!second.next()) {
                    return;
                }
            }
            exhausted.set(true);
            poolHasRoom = new CompletableFuture<>();
            try (Connection second = pool.getConnection()) {
                execute(second, conflict ? "update counter set attempts = 1" : "select pg_sleep(1)");
            } finally {
                poolHasRoom.complete(true);
            }
        });

        assertThat(exhausted).isTrue();
        assertThat(conflicts).hasValue(conflict ? 1 : 0);
    }

    @Test
    void a_small_pool_of_another_vendor_does_not_stall_the_second_connection() throws Exception {
        wrapper = this::hideVendor;
        poolSize = 2;
        deliver(child -> child, this::countAttempt);

        assertThat(conflicts).hasPositiveValue();
        assertThat(mails).hasSize(ORDERS + 2 * conflicts.get());
    }

    /** Returns a data source that cannot be unwrapped, and lends nothing until {@link #poolHasRoom} completes. */
    private DataSource hideVendor(DataSource target) {
        return (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "isWrapperFor" -> false;
                    case "getConnection" -> {
                        poolHasRoom.join();
                        yield target.getConnection();
                    }
                    default -> method.invoke(target, arguments);
                });
    }

    private void countAttempt(int unusedOrder, Connection tx) throws SQLException {
        try (Connection second = pool.getConnection()) {
            execute(second, "update counter set attempts = attempts + 1");
        }
        execute(tx, "update counter set successes = successes + 1");
    }

    private long transactions() {
        return database.number("select count(distinct tx) from handled");
    }

    private void deliver(UnaryOperator<ChildSpec<Connection>> options, Work work) throws Exception {
        try (HikariDataSource opened = database.pool(poolSize);
                Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(wrapper.apply(opened)))
                        .listener(new FanoutListener() {
                            @Override
                            public void conflicted(String child, int partition) {
                                conflicts.incrementAndGet();
                            }
                        })
                        .stream("orders", stream -> stream.entities("order").partitions(1))
                        .child(
                                "mail",
                                child -> options.apply(child.of("orders").transactional((event, tx) -> {
                                    int order = event.payload().as(Integer.class);
                                    execute(tx, "insert into handled values (" + order + ")");
                                    mails.add(order);
                                    work.run(order, tx);
                                    return Outcome.applied();
                                })))
                        .build()) {
            pool = opened;
            List<Append> orders = IntStream.range(0, ORDERS)
                    .mapToObj(order -> Append.to("order", "o" + order % 30).event("placed", order))
                    .toList();
            fanout.inTransaction(tx -> fanout.append(tx, orders));
            fanout.start();
            Drained.await(fanout, Duration.ofSeconds(40));
        }
        assertThat(database.number("select count(*) from handled")).isEqualTo(ORDERS);
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
