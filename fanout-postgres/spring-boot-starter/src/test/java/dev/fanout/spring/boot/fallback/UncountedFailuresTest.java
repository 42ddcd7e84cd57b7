// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.fallback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.internal.call.HandlerEntry;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.fallback.Shop.Journal;
import dev.fanout.spring.boot.fallback.Shop.Placed;
import dev.fanout.spring.boot.fallback.Shop.Shipped;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.Transactional;

/** Checks which failures of a Spring handler use up its {@code maxAttempts}. */
@FanoutTest
@Tag("long")
class UncountedFailuresTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> CALLS = new CopyOnWriteArrayList<>();

    /** The number of times that a read-only transaction, or a scoped bean, is still refused. */
    private static final AtomicInteger REFUSALS = new AtomicInteger();

    abstract static class Handlers {
        public void failed(Placed purchase, String cause) {
            CALLS.add("fallback");
        }
    }

    static class WithLockTimeout extends Handlers {
        @Autowired
        Journal journal;

        @Autowired
        JdbcTemplate jdbc;

        @Transactional
        @FanoutHandler(value = "charge", maxAttempts = "2", fallback = "failed")
        public void charge(Placed purchase) {
            CALLS.add("charge");
            jdbc.execute("set local lock_timeout = '20ms'");
            journal.write(purchase.id(), "paid");
        }
    }

    static class LosesItsSession extends Handlers {
        @Autowired
        Journal journal;

        @Autowired
        JdbcTemplate jdbc;

        @Autowired
        DataSource pool;

        @Transactional
        @FanoutHandler(value = "charge", maxAttempts = "1", fallback = "failed")
        public void charge(Placed purchase) throws SQLException {
            CALLS.add("charge");
            if (CALLS.size() == 2) {
                journal.write(purchase.id(), "rolled back");
            }
            if (CALLS.size() < 3) {
                Integer session = jdbc.queryForObject("select pg_backend_pid()", Integer.class);
                try (Connection other = pool.getConnection();
                        Statement restart = other.createStatement()) {
                    restart.execute("select pg_terminate_backend(" + session + ", 10000)");
                }
            }
            // The first call meets the lost connection here, and the second at its commit.
            if (CALLS.size() != 2) {
                journal.write(purchase.id(), "paid");
            }
        }
    }

    enum Method {
        CARD
    }

    @FanoutEvent(type = "purchase.paid", entity = "purchase", id = "id")
    record OldPaid(String id, Method by) {}

    @FanoutEvent(type = "purchase.paid", entity = "purchase", id = "id")
    record NewPaid(String id, String by) {}

    static class OldRelease {
        @FanoutHandler(value = "charge", maxAttempts = "1", fallback = "failed")
        public void charge(OldPaid purchase) {
            CALLS.add("old");
        }

        public void failed(OldPaid purchase, String cause) {
            CALLS.add("fallback");
        }
    }

    static class NewRelease {
        @FanoutHandler(value = "charge", maxAttempts = "1", fallback = "failed")
        public void charge(NewPaid purchase) {
            CALLS.add("new");
        }

        public void failed(NewPaid purchase, String cause) {
            CALLS.add("fallback");
        }
    }

    static class DecodesItself {
        @FanoutHandler(value = "charge", maxAttempts = "2", fallback = "failed")
        public void charge(NewPaid purchase, Event event) {
            CALLS.add("charge");
            CALLS.add(String.valueOf(event.payload().as(OldPaid.class)));
        }

        public void failed(NewPaid purchase, Event event, String cause) {
            CALLS.add("fallback");
        }
    }

    static class RefusesReads implements TransactionExecutionListener {
        RefusesReads(ConfigurableTransactionManager manager) {
            manager.addListener(this);
        }

        @Override
        public void beforeBegin(TransactionExecution transaction) {
            if (transaction.isReadOnly() && REFUSALS.getAndDecrement() > 0) {
                throw new CannotCreateTransactionException("no connection");
            }
        }
    }

    @Import(RefusesReads.class)
    static class Reads extends Handlers {
        @Transactional(readOnly = true)
        @FanoutHandler(value = "charge", maxAttempts = "2", fallback = "failed")
        public void charge(Placed purchase) {
            CALLS.add("charge");
            throw new CannotCreateTransactionException("another bean has no connection");
        }
    }

    @Scope(value = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
    static class ScopedReads extends Reads {
        ScopedReads() {
            if (REFUSALS.get() > 2 && REFUSALS.getAndDecrement() > 0) {
                throw new IllegalStateException("the bean's settings are not loaded");
            }
        }
    }

    @Import(RefusesReads.class)
    static class LimitedByAnotherMethod extends Handlers {
        @Transactional(readOnly = true)
        @FanoutHandler(value = "charge", fallback = "failed")
        public void charge(Placed purchase) {
            CALLS.add("charge");
            throw new IllegalStateException("declined");
        }

        @FanoutHandler(value = "charge", maxAttempts = "2", fallback = "notShipped")
        public void ship(Shipped purchase) {}

        public void notShipped(Shipped purchase, String cause) {}
    }

    static class Unlimited {
        @Autowired
        BeanFactory beans;

        @Transactional
        @FanoutHandler("charge")
        public void charge(Placed purchase) {
            CALLS.add("advisors=" + ((Advised) beans.getBean(Unlimited.class)).getAdvisorCount());
        }
    }

    /** Gives up at the first failure, and records whether that would count. */
    abstract static class Observed implements FanoutListener {
        @Override
        public void gaveUp(String child, String instance, Event event, Outcome failure) {
            CALLS.add(HandlerEntry.wasEntered(failure) ? "counts" : "does not count");
        }
    }

    @FanoutProjection(name = "totals", stream = "purchases", noRetryOn = Exception.class)
    static class DecodedProjection extends Observed {
        @OnEvent("purchase.paid")
        public void paid(OldPaid purchase) {}
    }

    @FanoutProjection(name = "totals", stream = "purchases", noRetryOn = Exception.class)
    static class DecodingProjection extends Observed implements Projection {
        @Override
        @Transactional(readOnly = true)
        public Outcome apply(Event event) {
            return Outcome.skip(String.valueOf(event.payload().as(OldPaid.class)));
        }
    }

    @Import(RefusesReads.class)
    @FanoutProjection(name = "totals", stream = "purchases", noRetryOn = Exception.class)
    static class RefusedProjection extends DecodingProjection {}

    private final TestDatabase database;
    private final HikariDataSource pool;

    UncountedFailuresTest(TestDatabase database) {
        CALLS.clear();
        REFUSALS.set(0);
        Shop.reset(database);
        this.database = database;
        this.pool = database.pool(8);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Test
    void a_migration_that_locks_the_table_fails_no_purchase() throws SQLException {
        assertPaidAfterMigration(false);
    }

    @Test
    void a_lock_timeout_in_the_flush_does_not_count() throws SQLException {
        assertPaidAfterMigration(true);
    }

    private void assertPaidAfterMigration(boolean jpa) throws SQLException {
        try (Shop shop = new Shop(pool, jpa, WithLockTimeout.class)) {
            try (Connection migration = pool.getConnection();
                    Statement statement = migration.createStatement()) {
                migration.setAutoCommit(false);
                statement.execute("lock table journal_entry");
                shop.publish(new Placed("a"));
                await().atMost(TIMEOUT).until(() -> CALLS.size() > 3 || CALLS.contains("fallback"));
                migration.rollback();
            }
            awaitPaid();
        }
    }

    @ParameterizedTest(name = "jpa={0}")
    @ValueSource(booleans = {false, true})
    void a_lost_connection_does_not_count(boolean jpa) {
        try (Shop shop = new Shop(pool, jpa, LosesItsSession.class)) {
            shop.publish(new Placed("a"));

            awaitPaid();
            assertThat(CALLS).hasSize(3);
        }
    }

    private void awaitPaid() {
        await().atMost(TIMEOUT).until(() -> !Shop.notes(database, "a").isEmpty() || CALLS.contains("fallback"));
        assertThat(CALLS).containsOnly("charge");
        assertThat(Shop.notes(database, "a")).containsExactly("paid");
    }

    @Test
    void an_event_that_the_old_release_cannot_decode_reaches_the_new_one() {
        try (Shop shop = new Shop(pool, false, OldRelease.class)) {
            shop.publish(new NewPaid("a", "WALLET"));
            await().atMost(TIMEOUT)
                    .until(() -> !database.column("select cause from fanout.parked_entity where asks > 1")
                            .isEmpty());
        }
        try (Shop shop = new Shop(pool, false, NewRelease.class)) {
            await().atMost(TIMEOUT)
                    .until(() -> shop.fanout().children().parked("charge").isEmpty());
            assertThat(CALLS).containsExactly("new");
        }
    }

    @Test
    void a_codec_exception_of_the_method_itself_counts() {
        try (Shop shop = new Shop(pool, false, DecodesItself.class)) {
            shop.publish(new NewPaid("a", "WALLET"));

            awaitFallbackAfterTwoCalls();
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {Reads.class, ScopedReads.class, LimitedByAnotherMethod.class})
    void a_failure_of_the_proxy_does_not_count_but_the_same_exception_of_the_method_does(Class<?> handlers) {
        try (Shop shop = new Shop(pool, false, handlers)) {
            REFUSALS.set(4);
            shop.publish(new Placed("a"));

            awaitFallbackAfterTwoCalls();
            assertThat(REFUSALS.get()).isNegative();
        }
    }

    @Test
    void a_handler_without_a_limit_runs_only_the_advice_of_its_transaction() {
        try (Shop shop = new Shop(pool, false, Unlimited.class)) {
            shop.publish(new Placed("a"));

            await().atMost(TIMEOUT).until(() -> !CALLS.isEmpty());
            assertThat(CALLS).containsExactly("advisors=1");
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {DecodedProjection.class, DecodingProjection.class, RefusedProjection.class})
    void a_projection_tells_its_own_failures_apart_too(Class<?> projection) {
        try (Shop shop = new Shop(pool, false, projection, "fanout.streams.purchases.entities=purchase")) {
            REFUSALS.set(1);
            shop.publish(new NewPaid("a", "WALLET"));

            await().atMost(TIMEOUT).until(() -> !CALLS.isEmpty());
            assertThat(CALLS).containsExactly(projection == DecodingProjection.class ? "counts" : "does not count");
        }
    }

    private static void awaitFallbackAfterTwoCalls() {
        await().atMost(TIMEOUT).until(() -> CALLS.contains("fallback"));
        assertThat(CALLS).containsExactly("charge", "charge", "fallback");
    }
}
