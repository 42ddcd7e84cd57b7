// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Who receives an erasure's tombstones after a deletion, during a rollout, and in a rebuild. */
@FanoutTest
@Tag("long")
class TombstoneDeliveryTest {

    private static final List<String> CALLS = new CopyOnWriteArrayList<>();
    private static final Set<String> ADDRESSES = ConcurrentHashMap.newKeySet();
    private static final AtomicBoolean FAILS = new AtomicBoolean();
    private static final Set<String> FAILED = ConcurrentHashMap.newKeySet();

    @FanoutEvent(type = "order.placed", entity = "order", id = "no")
    record Placed(long no, String address) {}

    @FanoutEvent(type = "order.closed", entity = "order", id = "no", deleted = true)
    record Closed(long no) {}

    @FanoutEvent(type = "order.deleted", entity = "order", id = "no", deleted = true)
    record Deleted(long no) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Refunds {
        @FanoutHandler(value = "refunds", noRetryOn = IllegalArgumentException.class)
        @Transactional
        void on(Placed order) {}

        @FanoutHandler("refunds")
        @Transactional
        void on(Closed order) {}

        @FanoutHandler("refunds")
        @Transactional
        void on(Deleted order) {
            if (FAILS.get()) {
                throw new IllegalArgumentException("declined");
            }
            CALLS.add("refund " + order.no());
        }
    }

    static class Others {
        @FanoutHandler("list")
        void on(List<Deleted> orders) {
            orders.forEach(order -> CALLS.add("list " + order.no()));
        }

        @FanoutHandler("aware")
        void on(Deleted order, Event event) {
            CALLS.add("aware " + order.no() + (event.erased() ? " erased" : ""));
        }
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class View {
        @OnEvent("order.deleted")
        void on() {
            CALLS.add("view");
        }
    }

    static class Charges {
        @FanoutHandler(value = "charges", maxAttempts = "1", fallback = "giveUp")
        @Transactional
        void on(Deleted order) {
            if (FAILS.get()) {
                throw new IllegalArgumentException("declined");
            }
            CALLS.add("charge " + order.no());
        }

        void giveUp(Deleted order, String cause) {
            CALLS.add("gave up " + order.no());
        }
    }

    static class Retrying {
        static final List<String> NAMES = List.of("serial", "concurrent", "external", "batch", "parking");

        @FanoutHandler("serial")
        @Transactional
        void serial(Deleted order) {
            delete("serial");
        }

        @FanoutHandler(value = "concurrent", concurrency = "2")
        @Transactional
        void concurrent(Deleted order) {
            delete("concurrent");
        }

        @FanoutHandler("external")
        void external(Deleted order) {
            delete("external");
        }

        @FanoutHandler("batch")
        @Transactional
        void batch(List<Deleted> orders) {
            orders.forEach(_ -> delete("batch"));
        }

        @FanoutHandler(value = "parking", maxAttempts = "50")
        @Transactional
        void parking(Deleted order) {
            delete("parking");
        }

        private static void delete(String handler) {
            if (FAILS.get()) {
                FAILED.add(handler);
                throw new IllegalStateException("down");
            }
            CALLS.add(handler);
        }
    }

    static class OldContacts {
        @FanoutHandler("contacts")
        void on(Placed order) {
            ADDRESSES.add("handler " + order.no());
        }
    }

    static class NewContacts extends OldContacts {
        @FanoutHandler("contacts")
        void on(Deleted order) {
            ADDRESSES.remove("handler " + order.no());
        }
    }

    @FanoutConsumer(queue = "jobs", stream = "orders")
    static class OldJobs {
        @OnEvent
        void on(Placed order) {
            ADDRESSES.add("consumer " + order.no());
        }
    }

    @FanoutConsumer(queue = "jobs", stream = "orders")
    static class NewJobs extends OldJobs {
        @OnEvent
        void on(Deleted order) {
            ADDRESSES.remove("consumer " + order.no());
        }
    }

    static class Counter {
        private final JdbcTemplate jdbc;

