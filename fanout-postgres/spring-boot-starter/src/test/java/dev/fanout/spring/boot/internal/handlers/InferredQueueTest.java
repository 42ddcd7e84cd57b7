// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Services.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Event;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.internal.handlers.Services.Customer;
import dev.fanout.spring.boot.internal.handlers.Services.Greet;
import dev.fanout.spring.boot.internal.handlers.Services.Order;
import dev.fanout.spring.boot.internal.handlers.Services.Service;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the defaults of a queue that infers its stream, and its move when it gains an entity type. */
@FanoutTest
@Tag("long")
class InferredQueueTest {
    private static final List<String> HANDLED = new CopyOnWriteArrayList<>();
    private static final List<String> FORWARDED = new CopyOnWriteArrayList<>();
    private static final AtomicBoolean BROKEN = new AtomicBoolean();
    private static volatile CountDownLatch release = new CountDownLatch(0);

    @FanoutEvent(type = "order.noted", entity = "order", id = "id")
    record Note(String id, int no) {}

    static class OfOrders {
        @FanoutConsumer("exports")
        Outcome run(Order order) {
            if (BROKEN.get() && order.id().equals("dead")) {
                return Outcome.park("broken");
            }
            HANDLED.add(order.id());
            return Outcome.applied();
        }
    }

    static class OfCustomers {
        @FanoutConsumer("exports")
        void run(Customer customer) {
            HANDLED.add(customer.id());
        }
    }

    static class Slow {
        @FanoutConsumer("exports")
        void run(Note note) throws InterruptedException {
            HANDLED.add(note.id() + "/" + note.no());
            release.await();
        }
    }

    @FanoutConsumer(queue = "exports", instance = "audit")
    static class SecondBean {
        @OnEvent
        void run(Customer customer) {
            HANDLED.add("audit " + customer.id());
        }
    }

    static class OrderHooks {
        @FanoutConsumer(value = "hooks", instance = FanoutConsumer.ALL_INSTANCES, backOffByInstance = true)
        void send(Order order, Queue.Item item) {
            HANDLED.add(item.instance() + " " + order.id());
        }
    }

    static class CustomerHooks {
        @FanoutConsumer("hooks")
        void send(Customer customer, Queue.Item item) {
            HANDLED.add(item.instance() + " " + customer.id());
        }
    }

    static class Functions implements FanoutCustomizer {
        @Override
        public void customize(FanoutBuilder<Connection> builder) {
            builder.instanceFilter("fragile", _ -> _ -> {
                if (BROKEN.get()) {
                    throw new IllegalStateException("broken");
                }
                return true;
            });
        }
    }

    @FanoutProjection(name = "forwarder", stream = "${read:order}")
    static class Forwarder implements Projection {
        @Override
        public Outcome apply(Event event) {
            FORWARDED.add(event.entity().id());
            return Outcome.applied();
        }
    }

    private final Services services;

    InferredQueueTest(TestDatabase database) {
        HANDLED.clear();
        FORWARDED.clear();
        BROKEN.set(false);
        services = new Services(database);
    }

    @BeforeEach
    void holdJobs() {
        release = new CountDownLatch(1);
    }

    @AfterEach
    void close() {
        release.countDown();
        services.close();
    }

    @Test
    void each_replica_runs_eight_jobs_in_order_per_entity() {
        Service first = start(Slow.class);
        List<Note> notes = new ArrayList<>();
        IntStream.range(0, 20).forEach(n -> notes.addAll(List.of(new Note("o" + n, 1), new Note("o" + n, 2))));
        first.publish(notes);
        eventually().until(() -> HANDLED.size() == 8);

        start(Slow.class);

        eventually().until(() -> HANDLED.size() == 16);
        assertThat(HANDLED).allMatch(job -> job.endsWith("/1"));
        release.countDown();
        eventually().until(() -> HANDLED.size() == 40);
        assertThat(HANDLED).doesNotHaveDuplicates();
        assertThat(IntStream.range(0, 20))
                .allMatch(n -> HANDLED.indexOf("o" + n + "/1") < HANDLED.indexOf("o" + n + "/2"));
    }

