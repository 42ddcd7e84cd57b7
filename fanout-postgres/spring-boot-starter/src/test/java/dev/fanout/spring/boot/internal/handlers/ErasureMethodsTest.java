// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.Queue;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Status.Problem;
import dev.fanout.Subscriber.Gap;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** Which methods count for an erasure, and how long the status shows a handler that has none. */
@FanoutTest
@Tag("long")
class ErasureMethodsTest {

    private static final List<String> CALLS = new CopyOnWriteArrayList<>();

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id, String address) {}

    @FanoutEvent(type = "order.closed", entity = "order", id = "id", deleted = true)
    record Closed(String id) {}

    @FanoutEvent(type = "order.deleted", entity = "order", id = "id", deleted = true)
    record Deleted(String id, int cents) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class NeedPayloads {
        @FanoutHandler(value = "single", maxAttempts = "1", fallback = "gaveUp")
        void on(Deleted order) {
            CALLS.add("single " + order);
        }

        void gaveUp(Deleted order, String cause) {
            CALLS.add("fallback " + order);
        }

        @FanoutHandler("list")
        @Transactional
        void on(List<Deleted> orders) {
            orders.forEach(order -> CALLS.add("list " + order));
        }

        @FanoutSubscriber(stream = "orders", types = "order.deleted", onGap = "gap")
        void raw(Payload payload) {
            CALLS.add("subscriber " + payload.json());
        }

        void gap(Gap gap) {
            if (gap == Gap.ERASURE) {
                CALLS.add("gap");
            }
        }
    }

    @FanoutProjection(name = "raw", stream = "orders")
    static class Raw {
        @OnEvent("order.deleted")
        void on(Payload payload) {
            CALLS.add("raw " + payload.json());
        }
    }

    @FanoutConsumer(queue = "jobs", stream = "orders")
    static class Jobs {
        @OnEvent
        void on(Deleted order) {
            CALLS.add("job " + order);
        }
    }

    static class TakeEvents {
        @FanoutHandler("single")
        void on(@Nullable Deleted order, Event event) {
            CALLS.add("single " + event.entity().id());
        }

        @FanoutHandler("list")
        @Transactional
        void on(List<Deleted> orders, List<Event> events) {
            events.forEach(event -> CALLS.add("list " + event.entity().id()));
        }
    }

    @FanoutProjection(name = "raw", stream = "orders")
    static class NoParameter {
        @OnEvent("order.deleted")
        void deleted() {
            CALLS.add("no parameter");
        }
    }

    @FanoutConsumer(queue = "jobs", stream = "orders")
    static class JobsWithItems {
        @OnEvent
        void on(@Nullable Deleted order, Queue.Item item) {
            CALLS.add("job " + item.event().entity().id());
        }
    }

    static class Addresses {
        @FanoutHandler(value = "addresses", tables = "address")
        @Transactional
        void on(Placed order, Connection tx) throws SQLException {
            try (PreparedStatement insert = tx.prepareStatement("insert into address values (?)")) {
                insert.setString(1, order.address());
                insert.execute();
            }
        }
    }

    static class AddressTotals {
        @FanoutHandler("addresses")
        @Transactional
        void on(Deleted order) {
            CALLS.add("total " + order);
        }
    }

    static class AddressClosings {
        @FanoutHandler("addresses")
        @Transactional
        void on(Closed order) {}
    }

    static class AddressErasures {
        @FanoutHandler("addresses")
        @Transactional
        void on(@Nullable Deleted order, Event event) {}
    }

    static class Others {
        @FanoutHandler("view")
        void view(Placed order) {}

        @OnReset("view")
        void resetView() {}

        @FanoutHandler("mail")
        void mail(Placed order) {}

        @FanoutHandler("closing")
        void closing(Placed order) {}

        @FanoutHandler("closing")
        void closing(Closed order) {}

        @OnReset("closing")
        void resetClosing() {}
    }

    private final TestDatabase database;
    private final HikariDataSource pool;

    ErasureMethodsTest(TestDatabase database) {
        database.reset();
        database.execute("create table address (line text primary key)");
        this.database = database;
        this.pool = database.pool(12);
        CALLS.clear();
    }

    @AfterEach
    void closePool() {
        pool.close();
    }

    @Test
    void a_method_that_needs_a_payload_gets_no_erasure_until_it_takes_the_event() {
        ApplicationContextRunner needsPayloads = application(NeedPayloads.class, Raw.class, Jobs.class);
        String[] warnings = {"WARNING single", "WARNING list", "WARNING raw", "WARNING jobs"};
        needsPayloads.run(context -> {
            place(context, "1");
            erase(context, "1");
            await().atMost(TIMEOUT).until(() -> unhandled(context).size() == 4 && CALLS.contains("gap"));

            assertThat(CALLS).containsOnly("gap");
            assertThat(unhandled(context)).containsOnly(warnings);
            assertThat(problems(context)).allMatch(problem -> problem.remedy().startsWith("Add an Event parameter"));

            Applications.append(context, Append.to("order", "2").deleted("order.deleted", new Deleted("2", 5)));
            String deleted = new Deleted("2", 5).toString();
            await().atMost(TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(CALLS).contains("single " + deleted, "list " + deleted, "job " + deleted));
        });
        needsPayloads.run(context -> assertThat(unhandled(context)).containsOnly(warnings));

        application(TakeEvents.class, NoParameter.class, JobsWithItems.class).run(context -> {
            place(context, "3");
            erase(context, "3");

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(CALLS).contains("single 3", "list 3", "no parameter", "job 3"));
            assertThat(unhandled(context)).isEmpty();
        });
    }

    @Test
    void a_read_model_that_skips_an_erasure_has_an_error_that_does_not_expire() {
        application(Addresses.class, Others.class).run(context -> {
            place(context, "1");
            place(context, "2");
            Applications.append(context, Append.to("order", "1").deleted("order.closed", new Closed("1")));
            Drained.await(engine(context), TIMEOUT);
            erase(context, "1");

            assertThat(unhandled(context)).containsOnly("ERROR addresses", "ERROR view", "WARNING mail");
            assertThat(database.column("select severity from fanout.problem where kind = 'erasure_unhandled'"
                            + " and expires_at < now() + interval '50 years'"))
                    .containsExactly("WARNING");
        });
    }

    @Test
    void a_rebuild_ends_the_error_even_without_a_new_method() {
        application(Addresses.class, Others.class).run(context -> {
            place(context, "1");
            place(context, "2");
            erase(context, "1");

            rebuild(context, "view");
            assertThat(unhandled(context)).containsOnly("ERROR addresses", "ERROR closing", "WARNING mail");
            rebuild(context, "addresses", Option.ACCEPT_FEWER_ROWS);
            assertThat(unhandled(context)).containsOnly("ERROR closing", "WARNING mail");
            assertThat(database.column("select line from address")).containsExactly("street 2");
        });
    }

    @Test
    void a_method_that_needs_a_payload_causes_no_error_after_a_kept_deletion_or_a_rebuild() {
        application(Addresses.class, AddressTotals.class, AddressClosings.class).run(context -> {
            place(context, "1");
            place(context, "2");
            Applications.append(context, Append.to("order", "1").deleted("order.closed", new Closed("1")));
            erase(context, "1");
            assertThat(unhandled(context)).isEmpty();

            erase(context, "2");
            assertThat(unhandled(context)).containsOnly("ERROR addresses");

            rebuild(context, "addresses", Option.ACCEPT_FEWER_ROWS);
            assertThat(unhandled(context)).isEmpty();
        });
    }

    @Test
    void neither_a_restart_nor_a_new_method_ends_the_error() {
        application(Addresses.class, AddressTotals.class).run(context -> {
            place(context, "1");
            place(context, "2");
            rebuild(context, "addresses");
            erase(context, "1");
            assertThat(unhandled(context)).containsOnly("ERROR addresses");
        });
        application(Addresses.class, AddressErasures.class).run(context -> {
            place(context, "3");
            assertThat(unhandled(context)).containsOnly("ERROR addresses");

            rebuild(context, "addresses", Option.ACCEPT_FEWER_ROWS);
            assertThat(unhandled(context)).isEmpty();
        });
        assertThat(CALLS).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"--accept-fewer-rows, ACCEPT_FEWER_ROWS", "--in-place, IN_PLACE"})
    void each_rebuild_that_the_remedy_names_removes_the_data_and_the_error(String flag, Option option) {
        application(Addresses.class).run(context -> {
            place(context, "1");
            place(context, "2");
            erase(context, "1");
        });
        application(Addresses.class, AddressErasures.class).run(context -> {
            Problem problem = problems(context).getFirst();
            assertThat(problem.cause()).contains("had no method");
            assertThat(problem.remedy()).contains("unless it has one", "`fanout rebuild addresses " + flag + "`");

            rebuild(context, "addresses", option);

            assertThat(database.column("select line from address")).containsExactly("street 2");
            assertThat(unhandled(context)).isEmpty();
        });
    }

    @Test
    void an_erasure_that_the_copies_have_skipped_outlasts_their_switch() {
        database.execute("insert into address values ('seed')");
        application(Addresses.class).run(context -> {
            place(context, "1");
            // The switch waits, because the copy lacks the seed.
            engine(context).rebuilds().start("addresses");
            await().atMost(TIMEOUT)
                    .until(() -> !engine(context)
                            .rebuilds()
                            .latest("addresses")
                            .orElseThrow()
                            .tables()
                            .isEmpty());
            engine(context).erase(EntityRef.of("order", "1"));
            await().atMost(TIMEOUT).until(() -> problems(context).size() == 2);

            engine(context).rebuilds().acceptFewerRows("addresses");
            assertThat(engine(context).rebuilds().await("addresses", TIMEOUT, _ -> {}))
                    .map(Rebuild::state)
                    .contains(Rebuild.State.DONE);
            assertThat(database.column("select line from address")).containsExactly("street 1");
            assertThat(unhandled(context)).containsExactly("ERROR addresses@1");

            rebuild(context, "addresses", Option.ACCEPT_FEWER_ROWS);
            assertThat(database.column("select line from address")).isEmpty();
            assertThat(unhandled(context)).isEmpty();
        });
    }

    private ApplicationContextRunner application(Class<?>... beans) {
        return Applications.runner(pool, beans)
                .withPropertyValues(
                        "fanout.lease-length=3s", "fanout.heartbeat-interval=300ms", "fanout.reconcile-interval=200ms")
                .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class))
                .withUserConfiguration(Transactions.class);
    }

    private static void place(ApplicationContext context, String id) throws Exception {
        Applications.append(context, Append.to("order", id).event("order.placed", new Placed(id, "street " + id)));
        Drained.await(engine(context), TIMEOUT);
    }

    private static void erase(ApplicationContext context, String id) {
        engine(context).erase(EntityRef.of("order", id));
        Drained.await(engine(context), TIMEOUT);
    }

    private static void rebuild(ApplicationContext context, String handler, Option... options) {
        assertThat(Applications.rebuild(context, handler, options).state()).isEqualTo(Rebuild.State.DONE);
    }

    private static List<Problem> problems(ApplicationContext context) {
        return engine(context).status().problems().stream()
                .filter(problem -> problem.kind().equals("erasure_unhandled"))
                .toList();
    }

    private static List<String> unhandled(ApplicationContext context) {
        return problems(context).stream()
                .map(problem -> problem.severity() + " " + problem.subject().replace(":order.deleted", ""))
                .toList();
    }
}