        Counter(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @FanoutHandler(value = "open", tables = "open_orders")
        @Transactional
        void on(Placed order) {
            add(1);
        }

        void add(int orders) {
            jdbc.update(
                    "insert into open_orders values (1, ?) on conflict (id) do update set n = open_orders.n + excluded.n",
                    orders);
        }
    }

    static class ClosingCounter extends Counter {
        ClosingCounter(JdbcTemplate jdbc) {
            super(jdbc);
        }

        @FanoutHandler("open")
        @Transactional
        void on(Closed order) {
            add(-1);
        }
    }

    static class DeletingCounter extends Counter {
        DeletingCounter(JdbcTemplate jdbc) {
            super(jdbc);
        }

        @FanoutHandler("open")
        @Transactional
        void on(Deleted order) {
            add(-1);
        }
    }

    static class Deletions {
        private final JdbcTemplate jdbc;

        Deletions(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @FanoutHandler(value = "deletions", tables = "deleted_orders")
        @Transactional
        void on(Deleted order) {
            jdbc.update("insert into deleted_orders default values");
        }
    }

    private final TestDatabase database;
    private final HikariDataSource pool;

    TombstoneDeliveryTest(TestDatabase database) {
        database.reset();
        this.database = database;
        this.pool = database.pool(20);
        CALLS.clear();
        ADDRESSES.clear();
        FAILED.clear();
        FAILS.set(false);
    }

    @AfterEach
    void closePool() {
        pool.close();
    }

    @Test
    @Tag("core")
    void a_deletion_runs_once_although_an_erasure_follows_and_a_method_with_the_event_gets_both() {
        application(Refunds.class, Others.class, View.class).run(context -> {
            publish(context, new Placed(1, "London"), new Deleted(1));
            drain(context);

            erase(context, 1);

            assertThat(CALLS).containsExactlyInAnyOrder("refund 1", "list 1", "view", "aware 1", "aware 1 erased");
            assertThat(problems(context)).doesNotContain("erasure_unhandled");
        });
    }

    @Test
    void a_deletion_in_a_backlog_runs_once() {
        Class<?>[] beans = {Refunds.class, Others.class, View.class};
        application(beans).run(context -> {
            publish(context, new Placed(1, "London"));
            drain(context);
        });
        appendOnly(beans).run(context -> {
            publish(context, new Placed(1, "Paris"), new Deleted(1), new Placed(2, "Rome"), new Deleted(2));
            engine(context).erase(order(1));
            engine(context).erase(order(2));
        });

        application(beans).run(TombstoneDeliveryTest::drain);

        assertThat(CALLS)
                .filteredOn(call -> !call.startsWith("aware"))
                .containsExactlyInAnyOrder("refund 1", "refund 2", "list 1", "list 2", "view", "view");
        assertThat(CALLS).contains("aware 1", "aware 1 erased", "aware 2", "aware 2 erased");
    }

