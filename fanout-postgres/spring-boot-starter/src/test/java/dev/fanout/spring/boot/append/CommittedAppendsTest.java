// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.append;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.CommittedAppends;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

@FanoutTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CommittedAppendsTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @FanoutEvent(type = "order.viewed", entity = "order", id = "id", fallbackTransaction = true)
    record Viewed(String id) {}

    @ImportAutoConfiguration(FanoutHandlersAutoConfiguration.class)
    static class Totals {
        final List<Event> received = new CopyOnWriteArrayList<>();

        @FanoutHandler("totals")
        void add(Placed order, Event event) {
            received.add(event);
        }
    }

    private AnnotationConfigApplicationContext context;
    private DataSource otherPool;

    String[] properties() {
        return new String[0];
    }

    @BeforeAll
    void start(TestDatabase database) {
        database.execute("create table taken (id int primary key); insert into taken values (1)");
        otherPool = database.pool(1);
        context = AppenderFixture.context(database);
        TestPropertyValues.of(properties()).applyTo(context);
        context.register(Totals.class);
        context.refresh();
    }

    @AfterAll
    void stop() {
        context.close();
    }

    @Test
    void a_request_waits_for_what_it_has_published() {
        try (var committed = CommittedAppends.collect()) {
            commit(() -> {
                publish("wait-b", "wait-a", "wait-b");
                assertThat(committed.list()).isEmpty();
            });

            assertThat(names(committed)).containsExactly("wait-b/1", "wait-a/1", "wait-b/2");
            for (Appended append : committed.list()) {
                assertThat(fanout().awaitApplied("totals", append, Duration.ofSeconds(60)))
                        .isEqualTo(Applied.APPLIED);
                assertThat(context.getBean(Totals.class).received)
                        .filteredOn(event ->
                                event.id().equals(append.events().get(0).event()))
                        .singleElement()
                        .extracting(Event::entity, Event::version)
                        .containsExactly(append.entity(), append.version());
            }
        }
    }

    @Test
    void a_rollback_leaves_only_what_an_independent_transaction_has_committed() {
        try (var committed = CommittedAppends.collect()) {
            template(TransactionDefinition.PROPAGATION_REQUIRED).executeWithoutResult(outer -> {
                publish("undone");
                template(TransactionDefinition.PROPAGATION_REQUIRES_NEW)
                        .executeWithoutResult(inner -> publish("independent"));
                outer.setRollbackOnly();
            });

            assertThat(names(committed)).containsExactly("independent/1");
        }
    }

    @Test
    void a_rollback_to_a_savepoint_removes_only_the_later_appends() {
        try (var committed = CommittedAppends.collect()) {
            commit(() -> {
                rollBackNested(() -> append("nested"));
                publish("nested");
                // With at-commit, this append also writes the published event, which is written again later.
                rollBackNested(() -> append("nested"));
                rollBackNested(() -> publish("nested"));
                append("nested");
            });

            assertThat(names(committed)).containsExactly("nested/1", "nested/2");
        }
    }

    @Test
    void a_commit_that_postgresql_turns_into_a_rollback_lists_nothing() {
        try (var committed = CommittedAppends.collect()) {
            commit(() -> {
                publishNow("aborted");
                catchDuplicateKey();
            });
            assertThat(committed.list()).isEmpty();

            commit(() -> publish("aborted"));
            assertThat(names(committed)).containsExactly("aborted/1");
        }
    }

    @Test
    void an_error_that_the_last_callback_catches_lists_nothing() {
        try (var committed = CommittedAppends.collect()) {
            commit(() -> {
                append("late");
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void beforeCompletion() {
                        catchDuplicateKey();
                    }
                });
            });

            assertThat(committed.list()).isEmpty();
        }
    }

    @Test
    void an_aborted_transaction_does_not_affect_one_around_it_or_inside_it() {
        TransactionTemplate independent = template(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        try (var committed = CommittedAppends.collect()) {
            commit(() -> {
                append("outer");
                independent.executeWithoutResult(inner -> {
                    append("aborted-inner");
                    catchDuplicateKey();
                });
            });
            commit(() -> {
                append("aborted-outer");
                catchDuplicateKey();
                independent.executeWithoutResult(inner -> append("inner"));
            });

            assertThat(names(committed)).containsExactly("outer/1", "inner/1");
        }
    }

    @Test
    void an_error_that_a_nested_transaction_rolls_back_keeps_the_other_appends() {
        try (var committed = CommittedAppends.collect()) {
            commit(() -> {
                append("recovered");
                rollBackNested(() -> {
                    append("recovered");
                    catchDuplicateKey();
                });
            });

            assertThat(names(committed)).containsExactly("recovered/1");
        }
    }

    @Test
    void a_rollback_to_a_savepoint_of_sql_removes_the_later_appends() {
        try (var committed = CommittedAppends.collect()) {
            commit(() -> {
                append("sql-kept");
                jdbc().execute("savepoint mine");
                append("sql-undone");
                append("sql-undone");
                jdbc().execute("rollback to mine");
                append("sql-kept");
                jdbc().execute("savepoint last");
                append("sql-undone");
                jdbc().execute("rollback to last");
            });

            assertThat(names(committed)).containsExactly("sql-kept/1", "sql-kept/2");
        }
    }

    @Test
    void a_savepoint_of_another_data_source_removes_nothing() {
        var other = new TransactionTemplate(new JdbcTransactionManager(otherPool));
        try (var committed = CommittedAppends.collect()) {
            other.executeWithoutResult(outer -> commit(() -> {
                Object savepoint = outer.createSavepoint();
                append("surrounded");
                outer.rollbackToSavepoint(savepoint);
            }));

            assertThat(names(committed)).containsExactly("surrounded/1");
        }
    }

    @Test
    void only_a_thread_that_collects_runs_the_check() {
        Runnable unchecked = () -> commit(() -> {
            append("cost");
            assertThat(jdbc().queryForObject("select current_setting('fanout.collected_writes', true)", String.class))
                    .isNullOrEmpty();
        });
        unchecked.run();
        try (var committed = CommittedAppends.collect()) {
            CompletableFuture.runAsync(unchecked, task -> new Thread(task).start())
                    .join();
            assertThat(committed.list()).isEmpty();
        }
    }

    @Test
    void an_event_in_its_fallback_transaction_is_listed() {
        try (var committed = CommittedAppends.collect()) {
            context.publishEvent(new Viewed("viewed"));

            assertThat(names(committed)).containsExactly("viewed/1");
        }
    }

    @Test
    void appends_of_other_threads_and_of_the_engine_are_omitted() {
        try (var committed = CommittedAppends.collect()) {
            CompletableFuture.runAsync(() -> commit(() -> publish("other")), task -> new Thread(task).start())
                    .join();
            commit(() -> {
                Connection tx = DataSourceUtils.getConnection(context.getBean(DataSource.class));
                fanout().append(tx, AppenderFixture.placed("other"));
                publish("other");
            });

            assertThat(names(committed)).containsExactly("other/3");
        }
    }

    @Test
    void collections_can_be_closed_in_any_order_and_on_any_thread() {
        CommittedAppends first = CommittedAppends.collect();
        CommittedAppends second = CommittedAppends.collect();
        CommittedAppends third = CommittedAppends.collect();
        commit(() -> publish("closed"));
        first.close();
        commit(() -> publish("closed"));
        CompletableFuture.runAsync(third::close, task -> new Thread(task).start())
                .join();
        commit(() -> publish("closed"));
        second.close();
        second.close();
        commit(() -> publish("closed"));

        assertThat(names(first)).containsExactly("closed/1");
        assertThat(names(third)).containsExactly("closed/1", "closed/2");
        assertThat(names(second)).containsExactly("closed/1", "closed/2", "closed/3");
    }

    @Test
    void collecting_inside_a_transaction_is_refused() {
        commit(() -> assertThatThrownBy(CommittedAppends::collect)
                .isInstanceOf(InvalidDataAccessApiUsageException.class)
                .hasMessageContaining("in the caller of the @Transactional method"));
    }

    private static List<String> names(CommittedAppends committed) {
        return committed.list().stream()
                .map(append -> append.entity().id() + "/" + append.version())
                .toList();
    }

    private void publish(String... ids) {
        List.of(ids).forEach(id -> context.publishEvent(new Placed(id)));
    }

    void append(String id) {
        context.getBean(EventAppender.class).append(AppenderFixture.placed(id));
    }

    /** With at-commit, a pending event would make the commit of an aborted transaction throw. */
    void publishNow(String id) {
        publish(id);
    }

    private void catchDuplicateKey() {
        assertThatThrownBy(() -> jdbc().update("insert into taken values (1)"))
                .isInstanceOf(DuplicateKeyException.class);
    }

    private JdbcTemplate jdbc() {
        return new JdbcTemplate(context.getBean(DataSource.class));
    }

    private void commit(Runnable work) {
        template(TransactionDefinition.PROPAGATION_REQUIRED).executeWithoutResult(status -> work.run());
    }

    private void rollBackNested(Runnable work) {
        template(TransactionDefinition.PROPAGATION_NESTED).executeWithoutResult(status -> {
            work.run();
            status.setRollbackOnly();
        });
    }

    private TransactionTemplate template(int propagation) {
        TransactionTemplate template = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
        template.setPropagationBehavior(propagation);
        return template;
    }

    @SuppressWarnings("unchecked")
    private Fanout<Connection> fanout() {
        return context.getBean(Fanout.class);
    }
}
