// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static dev.fanout.spring.boot.Replicas.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutScheduled;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.Replicas;
import dev.fanout.spring.boot.Replicas.Calls;
import dev.fanout.spring.boot.Replicas.Replica;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A job's own transaction acknowledges it. */
@FanoutTest
@Tag("long")
@Tag("core")
class TransactionalJobsTest {

    private final TestDatabase database;
    private final Replicas replicas;

    TransactionalJobsTest(TestDatabase database) {
        this.database = database;
        this.replicas = new Replicas(database);
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    private static final String ITEMS =
            "select (select count(*) from fanout.queue_item) + (select count(*) from fanout.queue_held)";

    @FanoutEvent(type = "payment.requested", entity = "payment", id = "id")
    record Requested(int id) {}

    @FanoutEvent(type = "receipt.requested", entity = "payment", id = "id")
    record Receipt(int id) {}

    @BeforeEach
    void createTable() {
        database.execute("create table paid (id integer)");
    }

    static class Base {
        @Autowired
        JdbcTemplate jdbc;

        @Autowired
        Calls calls;

        /** Records how many items are stored when the commit has ended. A crash would repeat those. */
        void pay(int id) {
            jdbc.update("insert into paid values (?)", id);
            noteItemsAfterCommit();
        }

        void noteItemsAfterCommit() {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    calls.add("items " + jdbc.queryForObject(ITEMS, Long.class));
                }
            });
        }
    }

    static class Job extends Base {
        @Transactional
        @FanoutConsumer("payments")
        public void run(Requested event) {
            pay(event.id());
        }
    }

    @FanoutConsumer("payments")
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    static class AnnotatedBean extends Base {
        @OnEvent
        public void run(Requested event) {
            pay(event.id());
        }
    }

    static class StrictIsolation extends Base {
        @Transactional(isolation = Isolation.SERIALIZABLE)
        @FanoutConsumer("payments")
        public void run(Requested event) {
            pay(event.id());
        }
    }

    static class ReadOnly extends Base {
        @Transactional(readOnly = true)
        @FanoutConsumer("payments")
        public void run(Requested event) {
            noteItemsAfterCommit();
        }
    }

    static class OtherRole extends Base {
        @Transactional
        @FanoutConsumer("payments")
        public void run(Requested event) {
            pay(event.id());
            jdbc.execute("set local role pg_monitor");
        }
    }

    static class Repeated extends Base {
        @Transactional
        @FanoutConsumer("payments")
        public void run(Requested event) {
            try {
                jdbc.update("insert into paid values (1 / 0)");
            } catch (DataAccessException expected) {
                calls.add("caught");
            }
        }
    }

    static Stream<Arguments> jobs() {
        return Stream.of(
                Arguments.of(Job.class, "immediate", "items 0"),
                Arguments.of(Job.class, "at-commit", "items 0"),
                Arguments.of(AnnotatedBean.class, "immediate", "items 0"),
                Arguments.of(StrictIsolation.class, "immediate", "items 1"),
                Arguments.of(Repeated.class, "immediate", "caught"),
                Arguments.of(ReadOnly.class, "immediate", "items 1"),
                Arguments.of(OtherRole.class, "immediate", "items 1"));
    }

    @ParameterizedTest
    @MethodSource("jobs")
    void the_commit_removes_the_item_if_the_transaction_can(Class<?> job, String publish, String expected) {
        replicas.start(job, "fanout.publish=" + publish).publish(new Requested(1));

        replicas.awaitCalls(expected);
        eventually().until(() -> database.number(ITEMS) == 0);
    }

    static class Nightly extends Base {
        @Transactional
        @FanoutScheduled(name = "nightly", cron = "* * * * * *")
        public void run() {
            pay(0);
        }
    }

    @Test
    void a_scheduled_run_commits_with_its_item() {
        replicas.start(Nightly.class);

        eventually().until(() -> replicas.calls.contains("items 0"));
    }

    static class Stalling extends Base {
        static final Semaphore RESUME = new Semaphore(0);

        @Autowired
        ApplicationEventPublisher publisher;

        @Transactional
        @FanoutConsumer("payments")
        public void run(Requested event, Queue.Item item) {
            calls.add("attempt " + item.attempt());
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    calls.add(
                            "attempt " + item.attempt() + (status == STATUS_COMMITTED ? " committed" : " rolled back"));
                }
            });
            jdbc.update("insert into paid values (?)", event.id());
            item.progress(1, 2);
            if (item.attempt() == 1) {
                RESUME.acquireUninterruptibly();
            }
            publisher.publishEvent(new Receipt(event.id()));
        }
    }

    @Test
    void nothing_commits_after_another_replica_has_taken_the_job() {
        Replica first = replicas.start(Stalling.class);
        first.publish(new Requested(1));
        replicas.awaitCalls("attempt 1");
        replicas.start(Stalling.class);

        database.execute("update fanout.queue_flight set until = array[now()]");
        replicas.awaitCalls("attempt 1", "attempt 2", "attempt 2 committed");
        Stalling.RESUME.release();

        replicas.awaitCalls("attempt 1", "attempt 2", "attempt 2 committed", "attempt 1 rolled back");
        assertThat(database.number("select count(*) from paid")).isOne();
        assertThat(database.number("select count(*) from fanout.event where type = 'receipt.requested'"))
                .isOne();
    }

    static class Failing extends Base {
        @Transactional
        @FanoutConsumer(value = "payments", timeout = "1s")
        public Outcome run(Requested event, Queue.Item item) throws Exception {
            calls.add(item.attempt() + " from " + item.progress().done());
            jdbc.update("insert into paid values (?)", item.attempt());
            item.progress(item.attempt(), 5);
            switch (item.attempt()) {
                case 1 -> throw new IOException("Spring commits after a checked exception");
                case 2 -> throw new IllegalStateException("and rolls back after this one");
                case 3 -> new CountDownLatch(1).await();
                default -> {}
            }
            return item.attempt() == 4 ? Outcome.retry(Duration.ZERO) : Outcome.applied();
        }
    }

    @Test
    void only_a_normal_end_acknowledges_and_a_rollback_undoes_the_progress() {
        replicas.start(Failing.class, "fanout.retry-backoff=10ms").publish(new Requested(1));

        replicas.awaitCalls("1 from 0", "2 from 1", "3 from 1", "4 from 1", "5 from 4");
        eventually().until(() -> database.number(ITEMS) == 0);
        assertThat(replicas.jdbc.queryForList("select id from paid order by id", Integer.class))
                .containsExactly(1, 4, 5);
    }

    static class SlowCommit extends Base {
        @Transactional
        @FanoutConsumer(value = "payments", lease = "2s")
        public void run(Requested event, Queue.Item item) throws InterruptedException {
            calls.add(event.id() + " attempt " + item.attempt());
            if (event.id() == 1) {
                jdbc.update("insert into paid values (1)");
            } else {
                Stalling.RESUME.acquire();
            }
        }
    }

    @Test
    void a_commit_that_hangs_delays_no_other_renewal() throws SQLException {
        database.execute("""
                create function hang() returns trigger language plpgsql as 'begin perform pg_advisory_xact_lock(7); return null; end';
                create constraint trigger hang after insert on paid initially deferred for each row execute function hang()
                """);
        try (Connection blocker =
                        Objects.requireNonNull(replicas.jdbc.getDataSource()).getConnection();
                Statement statement = blocker.createStatement()) {
            statement.execute("select pg_advisory_lock(7)");
            try {
                replicas.start(SlowCommit.class).publish(new Requested(1), new Requested(2));

                eventually()
                        .until(() -> database.number(
                                        "select count(*) from fanout.queue_held where held_at > enqueued_at + '3s'")
                                == 1);
                replicas.awaitCalls("1 attempt 1", "2 attempt 1");
            } finally {
                statement.execute("select pg_advisory_unlock(7)");
                Stalling.RESUME.release();
            }
        }
        eventually().until(() -> database.number(ITEMS) == 0);
        assertThat(database.number("select count(*) from paid")).isOne();
    }

    @Entity
    @Table(name = "paid")
    static class Paid {
        @Id
        int id;
    }

    static class Jpa extends Base {
        @Autowired
        EntityManagerFactory factory;

        @Transactional
        @FanoutConsumer("payments")
        public void run(Requested event, Queue.Item item) {
            Paid paid = new Paid();
            paid.id = item.attempt();
            SharedEntityManagerCreator.createSharedEntityManager(factory).persist(paid);
            noteItemsAfterCommit();
        }
    }

    static class JpaManager {
        @Bean
        static LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
            var factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Paid.class.getName()));
            return factory;
        }

        @Bean
        @Primary
        static JpaTransactionManager jpaManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    @Test
    void a_failed_flush_acknowledges_nothing() {
        database.execute("alter table paid add check (id > 1)");

        Replica shop = replicas.start(JpaManager.class, Jpa.class, "fanout.retry-backoff=10ms");
        new TransactionTemplate(shop.context().getBean(JpaTransactionManager.class))
                .executeWithoutResult(_ -> shop.context().publishEvent(new Requested(1)));

        replicas.awaitCalls("items 0");
        assertThat(database.number("select sum(id) from paid")).isEqualTo(2);
    }
}
