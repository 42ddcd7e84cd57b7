// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static dev.fanout.spring.boot.internal.handlers.ListApplications.deliver;
import static dev.fanout.spring.boot.internal.handlers.ListApplications.numbers;
import static dev.fanout.spring.boot.internal.handlers.ListApplications.placed;
import static dev.fanout.spring.boot.internal.handlers.ListApplications.publish;
import static dev.fanout.spring.boot.internal.handlers.ListApplications.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.LagLimits;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.internal.handlers.ListApplications.Bookings;
import dev.fanout.spring.boot.internal.handlers.ListApplications.Placed;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.annotation.Transactional;

/** Checks what follows when the list of a {@code @FanoutHandler} fails, hangs, is slow or meets a lock. */
@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class ListHandlerFailuresTest {

    private static final String BOOKED = "select no from booking order by no";
    private static final String MERGE = "Merge the events of a list by key before you write them, or lower maxBatch";
    private static final Set<Integer> POISON = ConcurrentHashMap.newKeySet();

    abstract static class Handler {
        @Autowired
        Bookings bookings;

        void writeThenFail(List<Placed> orders) {
            bookings.write(orders);
            if (orders.stream().anyMatch(order -> POISON.contains(order.no()))) {
                throw new IllegalStateException("no total");
            }
        }
    }

    static class Retried extends Handler {
        @Transactional
        @FanoutHandler("totals")
        public void add(List<Placed> orders) {
            writeThenFail(orders);
        }
    }

    static class Parks extends Handler {
        @Transactional
        @FanoutHandler(value = "totals", noRetryOn = IllegalStateException.class)
        public void add(List<Placed> orders) {
            writeThenFail(orders);
        }
    }

    static class Plain extends Handler {
        @FanoutHandler(value = "totals", noRetryOn = IllegalStateException.class)
        void add(List<Placed> orders) {
            writeThenFail(orders);
        }
    }

    static class Strict extends Handler {
        @Transactional
        @FanoutHandler(value = "totals", strictOrder = true)
        public void add(List<Placed> orders) {
            writeThenFail(orders);
        }
    }

    static class Hanging extends Handler {
        @Transactional
        @FanoutHandler(value = "totals", timeout = "2s")
        public void add(List<Placed> orders) throws InterruptedException {
            bookings.write(orders);
            if (orders.size() > 1 && POISON.add(0)) {
                new CountDownLatch(1).await();
            }
        }
    }

    /** Runs the statement into which {@code reWriteBatchedInserts} turns a batch of upserts. */
    static class Upserts extends Handler {
        @Transactional
        @FanoutHandler("totals")
        public void add(List<Placed> orders) {
            bookings.write(orders);
            String rows = String.join(", ", Collections.nCopies(orders.size(), "('ada', 1)"));
            bookings.jdbc.update(
                    "insert into total values " + rows + " on conflict (customer) do update set n = total.n + 1");
        }
    }

    static class Slow extends Handler {
        @FanoutHandler("totals")
        void add(List<Placed> orders) throws InterruptedException {
            bookings.calls.add(orders);
            Thread.sleep(200L * orders.size()); // simulated work
        }
    }

    static class Locks extends Handler {
        @Transactional
        @FanoutHandler("totals")
        public void add(List<Placed> orders) {
            bookings.write(orders);
            orders.forEach(order -> bookings.jdbc.update("update stock set n = n + 1 where id = ?", order.id()));
        }
    }

    private final TestDatabase database;
    private final HikariDataSource pool;

    ListHandlerFailuresTest(TestDatabase database) {
        this.database = database;
        database.reset();
        database.execute(ListApplications.TABLE);
        pool = database.pool(8);
        POISON.clear();
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Test
    void only_the_poison_events_are_parked_and_a_requeue_applies_each_once() {
        POISON.addAll(List.of(3, 150, 299));
        runner(pool, Parks.class).run(context -> {
            publish(context, placed(300, 300));
            await().atMost(TIMEOUT).until(() -> parked(context).size() == 3 && booked() >= 297);
            assertThat(parked(context)).containsExactlyInAnyOrder("o3", "o150", "o299");
            assertThat(booked()).isEqualTo(297);

            POISON.clear();
            assertThat(engine(context).children().requeue("totals")).isEqualTo(3);
            await().atMost(TIMEOUT).until(() -> parked(context).isEmpty());
            assertThat(database.column(BOOKED)).isEqualTo(numbers(300));
        });
    }

    @Test
    void without_a_transaction_healthy_events_repeat_beside_a_poison_event() {
        POISON.add(3);
        runner(pool, Plain.class).run(context -> {
            publish(context, placed(8, 8));
            await().atMost(TIMEOUT)
                    .until(() -> !parked(context).isEmpty()
                            && database.number("select count(*) from booking where no = 7") >= 2);

            assertThat(parked(context)).containsExactly("o3");
            assertThat(database.column("select no from booking group by no having count(*) > 1 order by no"))
                    .isEqualTo(numbers(8));
        });
    }

    @Test
    void an_event_that_cannot_be_decoded_repeats_no_other() {
        runner(pool, Plain.class).run(context -> {
            Fanout<Connection> fanout = engine(context);
            List<Append> appends = new ArrayList<>();
            placed(7, 7)
                    .forEach(order -> appends.add(Append.to("order", order.id()).event("order.placed", order)));
            appends.add(3, Append.to("order", "broken").eventJson("order.placed", "{\"no\": \"many\"}"));
            fanout.inTransaction(tx -> fanout.append(tx, appends));

            await().atMost(TIMEOUT).until(() -> booked() >= 7);
            assertThat(database.column(BOOKED)).isEqualTo(numbers(7));
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 555})
    void a_warning_names_the_poison_event(int no, CapturedOutput log) {
        POISON.add(no);
        runner(pool, Retried.class).run(context -> {
            publish(context, placed(600, 600));
            await().atMost(TIMEOUT).until(() -> booked() == 599);

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(log.getAll())
                            .contains("entity=default/order/o" + no + " version=1 delivery failed"));
            assertThat(log.getAll()).doesNotContain(MERGE);
        });
    }

    @Test
    void one_warning_advises_to_merge_lists_whose_events_succeed_alone(CapturedOutput log) {
        database.execute("create table total (customer text primary key, n integer)");
        runner(pool, Upserts.class).run(context -> {
            Bookings bookings = deliver(context, placed(400, 400));

            assertThat(database.number("select n from total")).isEqualTo(400);
            assertThat(bookings.sizes()).filteredOn(size -> size > 1).hasSizeGreaterThan(20);
            assertThat(log.getAll()).containsOnlyOnce(MERGE).contains("cannot affect row a second time");
            assertThat(engine(context).status().children())
                    .allSatisfy(child -> assertThat(child.failure()).isEmpty());
        });
    }

    @Test
    void many_poison_events_bring_no_advice_to_merge(CapturedOutput log) {
        IntStream.range(1, 30).forEach(no -> POISON.add(no * 37));
        runner(pool, Parks.class).run(context -> {
            deliver(context, placed(1_110, 1_110));

            assertThat(booked()).isEqualTo(1_110 - 29);
            assertThat(log.getAll()).doesNotContain(MERGE);
        });
    }

    @Test
    void with_a_strict_order_no_event_passes_the_poison_event() {
        POISON.add(20);
        runner(pool, Strict.class).run(context -> {
            List<Placed> events = placed(40, 40);
            publish(context, events);
            List<List<?>> calls = context.getBean(Bookings.class).calls;
            await().atMost(TIMEOUT)
                    .until(() -> calls.stream()
                                    .filter(List.of(events.get(20))::equals)
                                    .count()
                            >= 2);
            assertThat(database.column(BOOKED)).isEqualTo(numbers(20));

            POISON.clear();
            await().atMost(TIMEOUT).until(() -> booked() >= 40);
            assertThat(database.column("select no from booking order by seq")).isEqualTo(numbers(40));
        });
    }

    @Test
    void a_list_that_hangs_is_interrupted_and_blames_no_event(CapturedOutput log) {
        runner(pool, Hanging.class).run(context -> {
            deliver(context, placed(200, 200));

            assertThat(database.column(BOOKED)).isEqualTo(numbers(200));
            assertThat(log.getAll())
                    .contains("a list of later events failed", "HandlerTimeoutException")
                    .doesNotContain(" parked ");
        });
    }

    @Test
    void slow_lists_shrink_and_the_status_advises_no_concurrency() {
        FanoutCustomizer limits =
                builder -> builder.lagLimits(LagLimits.defaults().late(Duration.ofSeconds(3)));
        runner(pool, Slow.class).withBean(FanoutCustomizer.class, () -> limits).run(context -> {
            publish(context, placed(1_000, 1_000));
            Fanout<Connection> fanout = engine(context);

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(fanout.inspect().problems(fanout.status()))
                            .anySatisfy(problem -> assertThat(problem.remedy())
                                    .contains("a larger maxBatch")
                                    .doesNotContain("use concurrency")));
            List<Integer> sizes = context.getBean(Bookings.class).sizes();
            assertThat(sizes.get(0)).isEqualTo(8);
            assertThat(sizes.get(1)).isLessThanOrEqualTo(5);
        });
    }

    @Test
    void a_deadlock_with_a_request_rolls_the_list_back(CapturedOutput log) {
        database.execute("drop table if exists stock; create table stock (id text, n int);"
                + " insert into stock values ('a', 0), ('b', 0)");
        runner(pool, Locks.class).run(context -> {
            deliver(context, List.of(new Placed("warm-up", 0)));
            try (Connection request = database.connect();
                    Statement sql = request.createStatement()) {
                request.setAutoCommit(false);
                sql.execute("update stock set n = n + 10 where id = 'b'");
                publish(context, List.of(new Placed("a", 1), new Placed("b", 2)));
                await().atMost(TIMEOUT)
                        .pollInterval(Duration.ofMillis(5))
                        .until(() -> database.number("select count(*) from pg_stat_activity"
                                        + " where datname = current_database() and wait_event_type = 'Lock'")
                                > 0);
                sql.execute("update stock set n = n + 10 where id = 'a'");
                request.commit();
            }
            Drained.await(engine(context), TIMEOUT);

            assertThat(database.column("select n from stock")).containsExactly("11", "11");
            assertThat(log.getAll()).contains("set a smaller maxBatch").doesNotContain("REQUIRES_NEW");
        });
    }

    private long booked() {
        return database.number("select count(*) from booking");
    }

    private static List<String> parked(ApplicationContext context) {
        return engine(context).children().parked("totals").stream()
                .map(parked -> parked.entity().id())
                .toList();
    }
}
