// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static dev.fanout.spring.boot.transaction.Application.CHILD;
import static dev.fanout.spring.boot.transaction.Application.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.springframework.transaction.event.TransactionPhase.AFTER_COMMIT;
import static org.springframework.transaction.event.TransactionPhase.BEFORE_COMMIT;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ParkedEntity;
import dev.fanout.postgres.SqlFailedException;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** What holds inside a transactional projection with either transaction manager. Each test uses its own entity ids. */
@FanoutTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class DeliveryTransactionContract {

    TestDatabase database;
    Application app;

    abstract boolean jpa();

    @BeforeAll
    void start(TestDatabase given) {
        database = given;
        Application.createTables(database);
        app = new Application(database.pool(6), jpa(), Duration.ofSeconds(10));
    }

    @AfterAll
    void stop() {
        app.close();
    }

    @BeforeEach
    void forgetFailures() {
        app.failures.clear();
        app.fenced.clear();
    }

    /** An automatic retry of a parked event would otherwise run the handler of a later test. */
    @AfterEach
    void discardParked() {
        await().atMost(TIMEOUT).pollDelay(Duration.ZERO).until(() -> {
            List<ParkedEntity> parked = app.fanout.children().parked(CHILD);
            parked.forEach(one -> app.fanout.children().discard(CHILD, one.entity()));
            return parked.isEmpty();
        });
    }

    void deliver(String... ids) throws Exception {
        for (Appended appended : app.append(ids)) {
            assertThat(app.fanout.awaitApplied(CHILD, appended, TIMEOUT)).isEqualTo(Applied.APPLIED);
        }
    }

    List<String> writers(String id) {
        return database.column("select writer from effect where id = ? order by 1", id);
    }

    ParkedEntity awaitParked(String id) {
        return await().atMost(TIMEOUT)
                .until(
                        () -> app.fanout.children().parked(CHILD).stream()
                                .filter(parked -> parked.entity().id().equals(id))
                                .toList(),
                        parked -> !parked.isEmpty())
                .get(0);
    }

    void on(TransactionPhase phase, Runnable code) {
        app.context.publishEvent(new Services.Phases(current -> {
            if (current == phase) {
                code.run();
            }
        }));
    }

    void assertWrittenOnce(String id) throws Exception {
        assertThat(writers(id)).isEqualTo(Application.WRITERS);
        assertThat(app.auditVersion(id)).isEqualTo(2);
        if (jpa()) {
            assertThat(database.number("select balance from account where id = ?", id))
                    .isEqualTo(1);
        }
    }

    private static void fail() {
        throw new IllegalStateException("injected");
    }

    @Test
    void everyWriteHappensOnceAfterTwoFailures() throws Exception {
        AtomicInteger calls = new AtomicInteger();
        app.handler = event -> {
            app.writeEverywhere("twice");
            if (calls.incrementAndGet() <= 2) {
                fail();
            }
        };
        deliver("twice");
        assertThat(calls).hasValue(3);
        assertWrittenOnce("twice");
    }

    @Test
    void aSwallowedFailureOfATransactionalMethodParksOnlyItsEvent() throws Exception {
        app.handler = event -> {
            app.write(event.entity().id(), "template");
            if (event.entity().id().equals("swallowed")) {
                assertThat(catchThrowable(() -> app.services.required(DeliveryTransactionContract::fail)))
                        .hasMessage("injected");
            }
        };
        List<Appended> batch = app.append("before", "swallowed", "after");
        assertThat(awaitParked("swallowed").cause()).contains("rollback-only");
        assertThat(app.fanout.awaitApplied(CHILD, batch.get(0), TIMEOUT)).isEqualTo(Applied.APPLIED);
        assertThat(app.fanout.awaitApplied(CHILD, batch.get(2), TIMEOUT)).isEqualTo(Applied.APPLIED);
        assertThat(writers("swallowed")).isEmpty();
        assertThat(writers("before")).hasSize(1);
        assertThat(writers("after")).hasSize(1);
    }

    @Test
    void rollbackOnlyFromABeforeCommitListenerCommitsNothing() throws Exception {
        app.handler = event -> {
            app.write("late", "template");
            on(
                    BEFORE_COMMIT,
                    () -> assertThat(catchThrowable(() -> app.services.required(DeliveryTransactionContract::fail)))
                            .hasMessage("injected"));
        };
        app.append("late");
        assertThat(awaitParked("late").cause()).contains("rollback-only");
        assertThat(writers("late")).isEmpty();
    }

    @Test
    void listenersSeeEachPhaseOnceAndAfterCommitFollowsTheRealCommit() throws Exception {
        List<String> seen = new CopyOnWriteArrayList<>();
        AtomicBoolean first = new AtomicBoolean(true);
        app.handler = event -> {
            app.write("phases", "template");
            app.context.publishEvent(new Services.Phases(
                    phase -> seen.add(phase + " " + writers("phases").size())));
            if (first.getAndSet(false)) {
                fail();
            }
        };
        deliver("phases");
        await().atMost(TIMEOUT).until(() -> seen.size() >= 5);
        assertThat(seen)
                .containsExactlyInAnyOrder(
                        "AFTER_ROLLBACK 0",
                        "AFTER_COMPLETION 0",
                        "BEFORE_COMMIT 0",
                        "AFTER_COMMIT 1",
                        "AFTER_COMPLETION 1");
    }

    @Test
    void aFailingAfterCommitCallbackNeitherRepeatsNorLosesTheDelivery() throws Exception {
        AtomicInteger callbacks = new AtomicInteger();
        app.handler = event -> {
            app.write(event.entity().id(), "template");
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    callbacks.incrementAndGet();
                    app.jdbc.execute("select 1 / 0");
                }
            });
        };
        deliver("callback-1");
        deliver("callback-2");
        await().atMost(TIMEOUT).until(() -> callbacks.get() == 2);
        assertThat(writers("callback-1")).hasSize(1);
        assertThat(writers("callback-2")).hasSize(1);
        assertThat(app.failures).isEmpty();
    }

    @Test
    void requiresNewCommitsOnItsOwnConnection() throws Exception {
        AtomicBoolean first = new AtomicBoolean(true);
        app.handler = event -> {
            app.services.requiresNew(() -> app.write("new", "inner"));
            app.write("new", "outer");
            on(AFTER_COMMIT, () -> app.services.requiresNew(() -> app.write("new", "listener")));
            if (first.getAndSet(false)) {
                fail();
            }
        };
        deliver("new");
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(writers("new")).containsExactly("inner", "inner", "listener", "outer"));
    }

    @Test
    void theProjectionCannotEndTheTransactionThroughSpring() throws Exception {
        List<Throwable> refusals = new CopyOnWriteArrayList<>();
        app.handler = event -> app.jdbc.execute((ConnectionCallback<Boolean>) (Connection connection) -> {
            app.write("refused", "template");
            refusals.add(catchThrowable(connection::commit));
            refusals.add(catchThrowable(connection::rollback));
            return refusals.add(catchThrowable(() -> connection.setAutoCommit(true)));
        });
        deliver("refused");
        assertThat(refusals)
                .hasSize(3)
                .allSatisfy(refusal -> assertThat(refusal).hasMessageContaining("transactional projection"));
        assertThat(writers("refused")).hasSize(1);
    }

    @Test
    void aDeliveryCommitsSynchronouslyOnlyIfItAppended() throws Exception {
        database.execute("create table durability (id text, level text)");
        database.execute("""
                create function record_level() returns trigger language plpgsql as $$ begin
                  update durability set level = current_setting('synchronous_commit') where level is null;
                  return null;
                end $$""");
        database.execute("create trigger at_checkpoint after insert on fanout.gate execute function record_level()");
        app.handler = event -> {
            String id = event.entity().id();
            app.jdbc.update("insert into durability values (?)", id);
            if (id.equals("appends")) {
                on(
                        BEFORE_COMMIT,
                        () -> app.context
                                .getBean(EventAppender.class)
                                .append(Append.to("audit", id).eventJson("seen", "{}")));
            }
        };
        deliver("appends");
        deliver("quiet");
        assertThat(database.column("select level from durability order by id")).containsExactly("on", "off");
    }

    @Test
    void aFencedCheckpointRollsBackAndIsNoFailureOfTheEvent() throws Exception {
        AtomicBoolean first = new AtomicBoolean(true);
        AtomicInteger rollbacks = new AtomicInteger();
        app.handler = event -> {
            app.writeEverywhere("fenced");
            on(TransactionPhase.AFTER_ROLLBACK, rollbacks::incrementAndGet);
            if (first.getAndSet(false)) {
                // The checkpoint sees the lease of a new owner. The rollback undoes the change.
                app.jdbc.update("update fanout.lease set token = token + 1");
            }
        };
        deliver("fenced");
        assertThat(app.fenced).isNotEmpty();
        assertThat(app.failures).isEmpty();
        assertThat(rollbacks).hasValue(1);
        assertWrittenOnce("fenced");
    }

    @Test
    void aConnectionLostBeforeTheCommitIsReportedAndTheDeliveryRepeats() throws Exception {
        AtomicBoolean first = new AtomicBoolean(true);
        app.handler = event -> {
            app.writeEverywhere("lost");
            if (first.getAndSet(false)) {
                on(BEFORE_COMMIT, () -> app.jdbc.execute("select pg_terminate_backend(pg_backend_pid())"));
            }
        };
        deliver("lost");
        assertThat(app.failures)
                .singleElement()
                .isInstanceOf(SqlFailedException.class)
                .asString()
                .contains("connection was lost");
        assertWrittenOnce("lost");
    }

    @Test
    void aTransactionMayWaitOutsideSqlForMoreThanHalfALease() throws Exception {
        app.handler = event -> {
            app.writeEverywhere("idle");
            on(BEFORE_COMMIT, () -> {
                Integer pid = app.jdbc.queryForObject("select pg_backend_pid()", Integer.class);
                String age =
                        "select count(*) from pg_stat_activity where pid = ? and xact_start < now() - interval '6 s'";
                await().atMost(TIMEOUT).until(() -> database.number(age, pid) == 1);
            });
        };
        deliver("idle");
        assertThat(app.failures).isEmpty();
        assertWrittenOnce("idle");
    }
}
