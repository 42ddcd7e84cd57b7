// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.spring.SpringAppender;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** A thread needs an entity's lock while one of its own transactions is open. */
@FanoutTest
@Tag("long")
class NestedTransactionsTest {

    private static TestDatabase database;
    private static DataSource pool;
    private static Fanout<Connection> fanout;

    private final String id = UUID.randomUUID().toString();
    private final EntityRef entity = EntityRef.of("asset", id);
    private final Append renamed = Engines.renamed(id);

    @BeforeAll
    static void start(TestDatabase testDatabase) {
        database = testDatabase;
        // A missed self-deadlock then fails its test instead of hanging.
        database.execute("alter database \"" + database.name() + "\" set lock_timeout = '20s'");
        pool = database.pool(8);
        fanout = Engines.on(pool).build();
    }

    @AfterAll
    static void stop() {
        fanout.close();
        database.execute("alter database \"" + database.name() + "\" reset lock_timeout");
    }

    @Test
    void a_nested_append_is_refused_and_the_outer_transaction_commits() throws Exception {
        for (Append outer : List.of(renamed, renamed, renamed.expecting(2), renamed.key("k"), renamed.key("k"))) {
            fanout.inTransaction(tx -> {
                fanout.append(tx, outer);
                assertRefused(() -> Engines.append(fanout, id));
                assertRefused(() ->
                        fanout.inTransaction(inner -> fanout.append(inner, List.of(Engines.renamed("free"), renamed))));
                return true;
            });
        }

        assertThat(Engines.append(fanout, id)).isEqualTo(5);
    }

    @Test
    void a_lock_counts_after_its_savepoint_is_released_and_across_another_transaction() throws Exception {
        fanout.inTransaction(tx -> {
            Savepoint savepoint = tx.setSavepoint();
            fanout.append(tx, renamed);
            tx.releaseSavepoint(savepoint);
            return fanout.inTransaction(middle -> {
                Engines.append(fanout, middle, id + "-other");
                assertRefused(() -> Engines.append(fanout, id));
                return true;
            });
        });
    }

    @Test
    void an_erasure_is_refused_and_keeps_the_timers() throws Exception {
        Engines.append(fanout, id);
        fanout.inTransaction(tx -> {
            fanout.schedule(tx, id, Instant.parse("2999-01-01T00:00:00Z"), renamed);
            return true;
        });

        fanout.inTransaction(tx -> {
            fanout.append(tx, renamed);
            assertRefused(() -> fanout.erase(entity));
            assertThat(fanout.cancel(tx, id)).isTrue();
            return true;
        });
    }

    @Test
    void erasing_the_tenant_is_refused() throws Exception {
        Append append = Append.to(new EntityRef("erased", "asset", id)).eventJson("e", "{}");
        fanout.inTransaction(tx -> fanout.append(tx, append));

        fanout.inTransaction(tx -> {
            fanout.append(tx, append);
            assertRefused(() -> fanout.eraseTenant("erased"));
            return true;
        });
    }

    @Test
    void the_spring_appender_is_refused_in_a_new_transaction() {
        JdbcTransactionManager manager = new JdbcTransactionManager(pool);
        SpringAppender appender = SpringAppender.of(fanout, pool, manager);
        TransactionTemplate tx = new TransactionTemplate(manager);
        tx.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

        tx.executeWithoutResult(outer -> {
            appender.append(renamed);
            assertRefused(() -> tx.execute(inner -> appender.append(renamed)));
        });
    }

    @Test
    void a_transactional_projection_is_refused_in_a_new_transaction() throws Exception {
        CompletableFuture<Throwable> thrown = new CompletableFuture<>();
        try (Fanout<Connection> node = Engines.on(pool)
                .child(
                        "view",
                        child -> child.of(Engines.STREAM).transactional((event, tx) -> {
                            if (event.entity().id().equals(id + "-trigger")) {
                                fanout.append(tx, renamed);
                                thrown.complete(catchThrowable(() -> Engines.append(fanout, id)));
                            }
                            return Outcome.applied();
                        }))
                .build()) {
            node.start();
            Engines.append(node, id + "-trigger");

            assertThat(thrown.get(60, TimeUnit.SECONDS)).isInstanceOf(AppendRefusedException.class);
        }
    }

