// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Services.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.Inspector;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.internal.handlers.Services.Confirm;
import dev.fanout.spring.boot.internal.handlers.Services.Customer;
import dev.fanout.spring.boot.internal.handlers.Services.Greet;
import dev.fanout.spring.boot.internal.handlers.Services.Order;
import dev.fanout.spring.boot.internal.handlers.Services.Service;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** Lets handlers gain entity types while other readers and replicas of the earlier release run. */
@FanoutTest
class MovedHandlerTest {
    private static final List<String> HANDLED = new CopyOnWriteArrayList<>();
    private static final List<String> FORWARDED = new CopyOnWriteArrayList<>();
    private static final String OWN = "report-handler-history";

    static class OfOrders {
        @FanoutHandler(value = "report", concurrency = "1")
        void on(Order order) {
            HANDLED.add(order.id());
        }
    }

    static class OfCustomers {
        @FanoutHandler(value = "report", concurrency = "1")
        void on(Customer customer) {
            HANDLED.add(customer.id());
        }
    }

    static class Reset {
        @OnReset("report")
        void reset() {
            HANDLED.clear();
        }
    }

    static class Replacement {
        @FanoutHandler(value = "report-2", fromHistory = true, concurrency = "1")
        void on(Order order) {
            HANDLED.add(order.id());
        }

        @FanoutHandler("report-2")
        void on(Customer customer) {
            HANDLED.add(customer.id());
        }
    }

    static class Forwarder implements Projection {
        @Override
        public Outcome apply(Event event) {
            FORWARDED.add(event.entity().id());
            return Outcome.applied();
        }
    }

    @FanoutProjection(name = "webhook", stream = "customer")
    static class Webhook extends Forwarder {}

    private final Services services;

    MovedHandlerTest(TestDatabase database) {
        HANDLED.clear();
        FORWARDED.clear();
        services = new Services(database);
    }