    @Test
    void a_second_bean_gets_its_own_event_classes_from_the_queue() {
        start(OfOrders.class, SecondBean.class).publish(List.of(new Order("o1"), new Customer("c1")));

        awaitHandled("o1", "audit c1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_queue_moves_with_its_waiting_and_dead_items_and_changes_no_other_reader(boolean isDeclared) {
        String[] properties =
                isDeclared ? new String[] {"read=orders", "fanout.streams.orders.entities=order"} : new String[0];
        BROKEN.set(true);
        Service old = services.start("shop", List.of(OfOrders.class, Forwarder.class), properties);
        Queue queue = old.fanout().queue("exports");
        old.publish(List.of(new Order("done"), new Order("dead")));
        eventually().until(() -> queue.allDead(9).size() == 1 && HANDLED.contains("done"));
        queue.pause("default", "default");
        old.publish(List.of(new Order("waiting")));
        eventually().until(() -> queue.depths("default", 9).getFirst().items() == 1);
        services.stop(old);
        BROKEN.set(false);

        Service next = services.start("shop", List.of(OfOrders.class, OfCustomers.class, Forwarder.class), properties);
        next.publish(List.of(new Customer("c1"), new Order("o1")));
        next.fanout().queue("exports").resume("default", "default");

        assertThat(next.fanout().queue("exports").requeueAll()).isEqualTo(1);
        awaitHandled("done", "dead", "waiting", "c1", "o1");
        eventually().untilAsserted(() -> assertThat(FORWARDED).containsExactly("done", "dead", "waiting", "o1"));
    }

    @Test
    void a_rollback_runs_the_old_type_and_keeps_the_jobs_of_the_gained_one() {
        Service old = start(OfOrders.class, Greet.class);
        old.publish(List.of(new Order("o1")));
        Service next = start(OfOrders.class, OfCustomers.class, Greet.class);
        old.publish(List.of(new Order("o2")));
        next.publish(List.of(new Customer("c1")));
        awaitHandled("o1", "o2", "c1");

        services.stop(next);
        old.publish(List.of(new Customer("c2"), new Order("o3")));
        awaitHandled("o1", "o2", "c1", "o3");
        services.stop(old);
        start(OfOrders.class, Greet.class).publish(List.of(new Order("o4")));
        awaitHandled("o1", "o2", "c1", "o3", "o4");

        Service again = start(OfOrders.class, OfCustomers.class, Greet.class);
        awaitHandled("o1", "o2", "c1", "o3", "o4", "c2");
        assertThat(again.problems()).extracting(Problem::kind).doesNotContain("name_conflict", "handler_detached");
    }

    @Test
    void instances_that_the_application_registers_get_what_their_filters_and_the_methods_select() {
        Service old = start(OrderHooks.class);
        old.fanout()
                .queue("hooks")
                .register(List.of(
                        InstanceSpec.of("all"),
                        InstanceSpec.of("orders").filter(Filter.type("order.*")),
                        InstanceSpec.of("customers").filter(Filter.type("customer.*"))));
        old.publish(List.of(new Note("o1", 1), new Order("o1")));
        awaitHandled("all o1", "orders o1");
        assertThat(old.problems()).isEmpty();
        services.stop(old);

        Service next = start(OrderHooks.class, CustomerHooks.class);
        next.publish(List.of(new Customer("c1"), new Order("o2")));

        awaitHandled("all o1", "orders o1", "all c1", "customers c1", "all o2", "orders o2");
        assertThat(next.problems()).isEmpty();
    }

    @Test
    void an_old_replica_leaves_a_registered_instances_job_to_the_release_with_its_method() {
        Service old = start(OrderHooks.class);
        Queue queue = old.fanout().queue("hooks");
        queue.register(InstanceSpec.of("all"));
        queue.pause("default", "all");
        Service next = start(OrderHooks.class, CustomerHooks.class);
        next.publish(List.of(new Customer("c1")));
        eventually().until(() -> queue.depths("default", 9).stream().anyMatch(depth -> depth.items() == 1));
        services.stop(next);

        queue.resume("default", "all");
        eventually().until(() -> queue.status("default", "all").orElseThrow().retrying() == 1);
        start(OrderHooks.class, CustomerHooks.class);

        awaitHandled("all c1");
    }

    @Test
    void a_full_instance_refuses_the_move_until_it_has_caught_up() {
        Service old = start(OrderHooks.class);
        Queue queue = old.fanout().queue("hooks");
        queue.register(InstanceSpec.of("slow").depthLimit(1));
        queue.pause("default", "slow");
        old.publish(List.of(new Order("o1"), new Order("o2"), new Order("o3")));
        awaitState(queue, Queue.State.SATURATED);

        assertThatThrownBy(() -> start(OrderHooks.class, CustomerHooks.class))
                .hasStackTraceContaining("queue 'hooks' cannot gain an entity type while its instance \"slow\"");

        queue.resume("default", "slow");
        awaitHandled("slow o1", "slow o2", "slow o3");
        awaitState(queue, Queue.State.FLOWING);
        services.stop(old);
        start(OrderHooks.class, CustomerHooks.class).publish(List.of(new Customer("c1")));
        awaitHandled("slow o1", "slow o2", "slow o3", "slow c1");
    }

    @Test
    void a_blocked_instance_refuses_the_move_until_it_is_removed() {
        BROKEN.set(true);
        Service old = start(OrderHooks.class, Functions.class);
        Queue queue = old.fanout().queue("hooks");
        queue.register(InstanceSpec.of("picky").filter("fragile"));
        old.publish(List.of(new Order("o1")));
        eventually().until(() -> queue.instances("default", 1).getFirst().state() != Queue.State.FLOWING);

        assertThatThrownBy(() -> start(OrderHooks.class, CustomerHooks.class, Functions.class))
                .hasStackTraceContaining("its instance \"picky\" of tenant \"default\" lags or is blocked");

        queue.remove("default", "picky");
        assertThat(start(OrderHooks.class, CustomerHooks.class, Functions.class)
                        .context()
                        .isRunning())
                .isTrue();
    }

    private static void awaitState(Queue queue, Queue.State state) {
        eventually().until(() -> queue.instances("default", 1).getFirst().state() == state);
    }

    private Service start(Class<?>... beans) {
        return services.start("shop", List.of(beans));
    }

    private static void awaitHandled(String... expected) {
        eventually().untilAsserted(() -> assertThat(HANDLED).containsExactlyInAnyOrder(expected));
    }
}
