// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.HandlerTimeoutException;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** The server ends a transaction in which nothing is done for half a lease; a handler may take a minute. */
@FanoutTest
@Tag("long")
class IdleTransactionsTest {

    private final TestDatabase database;

    IdleTransactionsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void fresh() {
        database.reset();
    }

    @Test
    void a_projection_that_leaves_its_transaction_idle_is_interrupted_and_its_event_parked() {
        CountDownLatch never = new CountDownLatch(1);
        try (Yard yard = yard((event, tx) -> {
            if (event.entity().id().equals("bad")) {
                never.await();
            }
            return Outcome.applied();
        })) {
            yard.parkWhileOthersSucceed("bad");
            yard.awaitDrained();
            assertThat(yard.parkedIds()).containsExactly("bad");
            assertThat(yard.parked().get(0).cause()).contains("did nothing with its transaction for PT");
            assertThat(yard.failures()).isNotEmpty().allMatch(failure -> failure instanceof HandlerTimeoutException);
            assertThat(yard.outages()).isEmpty();
        }
    }

    @Test
    void one_that_ignores_the_interrupt_has_failed_and_the_database_is_not_to_blame() {
        try (Yard yard = yard((event, tx) -> {
            if (event.entity().id().equals("bad")) {
                int pid = tx.unwrap(PGConnection.class).getBackendPID();
                while (database.number("select count(*) from pg_stat_activity where pid = ?", (long) pid) > 0) {
                    Thread.onSpinWait();
                }
            }
            return Outcome.applied();
        })) {
            yard.parkWhileOthersSucceed("bad");
            yard.awaitDrained();
            assertThat(yard.parkedIds()).containsExactly("bad");
            assertThat(yard.outages()).isEmpty();
        }
    }

    @Test
    void a_statement_may_take_longer_than_a_transaction_may_be_idle() {
        AtomicInteger interrupted = new AtomicInteger();
        try (Yard yard = yard((event, tx) -> {
            sleep(tx, Engines.BRISK.leaseLength());
            interrupted.addAndGet(Thread.currentThread().isInterrupted() ? 1 : 0);
            return Outcome.applied();
        })) {
            yard.append("a");
            yard.awaitDrained();
            assertThat(yard.status().applied()).isOne();
            assertThat(yard.parked()).isEmpty();
            assertThat(yard.failures()).isEmpty();
            assertThat(yard.outages()).isEmpty();
        }
        assertThat(interrupted).hasValue(0);
    }

    @Test
    void many_short_statements_may_take_longer_than_a_transaction_may_be_idle() {
        AtomicInteger interrupted = new AtomicInteger();
        try (Yard yard = yard((event, tx) -> {
            for (int i = 0; i < 20; i++) {
                sleep(tx, Engines.BRISK.leaseLength().dividedBy(20));
            }
            interrupted.addAndGet(Thread.currentThread().isInterrupted() ? 1 : 0);
            return Outcome.applied();
        })) {
            yard.append("a");
            yard.awaitDrained();
            assertThat(yard.status().applied()).isOne();
            assertThat(yard.failures()).isEmpty();
        }
        assertThat(interrupted).hasValue(0);
    }

    private Yard yard(TransactionalProjection<Connection> projection) {
        return Yard.with(database, 1, Yard.HASTY.attempts(2), child -> child.transactional(projection));
    }

    private static void sleep(Connection tx, Duration time) throws SQLException {
        try (Statement statement = tx.createStatement()) {
            statement.execute("select pg_sleep(" + time.toMillis() / 1000.0 + ")");
        }
    }
}