    @AfterEach
    void close() {
        services.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_new_handler_or_method_changes_nothing_for_another_reader(boolean hasRun) {
        services.stop(
                hasRun ? start(Greet.class, Webhook.class, OfCustomers.class) : start(Greet.class, Webhook.class));

        Service shop = start(Greet.class, Webhook.class, OfCustomers.class, OfOrders.class);
        publish(shop, new Customer("c1"), new Order("o1"), new Customer("c2"));

        assertThat(FORWARDED).containsExactly("c1", "c2");
        assertThat(HANDLED).containsExactly("c1", "o1", "c2");
        assertThat(streamOfHandler(shop)).isEqualTo(OWN);
    }

    @Test
    void one_rebuild_gives_a_read_model_the_earlier_events_of_a_gained_type_in_append_order() {
        Service old = start(Greet.class, OfOrders.class, Reset.class);
        publish(old, new Customer("c1"), new Order("o1"), new Customer("c2"));
        services.stop(old);
        Service shop = start(Greet.class, OfOrders.class, OfCustomers.class, Reset.class);
        publish(shop, new Order("o2"), new Customer("c3"));
        assertThat(HANDLED).containsExactly("o1", "o2", "c3");

        assertThat(Applications.rebuild(shop.context(), "report").cause()).isEmpty();

        publish(shop);
        assertThat(HANDLED).containsExactly("c1", "o1", "c2", "o2", "c3");
        eventually().untilAsserted(() -> assertThat(shop.problems()).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"fanout.streams.order.partitions=1", "fanout.streams.order.partitions=3"})
    @Tag("long")
    void a_rolling_deploy_and_its_rollback_miss_and_repeat_nothing(String property) throws Exception {
        Service old = services.start("shop", List.of(Greet.class, OfOrders.class), property);
        List<String> orders = new CopyOnWriteArrayList<>();
        AtomicBoolean stop = new AtomicBoolean();
        CompletableFuture<Void> traffic = CompletableFuture.runAsync(() -> {
            for (int n = 0; !stop.get(); n++) {
                int sent = n;
                old.publish(List.of(new Customer("c" + n), new Order("o" + n)));
                orders.add("o" + n);
                eventually()
                        .pollInterval(Duration.ofMillis(5))
                        .until(() -> stop.get() || HANDLED.contains("o" + Math.max(0, sent - 20)));
            }
        });
        try {
            awaitMore();
            Service next = services.start("shop", List.of(Greet.class, OfOrders.class, OfCustomers.class), property);
            eventually().until(() -> HANDLED.stream().anyMatch(id -> id.startsWith("c")));
            services.stop(next);
            awaitMore();
            services.start("shop", List.of(Greet.class, OfOrders.class), property);
            awaitMore();
        } finally {
            stop.set(true);
        }
        traffic.get();

        eventually().until(() -> HANDLED.containsAll(orders));
        assertThat(HANDLED).doesNotHaveDuplicates();
        assertThat(old.problems()).noneMatch(problem -> problem.kind().equals("handler_detached"));
    }

    @Test
    @Tag("long")
    void a_paused_handler_keeps_a_large_backlog() {
        Service old = start(OfOrders.class);
        old.fanout().children().pause("report");
        services.stop(old);
        Service paused = start(OfOrders.class, Confirm.class);
        List<Order> backlog =
                IntStream.range(0, 3_000).mapToObj(n -> new Order("o" + n)).toList();
        paused.publish(backlog);
        eventually().until(() -> paused.received(Confirm.class).size() == backlog.size());
        services.stop(paused);

        Service shop = start(OfOrders.class, Confirm.class, OfCustomers.class);
        shop.fanout().children().resume("report");
        publish(shop);

        assertThat(HANDLED).isEqualTo(backlog.stream().map(Order::id).toList());
    }

    @Test
    @Tag("long")
    void detaching_deletes_the_own_stream_once_no_process_declares_the_handler() {
        Service old = start(OfOrders.class, OfCustomers.class);
        publish(old, new Order("o1"));
        Service shop = start(Greet.class);

        shop.fanout().children().detach("report");
        assertThat(shop.fanout().inspect().topology().streams())
                .extracting(Inspector.Stream::name)
                .contains(OWN);
        services.stop(old);
        shop.fanout().children().detach("report");

        assertThat(shop.fanout().inspect().topology().streams())
                .extracting(Inspector.Stream::name)
                .doesNotContain(OWN);
        Service rolledBack = start(OfOrders.class, OfCustomers.class);
        assertThat(rolledBack.fanout().children().attach("report")).isTrue();
        publish(rolledBack, new Customer("c1"));
        assertThat(HANDLED).containsExactly("o1", "c1");
    }

    @Test
    void the_next_owner_delivers_what_the_former_one_passed_in_the_former_log() {
        Service old = start(OfOrders.class);
        publish(old, new Order("o1"));
        old.fanout().children().pause("report");
        services.stop(old);
        Service shop = start(OfOrders.class, OfCustomers.class, Confirm.class);
        shop.publish(List.of(new Customer("c1")));
        shop.publish(List.of(new Order("o2")));
        eventually().until(() -> shop.received(Confirm.class).size() == 1);

        // The checkpoint of a former owner that reads on. Position 1 holds o2 in its log, but c1 in the new one.
        int advanced = new JdbcTemplate(shop.context().getBean(DataSource.class))
                .update("update fanout.cursor set position = 2 where position = 1"
                        + " and attachment = (select no from fanout.attachment where child = 'report')");
        shop.fanout().children().resume("report");
        publish(shop);

        assertThat(advanced).isPositive();
        assertThat(HANDLED).startsWith("o1", "c1");
    }

    @Test
    @Tag("long")
    void a_node_that_follows_a_moved_handler_attaches_it_again() {
        Service old = start(OfOrders.class);
        services.stop(start(OfOrders.class, OfCustomers.class));
        publish(old, new Order("o1"));
        old.fanout().children().detach("report");

        assertThat(old.fanout().children().attach("report")).isTrue();

        publish(old, new Order("o2"));
        assertThat(HANDLED).containsExactly("o1", "o2");
        assertThat(streamOfHandler(old)).isEqualTo(OWN);
    }

    @Test
    @Tag("long")
    void a_window_on_the_own_stream_names_the_sources_that_keep_everything() {
        Service shop = services.start(
                "shop",
                List.of(OfOrders.class, OfCustomers.class),
                "fanout.streams." + OWN + ".history=30d",
                "fanout.streams.order.history=30d");

        eventually()
                .untilAsserted(() -> assertThat(shop.problems())
                        .extracting(Problem::remedy)
                        .containsExactly("No delivery is lost. Set the window in fanout.streams.customer.history."));
    }

    @Test
    @Tag("long")
    void properties_that_precede_the_move_apply_to_the_own_stream() {
        String[] properties = {"fanout.streams." + OWN + ".retention=3d", "fanout.streams.order.partitions=2"};
        Service old = services.start("shop", List.of(OfOrders.class), properties);
        publish(old, new Order("o1"));
        eventually()
                .untilAsserted(() -> assertThat(old.problems())
                        .anyMatch(problem -> problem.remedy()
                                .contains("unless the handler of that name will read several streams")));

        Service shop = services.start("shop", List.of(OfOrders.class, OfCustomers.class), properties);
        services.stop(old);
        publish(shop, new Customer("c1"));
        services.stop(shop);
        Service rolledBack = services.start("shop", List.of(OfOrders.class), properties);
        publish(rolledBack, new Order("o2"));

        assertThat(HANDLED).containsExactly("o1", "c1", "o2");
        assertThat(streamOfHandler(rolledBack)).isEqualTo(OWN);
        assertThat(ownStream(rolledBack).retention()).isEqualTo(Duration.ofDays(3));
        assertThat(ownStream(rolledBack).partitions()).isEqualTo(2);
    }

    @Test
    @Tag("long")
    void a_read_model_on_a_widened_stream_gets_one_remedy_that_works() {
        Service old = start(Greet.class, OfOrders.class, Reset.class);
        publish(old, new Customer("c1"), new Order("o1"));
        services.stop(old);
        List<Class<?>> beans = List.of(OfOrders.class, OfCustomers.class, Reset.class);
        services.stop(services.start("shop", beans, "fanout.streams.order.entities=customer,order"));
        Service wide = services.start("shop", beans);
        eventually()
                .untilAsserted(() -> assertThat(wide.problems())
                        .filteredOn(problem -> problem.kind().equals("rebuild_incomplete"))
                        .singleElement()
                        .satisfies(problem -> assertThat(problem.remedy())
                                .contains("a new, empty fromHistory one")
                                .doesNotContain("fanout rebuild")));
        services.stop(wide);
        HANDLED.clear();

        Service shop = start(Replacement.class);
        shop.fanout().children().detach("report");

        eventually().untilAsserted(() -> assertThat(HANDLED).containsExactly("c1", "o1"));
        eventually()
                .untilAsserted(() -> assertThat(shop.problems())
                        .noneMatch(problem -> problem.kind().equals("rebuild_incomplete")));
    }

    private static Inspector.Stream ownStream(Service service) {
        return service.fanout().inspect().topology().streams().stream()
                .filter(stream -> stream.name().equals(OWN))
                .findFirst()
                .orElseThrow();
    }

    private Service start(Class<?>... beans) {
        return services.start("shop", List.of(beans));
    }

    private static void awaitMore() {
        int before = HANDLED.size();
        eventually().until(() -> HANDLED.size() > before + 60);
    }

    private static void publish(Service service, Object... events) {
        List.of(events).forEach(event -> service.publish(List.of(event)));
        Drained.await(service.fanout(), Applications.TIMEOUT);
    }

    private static String streamOfHandler(Service service) {
        return service.fanout().children().list().stream()
                .filter(child -> child.name().equals("report"))
                .findFirst()
                .orElseThrow()
                .stream();
    }
}
