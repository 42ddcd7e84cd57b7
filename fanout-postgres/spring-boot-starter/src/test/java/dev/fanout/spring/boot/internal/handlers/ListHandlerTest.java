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
import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.internal.FanoutLifecycle;
import dev.fanout.spring.boot.internal.handlers.ListApplications.Bookings;
import dev.fanout.spring.boot.internal.handlers.ListApplications.OrderEvent;
import dev.fanout.spring.boot.internal.handlers.ListApplications.Paid;
import dev.fanout.spring.boot.internal.handlers.ListApplications.Placed;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.transaction.annotation.Transactional;

/** Checks which events a {@code @FanoutHandler} gets in one list. */
@FanoutTest
@Tag("long")
class ListHandlerTest {

    private static final String BOOKED = "select no from booking order by seq";

    abstract static class Handler {
        @Autowired
        Bookings bookings;
    }

    static class Totals extends Handler {
        @Transactional
        @FanoutHandler(value = "totals", maxBatch = "${max:}")
        public void add(List<Placed> orders) {
            bookings.write(orders);
        }
    }

    static class AllParameters extends Handler {
        @Transactional
        @FanoutHandler("totals")
        public void add(List<Event> events, Connection tx, List<Placed> orders) throws SQLException {
            assertThat(events.stream().map(event -> event.payload().as(Placed.class)))
                    .containsExactlyElementsOf(orders);
            assertThat(tx.getAutoCommit()).isFalse();
            bookings.write(orders);
            events.clear();
            orders.clear();
        }
    }

    static class Sealed extends Handler {
        @FanoutHandler("totals")
        void add(List<OrderEvent> events) {
            bookings.write(events);
        }
    }

    /** Has the signature that Kotlin compiles {@code List<OrderEvent>} to. */
    static class Wildcard extends Handler {
        @FanoutHandler("totals")
        void add(List<? extends OrderEvent> events) {
            bookings.write(events);
        }
    }

    abstract static class Generic<T extends OrderEvent> extends Handler {
        @FanoutHandler("totals")
        void add(List<T> events) {
            bookings.write(events);
        }
    }

    static class Inherited extends Generic<OrderEvent> {}

    static class Mixed extends Handler {
        @FanoutHandler("totals")
        void add(List<Placed> orders) {
            bookings.write(orders);
        }

        @FanoutHandler("totals")
        void pay(Paid order) {
            bookings.write(List.of(order));
        }
    }

    @FanoutEvent(type = "order.deleted", entity = "order", id = "id", deleted = true)
    record Deleted(String id) {}

    static class Deletions extends Handler {
        @FanoutHandler("totals")
        void delete(List<Deleted> orders) {
            bookings.calls.add(orders);
        }
    }

    static class Overlaps extends Handler {
        final AtomicInteger running = new AtomicInteger();
        final AtomicInteger most = new AtomicInteger();

        @FanoutHandler(value = "totals", maxBatch = "5")
        void add(List<Placed> orders) {
            most.accumulateAndGet(running.incrementAndGet(), Math::max);
            bookings.write(orders);
            running.decrementAndGet();
        }
    }

    static class Tenants extends Handler implements DeliveryContext {
        private final ThreadLocal<String> current = new ThreadLocal<>();

        @Override
        public AutoCloseable open(String tenant) {
            current.set(tenant);
            return current::remove;
        }

        @Override
        public AutoCloseable openForReset() {
            return () -> {};
        }

        @FanoutHandler("totals")
        void add(List<Placed> orders, List<Event> events) {
            bookings.calls.add(events.stream()
                    .map(event -> event.entity().tenant().equals(current.get()))
                    .toList());
        }
    }

    static class Blocking extends Handler {
        final CountDownLatch mayFinish = new CountDownLatch(1);

        @FanoutHandler(value = "totals", maxBatch = "2")
        void add(List<Placed> orders) throws InterruptedException {
            bookings.write(orders);
            assertThat(mayFinish.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        }
    }

    private final TestDatabase database;
    private final HikariDataSource pool;