    @Test
    void the_method_gets_the_erasure_unless_it_has_handled_the_last_event() {
        application(Refunds.class).run(context -> {
            publish(context, new Placed(1, "London"), new Closed(1), new Deleted(2), new Placed(2, "Rome"));
            drain(context);
            CALLS.clear();

            erase(context, 1);
            erase(context, 2);

            assertThat(CALLS).containsExactly("refund 1", "refund 2");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_parked_deletion_leads_to_one_call_whether_or_not_it_is_discarded(boolean discards) {
        application(Refunds.class).run(context -> {
            var children = engine(context).children();
            FAILS.set(true);
            publish(context, new Placed(1, "London"), new Deleted(1));
            await().atMost(TIMEOUT).until(() -> children.parked("refunds").size() == 1);
            FAILS.set(false);
            if (discards) {
                children.discard("refunds", order(1));
                await().atMost(TIMEOUT).until(() -> children.parked("refunds").isEmpty());
            }

            engine(context).erase(order(1));

            await().atMost(TIMEOUT).until(() -> children.parked("refunds").isEmpty());
            drain(context);
            assertThat(CALLS).containsExactly("refund 1");
        });
    }

    @ParameterizedTest
    @CsvSource({"true, false", "true, true", "false, false", "false, true"})
    void a_deletion_that_fails_until_after_the_erasure_leads_to_one_call(boolean discards, boolean restarts) {
        var application = application(Retrying.class).withPropertyValues("fanout.retry-backoff-cap=1s");
        application.run(TombstoneDeliveryTest::drain);
        appendOnly(Retrying.class).run(context -> {
            publish(context, new Placed(1, "London"), new Deleted(1));
            engine(context).erase(order(1));
        });
        FAILS.set(true);
        if (restarts) {
            application.run(_ -> awaitFailures());
        }

        application.run(context -> {
            awaitFailures();
            for (String handler : discards ? Retrying.NAMES : List.<String>of()) {
                await().atMost(TIMEOUT)
                        .until(() -> engine(context).children().discardEvent(handler, order(1), 2, TIMEOUT)
                                == DiscardResult.DISCARDED);
            }
            FAILS.set(false);

            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(CALLS).containsAll(Retrying.NAMES));
            await().atMost(TIMEOUT)
                    .until(() -> engine(context).children().parked("parking").isEmpty());
            drain(context);
            assertThat(CALLS).containsExactlyInAnyOrderElementsOf(Retrying.NAMES);
        });
    }

    @Test
    void a_method_gets_an_erasure_that_arrives_between_its_failure_and_the_discard() {
        application(Retrying.class)
                .withPropertyValues("fanout.retry-backoff-cap=1s")
                .run(context -> {
                    FAILS.set(true);
                    publish(context, new Placed(1, "London"), new Deleted(1));
                    awaitFailures();
                    engine(context).erase(order(1));
                    awaitFailures();

                    for (String handler : Retrying.NAMES) {
                        await().atMost(TIMEOUT)
                                .until(() -> engine(context).children().discardEvent(handler, order(1), 2, TIMEOUT)
                                        == DiscardResult.DISCARDED);
                    }
                    FAILS.set(false);

                    await().atMost(TIMEOUT)
                            .untilAsserted(() -> assertThat(CALLS).containsExactlyInAnyOrderElementsOf(Retrying.NAMES));
                });
    }

    @Test
    void a_method_whose_deletion_went_to_the_fallback_gets_the_erasure() {
        application(Charges.class).run(context -> {
            FAILS.set(true);
            publish(context, new Deleted(1));
            await().atMost(TIMEOUT).until(() -> CALLS.contains("gave up 1"));
            await().atMost(TIMEOUT)
                    .until(() -> engine(context).children().parked("charges").isEmpty());
            FAILS.set(false);

            erase(context, 1);

            assertThat(CALLS).containsExactly("gave up 1", "charge 1");
        });
    }

    @Test
    @Tag("core")
    void a_tombstone_waits_for_the_running_release_that_has_its_method() {
        oldRelease().run(old -> {
            place(old, 10);
            application(NewContacts.class, NewJobs.class).run(next -> {
                for (long no = 1; no <= 10; no++) {
                    engine(old).erase(order(no));
                }

                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(ADDRESSES).isEmpty());
                assertThat(problems(next)).doesNotContain("erasure_unhandled", "needs_rebuild");
            });
        });
    }

    @Test
    void a_tombstone_waits_through_a_rollback_until_the_release_returns() {
        String[] shortLease = {"fanout.lease-length=3s", "fanout.heartbeat-interval=300ms"};
        oldRelease().withPropertyValues(shortLease).run(old -> {
            place(old, 1);
            var newRelease = application(NewContacts.class, NewJobs.class).withPropertyValues(shortLease);
            newRelease.run(TombstoneDeliveryTest::drain);

            engine(old).erase(order(1));
            await().atMost(TIMEOUT)
                    .until(() -> engine(old).children().parked("contacts").size() == 1);
            await().atMost(TIMEOUT)
                    .until(() -> !engine(old).queue("jobs").dead("default", 9).isEmpty());

            newRelease.run(_ -> await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(ADDRESSES).isEmpty()));
        });
    }

    @Test
    void a_counter_of_closed_and_erased_entities_is_the_same_in_copies_as_in_place() {
        assertSevenAfterEachRebuild(ClosingCounter.class, new Closed(1), new Closed(2), new Closed(3));
    }