    @Test
    void other_entities_tenants_schemas_and_databases_are_not_refused() throws Exception {
        PostgresStore otherSchema = PostgresStore.builder(pool).schema("other").build();
        try (TestDatabase second = database.server().createDatabase();
                Fanout<Connection> inDatabase = Engines.on(second.pool(2)).build();
                Fanout<Connection> inSchema =
                        Engines.on(Storage.of(otherSchema), 1).build()) {
            fanout.inTransaction(tx -> {
                // These two ids have the same hash code.
                fanout.append(tx, List.of(renamed, Engines.renamed(id + "Aa")));
                assertThat(Engines.append(fanout, id + "BB")).isOne();
                assertThat(Engines.append(inDatabase, id)).isOne();
                assertThat(Engines.append(inSchema, id)).isOne();
                Append ofTenant = Append.to(new EntityRef("acme", "asset", id)).eventJson("e", "{}");
                fanout.inTransaction(inner -> fanout.append(inner, ofTenant));
                return fanout.append(tx, renamed);
            });
        }

        assertThat(Engines.append(fanout, id)).isEqualTo(3);
    }

    @Test
    void an_append_that_was_rolled_back_holds_no_lock() throws Exception {
        fanout.inTransaction(tx -> {
            for (int round = 1; round <= 3; round++) {
                Savepoint savepoint = tx.setSavepoint();
                fanout.append(tx, renamed);
                tx.rollback(savepoint);
                assertThat(Engines.append(fanout, id)).isEqualTo(round);
            }
            fanout.append(tx, renamed);
            try (Statement statement = tx.createStatement()) {
                assertThatThrownBy(() -> statement.execute("select 1 / 0")).isInstanceOf(SQLException.class);
            }
            assertThat(Engines.append(fanout, id)).isEqualTo(4);
            tx.rollback();
            return true;
        });
    }

    @Test
    void after_a_rollback_to_a_savepoint_an_append_waits_for_another_holder() throws Exception {
        Engines.append(fanout, id);
        try (Connection holder = database.connect()) {
            holder.setAutoCommit(false);
            fanout.inTransaction(tx -> {
                Savepoint savepoint = tx.setSavepoint();
                fanout.append(tx, renamed);
                tx.rollback(savepoint);
                CompletableFuture.runAsync(() -> fanout.append(holder, renamed), Engines.ASIDE)
                        .join();
                CompletableFuture<Void> committed = commitWhen(
                        holder,
                        () -> await().atMost(Engines.PATIENCE)
                                .until(() -> database.number("select count(*) from pg_stat_activity"
                                                + " where datname = current_database() and wait_event_type = 'Lock'")
                                        > 0));
                assertThat(Engines.append(fanout, id)).isEqualTo(3);
                return committed.join();
            });
        }
    }

    @Test
    void a_wait_for_a_plain_connection_warns_because_another_thread_may_commit_it() throws Exception {
        try (Warnings warnings = new Warnings();
                Connection plain = pool.getConnection()) {
            plain.setAutoCommit(false);
            fanout.append(plain, renamed);
            CompletableFuture<Void> committed = commitWhen(
                    plain,
                    () -> await().atMost(Engines.PATIENCE)
                            .untilAsserted(() -> assertThat(warnings.lines())
                                    .anyMatch(line -> line.contains(id) && line.contains("waits for itself"))));

            assertThat(Engines.append(fanout, id)).isEqualTo(2);
            committed.join();
        }
    }

    private static CompletableFuture<Void> commitWhen(Connection tx, Runnable wait) {
        return CompletableFuture.runAsync(
                () -> {
                    wait.run();
                    try {
                        tx.commit();
                    } catch (SQLException e) {
                        throw new IllegalStateException(e);
                    }
                },
                Engines.ASIDE);
    }

    private void assertRefused(ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOf(AppendRefusedException.class)
                .hasMessageContainingAll("asset/" + id, "append in the outer transaction");
    }
}