    ListHandlerTest(TestDatabase database) {
        this.database = database;
        database.reset();
        database.execute(ListApplications.TABLE);
        pool = database.pool(8);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Test
    @Tag("sample")
    void lists_grow_to_a_hundred_events_and_keep_their_order() {
        runner(pool, Totals.class).run(context -> {
            List<Integer> sizes = deliver(context, placed(1_000, 7)).sizes();

            assertThat(database.column(BOOKED)).isEqualTo(numbers(1_000));
            assertThat(sizes.get(0)).isLessThanOrEqualTo(8);
            assertThat(Collections.max(sizes)).isEqualTo(100);
        });
    }

    @Test
    void an_event_does_not_wait_for_a_list_to_fill() {
        runner(pool, Totals.class)
                .run(context ->
                        assertThat(deliver(context, placed(1, 1)).sizes()).containsExactly(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 7})
    void a_small_max_batch_limits_each_list_and_each_transaction(int max) {
        runner(pool, Totals.class, "max=" + max).run(context -> {
            assertThat(Collections.max(deliver(context, placed(100, 7)).sizes()))
                    .isEqualTo(max);
            assertThat(database.column(BOOKED)).isEqualTo(numbers(100));
            assertThat(database.number("select max(n) from (select count(*) n from booking group by tx) counts"))
                    .isEqualTo(max);
        });
    }

    @Test
    void a_method_may_also_take_the_events_and_the_connection_and_change_its_lists() {
        runner(pool, AllParameters.class).run(context -> {
            assertThat(deliver(context, placed(200, 7)).sizes()).anyMatch(size -> size > 1);
            assertThat(database.column(BOOKED)).isEqualTo(numbers(200));
        });
    }

    @ParameterizedTest
    @ValueSource(classes = {Sealed.class, Wildcard.class, Inherited.class})
    void a_list_of_a_sealed_type_holds_several_event_types(Class<?> handler) {
        List<OrderEvent> events = List.of(new Placed("a", 0), new Paid("a", 1), new Placed("b", 2), new Paid("b", 3));

        runner(pool, handler)
                .run(context -> assertThat(deliver(context, events).calls).isEqualTo(List.of(events)));
    }

    @Test
    void a_list_ends_at_an_event_of_another_method() {
        List<OrderEvent> events =
                List.of(new Placed("a", 0), new Placed("b", 1), new Paid("a", 2), new Paid("b", 3), new Placed("c", 4));

        runner(pool, Mixed.class).run(context -> {
            assertThat(deliver(context, events).sizes()).containsExactly(2, 1, 1, 1);
            assertThat(database.column(BOOKED)).isEqualTo(numbers(5));
        });
    }

    @Test
    void a_tombstone_without_a_payload_is_a_null_element() {
        runner(pool, Deletions.class).run(context -> {
            Fanout<Connection> fanout = engine(context);
            fanout.inTransaction(tx -> fanout.append(
                    tx,
                    List.of(
                            Append.to("order", "a").deleted("order.deleted", new Deleted("a")),
                            Append.to("order", "b").deleted("order.deleted", null))));
            Drained.await(fanout, TIMEOUT);

            List<Object> expected = new ArrayList<>(List.of(new Deleted("a")));
            expected.add(null);
            assertThat(context.getBean(Bookings.class).calls).isEqualTo(List.of(expected));
        });
    }

    @Test
    void a_plain_handler_runs_one_call_at_a_time() {
        runner(pool, Overlaps.class).run(context -> {
            assertThat(deliver(context, placed(200, 200)).sizes()).contains(5);
            assertThat(context.getBean(Overlaps.class).most).hasValue(1);
            assertThat(database.column(BOOKED)).isEqualTo(numbers(200));
        });
    }

    @Test
    void under_a_delivery_context_a_list_has_one_tenant() {
        runner(pool, Tenants.class).run(context -> {
            Fanout<Connection> fanout = engine(context);
            fanout.inTransaction(tx -> fanout.append(
                    tx,
                    IntStream.range(0, 60)
                            .mapToObj(no -> Append.to(new EntityRef("t" + no % 3, "order", "o" + no))
                                    .event("order.placed", new Placed("o" + no, no)))
                            .toList()));
            Drained.await(fanout, TIMEOUT);

            Bookings bookings = context.getBean(Bookings.class);
            assertThat(bookings.sizes()).anyMatch(size -> size > 1);
            assertThat(bookings.calls.stream().<Object>flatMap(List::stream))
                    .hasSize(60)
                    .containsOnly(true);
        });
    }

    @Test
    void a_stop_comes_between_two_lists_of_a_batch() {
        runner(pool, Blocking.class).run(context -> {
            Bookings bookings = context.getBean(Bookings.class);
            CountDownLatch mayFinish = context.getBean(Blocking.class).mayFinish;
            FanoutLifecycle lifecycle = context.getBean(FanoutLifecycle.class);
            publish(context, placed(8, 8));
            await().atMost(TIMEOUT).until(() -> !bookings.calls.isEmpty());

            Thread closing = new Thread(context::close);
            closing.start();
            try {
                await().atMost(TIMEOUT).until(() -> !lifecycle.isRunning() && awaitsCalls(closing));
            } finally {
                mayFinish.countDown();
                closing.join();
            }
            assertThat(bookings.sizes()).containsExactly(2);
        });
        runner(pool, Overlaps.class).run(context -> Drained.await(engine(context), TIMEOUT));

        assertThat(database.column(BOOKED)).isEqualTo(numbers(8));
    }

    private static boolean awaitsCalls(Thread closing) {
        return closing.getState() == Thread.State.TIMED_WAITING || closing.getState() == Thread.State.WAITING;
    }
}