    @Test
    void a_counter_of_deleted_and_erased_entities_is_the_same_in_copies_as_in_place() {
        assertSevenAfterEachRebuild(DeletingCounter.class, new Deleted(1), new Deleted(2), new Deleted(3));
    }

    @Test
    void a_model_that_takes_only_deletions_gets_each_once_in_a_rebuild_after_an_erasure() {
        database.execute("create table deleted_orders (id uuid primary key default gen_random_uuid())");
        application(Deletions.class)
                .withBean(JdbcTemplate.class, () -> new JdbcTemplate(pool))
                .run(context -> {
                    publish(context, new Placed(1, "London"), new Deleted(1), new Placed(2, "Paris"), new Deleted(2));
                    drain(context);
                    await().atMost(TIMEOUT)
                            .until(() -> engine(context).rebuilds().latest("deletions").stream()
                                    .allMatch(one -> one.state().isOver()));
                    erase(context, 1);

                    Applications.rebuild(context, "deletions", Option.IN_PLACE);
                    assertThat(database.number("select count(*) from deleted_orders"))
                            .as("in place")
                            .isEqualTo(2);
                    Applications.rebuild(context, "deletions");
                    assertThat(database.number("select count(*) from deleted_orders"))
                            .as("in copies")
                            .isEqualTo(2);
                });
    }

    private void assertSevenAfterEachRebuild(Class<?> counter, Object... deletions) {
        database.execute("create table open_orders (id int primary key, n int)");
        application(counter)
                .withBean(JdbcTemplate.class, () -> new JdbcTemplate(pool))
                .run(context -> {
                    var rebuilds = engine(context).rebuilds();
                    for (long no = 1; no <= 10; no++) {
                        publish(context, new Placed(no, "London"));
                    }
                    publish(context, deletions);
                    drain(context);
                    await().atMost(TIMEOUT)
                            .until(() -> rebuilds.latest("open").stream()
                                    .allMatch(one -> one.state().isOver()));
                    for (long no = 1; no <= 3; no++) {
                        erase(context, no);
                    }
                    assertThat(database.number("select n from open_orders")).isEqualTo(7);

                    assertThat(Applications.rebuild(context, "open").form()).isEqualTo(Rebuild.Form.BESIDE);
                    assertThat(database.number("select n from open_orders"))
                            .as("in copies")
                            .isEqualTo(7);

                    assertThat(Applications.rebuild(context, "open", Option.IN_PLACE)
                                    .form())
                            .isEqualTo(Rebuild.Form.IN_PLACE);
                    assertThat(database.number("select n from open_orders"))
                            .as("in place")
                            .isEqualTo(7);
                    assertThat(problems(context)).doesNotContain("erasure_unhandled");
                });
    }

    private ApplicationContextRunner oldRelease() {
        return application(OldContacts.class, OldJobs.class);
    }

    private ApplicationContextRunner appendOnly(Class<?>... beans) {
        return application(beans).withPropertyValues("fanout.append-only=true");
    }

    private ApplicationContextRunner application(Class<?>... beans) {
        return Applications.runner(pool, beans)
                .withPropertyValues("fanout.poll-interval=100ms", "fanout.reconcile-interval=200ms")
                .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class))
                .withUserConfiguration(Transactions.class);
    }

    private static void awaitFailures() {
        FAILED.clear();
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(FAILED).containsAll(Retrying.NAMES));
    }

    private static void place(ApplicationContext context, int orders) {
        for (long no = 1; no <= orders; no++) {
            publish(context, new Placed(no, "London"));
        }
        await().atMost(TIMEOUT).until(() -> ADDRESSES.size() == 2 * orders);
    }

    private static void publish(ApplicationContext context, Object... events) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                .executeWithoutResult(_ -> List.of(events).forEach(context::publishEvent));
    }

    private static void erase(ApplicationContext context, long no) {
        engine(context).erase(order(no));
        drain(context);
    }

    private static void drain(ApplicationContext context) {
        Drained.await(engine(context), TIMEOUT);
    }

    private static EntityRef order(long no) {
        return EntityRef.of("order", Long.toString(no));
    }

    private static List<String> problems(ApplicationContext context) {
        return engine(context).status().problems().stream().map(Problem::kind).toList();
    }
}
