// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.fallback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.fallback.Shop.Journal;
import dev.fanout.spring.boot.fallback.Shop.Placed;
import dev.fanout.spring.boot.fallback.Shop.PurchaseEvent;
import dev.fanout.spring.boot.fallback.Shop.Shipped;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Runs {@code @FanoutHandler(maxAttempts, fallback)} with JDBC and with JPA. */
@FanoutTest
@Tag("long")
class FallbackTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Every call, whether or not it commits. */
    private static final List<String> CALLS = new CopyOnWriteArrayList<>();

    private static final List<String> CAUSES = new CopyOnWriteArrayList<>();

    abstract static class Handlers {
        @Autowired
        Journal journal;

        void decline(String purchase) {
            CALLS.add("charge");
            journal.write(purchase, "charged");
            throw new IllegalStateException("declined in call " + CALLS.size());
        }

        void markFailed(String purchase, String cause) {
            CALLS.add("fallback");
            CAUSES.add(cause);
            journal.write(purchase, "failed");
        }
    }

    static class Charges extends Handlers {
        @Value("${first-fallback:returns}")
        String firstFallback;

        @Transactional
        @FanoutHandler(value = "charge", maxAttempts = "3", fallback = "failed")
        public void charge(Placed purchase) {
            decline(purchase.id());
        }

        @Transactional
        @FanoutHandler(value = "charge", fallback = "failed")
        public void ship(Shipped purchase) {
            journal.write(purchase.id(), "shipped");
        }

        public void failed(Placed purchase, String cause) {
            markFailed(purchase.id(), cause);
            if (CAUSES.size() == 1 && firstFallback.equals("throws")) {
                throw new IllegalArgumentException("the fallback has a bug");
            }
            if (CAUSES.size() == 1 && firstFallback.equals("breaks-a-constraint")) {
                journal.write(purchase.id(), null);
            }
        }

        public void failed(Shipped purchase, String cause) {
            journal.write(purchase.id(), "not shipped");
        }
    }

    @Transactional(propagation = Propagation.REQUIRES_NEW)
    static class NewTransactions extends Handlers {
        @FanoutHandler(value = "charge", maxAttempts = "1", fallback = "failed")
        public void charge(Placed purchase) {
            decline(purchase.id());
        }

        public void failed(Placed purchase, String cause) {
            journal.write(purchase.id(), TransactionSynchronizationManager.getCurrentTransactionName());
        }
    }

    static class NewTransactionInFallback extends Handlers {
        @Transactional
        @FanoutHandler(value = "charge", maxAttempts = "1", fallback = "failed")
        public void charge(Placed purchase) {
            decline(purchase.id());
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void failed(Placed purchase, String cause) {
            journal.write(purchase.id(), TransactionSynchronizationManager.getCurrentTransactionName());
        }
    }

    static class PlainCharges extends Handlers {
        @FanoutHandler(value = "charge", maxAttempts = "2", fallback = "failed")
        public void charge(Placed purchase) {
            CALLS.add("charge");
            throw new IllegalStateException("declined");
        }

        @Transactional
        public void failed(Placed purchase, String cause) {
            markFailed(purchase.id(), cause);
        }
    }

    static class SeveralMethods extends Handlers {
        @Transactional
        @FanoutHandler(value = "charge", fallback = "notCharged")
        public void charge(Placed purchase) {
            decline(purchase.id());
        }

        @Transactional
        @FanoutHandler(value = "charge", maxAttempts = "2", fallback = "notShipped")
        public void ship(Event event, Shipped purchase, Connection tx) {
            CALLS.add("ship");
            throw new IllegalStateException("no carrier");
        }

        public void notCharged(Placed purchase, String cause) {
            markFailed(purchase.id(), cause);
        }

        public void notShipped(Event event, Shipped purchase, Connection tx, String cause) throws SQLException {
            CAUSES.add(cause);
            try (PreparedStatement insert = tx.prepareStatement("insert into journal_entry values (null, ?, ?)")) {
                insert.setString(1, purchase.id());
                insert.setString(2, "gave up version " + event.version());
                insert.executeUpdate();
            }
        }
    }

    abstract static class Declining<E extends PurchaseEvent> extends Handlers {
        @Transactional
        @FanoutHandler(
                value = "charge",
                maxAttempts = "3",
                fallback = "failed",
                noRetryOn = IllegalStateException.class)
        public void charge(E purchase) {
            decline(purchase.id());
        }
    }

    static class AnyEvent extends Declining<PurchaseEvent> {
        public void failed(PurchaseEvent purchase, String cause) {
            journal.write(purchase.id(), purchase.getClass().getSimpleName());
        }
    }

    static class OnlyPlaced extends Declining<Placed> {
        public void failed(Placed purchase, String cause) {
            markFailed(purchase.id(), cause);
        }
    }

    private final TestDatabase database;
    private final HikariDataSource pool;

    FallbackTest(TestDatabase database) {
        CALLS.clear();
        CAUSES.clear();
        Shop.reset(database);
        this.database = database;
        this.pool = database.pool(8);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Test
    void the_fallback_runs_once_after_three_failures_and_later_events_follow() {
        assertThreeFailuresAndTheFallback(false);
    }

    @Test
    void the_fallback_runs_once_with_jpa() {
        assertThreeFailuresAndTheFallback(true);
    }

    private void assertThreeFailuresAndTheFallback(boolean jpa) {
        try (Shop shop = new Shop(pool, jpa, Charges.class)) {
            shop.publish(new Placed("a"), new Shipped("a"));

            awaitNotes("failed", "shipped");
            assertThat(CALLS).containsExactly("charge", "charge", "charge", "fallback");
            assertThat(CAUSES).singleElement().asString().contains("IllegalStateException", "declined in call 3");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(shop.fanout().status().problems())
                            .noneMatch(problem -> problem.kind().equals("parked_events")));
        }
    }

    @ParameterizedTest(name = "jpa={0}, {1}")
    @CsvSource({"false, throws", "true, throws", "false, breaks-a-constraint", "true, breaks-a-constraint"})
    void a_failed_fallback_is_rolled_back_and_retried_with_the_same_cause(boolean jpa, String firstFallback) {
        try (Shop shop = new Shop(pool, jpa, Charges.class, "first-fallback=" + firstFallback)) {
            shop.publish(new Placed("a"), new Shipped("a"));

            awaitNotes("failed", "shipped");
            assertThat(CALLS).containsExactly("charge", "charge", "charge", "fallback", "fallback");
            assertThat(CAUSES).containsOnly(CAUSES.get(0)).allMatch(cause -> cause.contains("declined in call 3"));
        }
    }

    @ParameterizedTest(name = "jpa={0}")
    @ValueSource(booleans = {false, true})
    void each_method_has_its_own_fallback_and_each_event_its_own_count(boolean jpa) {
        try (Shop shop = new Shop(pool, jpa, SeveralMethods.class)) {
            shop.publish(new Placed("a"), new Shipped("a"));

            awaitNotes("failed", "gave up version 2");
            assertThat(CALLS).containsExactly("charge", "charge", "fallback", "ship", "ship");
            assertThat(CAUSES.get(1)).contains("no carrier");
        }
    }

    @ParameterizedTest(name = "jpa={0}")
    @ValueSource(booleans = {false, true})
    void a_fallback_in_a_class_with_requires_new_joins_the_delivery(boolean jpa) {
        try (Shop shop = new Shop(pool, jpa, NewTransactions.class)) {
            shop.publish(new Placed("a"));

            awaitNotes("fanout.delivery");
        }
    }

    @Test
    void a_fallback_with_its_own_requires_new_joins_the_delivery() {
        try (Shop shop = new Shop(pool, false, NewTransactionInFallback.class)) {
            shop.publish(new Placed("a"));

            awaitNotes("fanout.delivery");
        }
    }

    @ParameterizedTest(name = "jpa={0}")
    @ValueSource(booleans = {false, true})
    void the_fallback_of_a_plain_handler_may_open_its_own_transaction(boolean jpa) {
        try (Shop shop = new Shop(pool, jpa, PlainCharges.class)) {
            shop.publish(new Placed("a"));

            awaitNotes("failed");
            assertThat(CALLS).containsExactly("charge", "charge", "fallback");
        }
    }

    @Test
    void a_fallback_for_a_sealed_type_receives_each_subclass() {
        try (Shop shop = new Shop(pool, false, AnyEvent.class)) {
            shop.publish(new Placed("a"), new Shipped("a"));

            awaitNotes("Placed", "Shipped");
        }
    }

    @Test
    void no_retry_on_in_an_inherited_handler_goes_to_the_fallback_at_once() {
        try (Shop shop = new Shop(pool, false, OnlyPlaced.class)) {
            shop.publish(new Placed("a"));

            awaitNotes("failed");
            assertThat(CALLS).containsExactly("charge", "fallback");
        }
    }

    private void awaitNotes(String... notes) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(Shop.notes(database, "a"))
                        .as("after the calls %s", CALLS)
                        .containsExactly(notes));
    }
}
