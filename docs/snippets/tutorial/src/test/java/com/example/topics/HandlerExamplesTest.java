// SPDX-License-Identifier: Apache-2.0
package com.example.topics;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutDataSource;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.annotation.Transactional;

/** Runs examples of handlers.md, transactions.md and projections.md. */
@FanoutTest
@Tag("long")
class HandlerExamplesTest {

    private static final OrderPlaced ADA = new OrderPlaced("7", "ada", 700);
    private static final OrderPlaced BOB = new OrderPlaced("8", "bob", 0);
    private static final String ORDERS = "--fanout.streams.orders.entities=order";

    /** Stands for the systems that the examples call, and records each call. */
    static class Remote {
        final List<String> calls = new CopyOnWriteArrayList<>();
        volatile CountDownLatch running = new CountDownLatch(0);

        void send(String to) {
            calls.add("send " + to);
        }

        void put(OrderPlaced order) {
            calls.add("put " + order.id());
        }

        /** Returns only once the expected number of calls are running. */
        void ship(String id) {
            running.countDown();
            await().atMost(PATIENCE).until(() -> running.getCount() == 0);
            calls.add("ship " + id);
        }
    }

    private final Remote remote = new Remote();
    private TestDatabase database;

    @BeforeEach
    void createTables(TestDatabase database) {
        this.database = database;
        database.reset();
        database.execute("""
                create table booking (id text, cents bigint);
                create table order_report (id text primary key, cents bigint, version bigint)""");
    }

    static class Bookings {
        private final JdbcTemplate jdbc;
        private final ApplicationEventPublisher publisher;
        private final Remote mailer;

        Bookings(JdbcTemplate jdbc, ApplicationEventPublisher publisher, Remote mailer) {
            this.jdbc = jdbc;
            this.publisher = publisher;
            this.mailer = mailer;
        }

        @FanoutEvent(type = "order.booked", entity = "order", id = "id")
        record OrderBooked(String id, String customer) {}

        // snippet: handlers-chain
        @FanoutHandler("book")
        @Transactional
        public void book(OrderPlaced order) {
            jdbc.update("insert into booking values (?, ?)", order.id(), order.cents());
            publisher.publishEvent(new OrderBooked(order.id(), order.customer()));
        }

        @FanoutHandler("confirm-booking")
        void confirm(OrderBooked order) {
            mailer.send(order.customer());
        }
        // end
    }

    record Pools(Supplier<DataSource> factory) {
        DataSource primary() {
            return factory.get();
        }

        DataSource replica() {
            return factory.get();
        }
    }

    static class Routing {
        private final Pools pools;

        Routing(Pools pools) {
            this.pools = pools;
        }

        // snippet: transactions-read-replica
        @Bean
        @FanoutDataSource
        DataSource primaryPool() {
            return pools.primary();
        }

        @Bean
        @Primary
        DataSource dataSource(@FanoutDataSource DataSource primaryPool) {
            var routing = new LazyConnectionDataSourceProxy(primaryPool);
            routing.setReadOnlyDataSource(pools.replica());
            return routing;
        }
        // end
    }

    @Test
    void a_handler_follows_another_also_behind_a_routing_data_source() {
        try (var application = application(Bookings.class, Routing.class)
                .initializers(starting ->
                        starting.getBeanFactory().registerSingleton("pools", new Pools(() -> database.pool(6))))
                .properties(Applications.properties("reference/scaling.md"))
                .run()) {
            publish(application, ADA);
            drain(application);

            assertThat(remote.calls).containsExactly("send ada");
            assertThat(database.column("select e.type from fanout.event e, booking b where e.xmin = b.xmin"))
                    .as("the events of the booking's transaction")
                    .containsExactly("order.booked");
            assertThat(database.number("select partitions from fanout.stream where name = 'order'"))
                    .isEqualTo(8);
        }
    }

    record Receipts(Remote mailer) {
        // snippet: handlers-outcome
        @FanoutHandler("send-receipt")
        Outcome send(OrderPlaced order) {
            if (order.cents() == 0) {
                return Outcome.skip("nothing was paid");
            }
            mailer.send(order.customer());
            return Outcome.applied();
        }
        // end
    }

    record Archive(Remote archive) {
        // snippet: handlers-from-history
        @FanoutHandler(value = "archive", fromHistory = true)
        void store(OrderPlaced order) {
            archive.put(order);
        }
        // end
    }

    record Shipments(Remote warehouse) {
        // snippet: handlers-concurrency
        @FanoutHandler(value = "ship", concurrency = "16")
        void ship(OrderPlaced order) {
            warehouse.ship(order.id());
        }
        // end
    }

    @Test
    void a_new_handler_receives_earlier_events_only_from_the_history() {
        try (var application = application(Receipts.class).run()) {
            publish(application, ADA, BOB);
            drain(application);
            assertThat(remote.calls).containsExactly("send ada");
        }
        remote.calls.clear();

        try (var application =
                application(Receipts.class, Archive.class, Shipments.class).run()) {
            drain(application);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(remote.calls).containsExactlyInAnyOrder("put 7", "put 8"));

            remote.running = new CountDownLatch(16);
            publish(
                    application,
                    IntStream.range(100, 116)
                            .mapToObj(id -> new OrderPlaced(String.valueOf(id), "eve", 0))
                            .toArray());
            drain(application);
            assertThat(remote.calls).filteredOn(call -> call.startsWith("ship")).hasSize(16);
        }
    }

    // snippet: projections-self-gated
    @FanoutProjection(name = "report", selfGated = true)
    record OrderReport(JdbcTemplate reporting) {

        @OnEvent
        void put(OrderPlaced order, Event event) {
            reporting.update("""
                    insert into order_report (id, cents, version) values (?, ?, ?)
                    on conflict (id) do update set cents = excluded.cents, version = excluded.version
                     where order_report.version < excluded.version
                    """, order.id(), order.cents(), event.gateVersion());
        }
    }
    // end

    static class Declarations {
        // snippet: projections-rollup
        @Bean
        @FanoutProjection(name = "revenue", stream = "order")
        Rollup revenue() {
            return Rollup.named("revenue", event -> {
                if (!event.type().equals("order.placed")) {
                    return Contribution.unchanged();
                }
                OrderPlaced order = event.payload().as(OrderPlaced.class);
                return Contribution.to(order.customer(), order.cents());
            });
        }
        // end

        // snippet: projections-forward
        @Bean
        FanoutCustomizer forwardPlacedOrders() {
            Filter placed = Filter.type("order.placed");
            return builder -> {
                builder.stream("placed", s -> s.partitions(16));
                builder.child("orders-to-placed", c -> c.of("order").filter(placed).stream("placed"));
            };
        }
        // end
    }

    @Test
    void projections_reject_an_older_version_keep_totals_and_forward_events() {
        database.execute("insert into order_report values ('7', 1, 5)");
        try (var application = application(OrderReport.class, Declarations.class)
                .run(ORDERS, "--fanout.streams.order.entities=order")) {
            publish(application, ADA, new OrderPlaced("9", "ada", 2));
            drain(application);

            assertThat(database.column("select id || ' ' || cents from order_report order by id"))
                    .containsExactly("7 1", "9 2");
            String totals =
                    Applications.block("reference/projections.md", "sql").replace(";", "");
            assertThat(database.column("select concat_ws(' ', group_id, entities, amount) from (" + totals + ") t"))
                    .containsExactly("ada 2 702");
            Fanout<?> fanout = application.getBean(Fanout.class);
            assertThat(fanout.inspect().tail("placed", "", 10).records()).hasSize(2);
        }
    }

    private SpringApplicationBuilder application(Class<?>... beans) {
        return Applications.of(database, beans)
                .initializers(starting -> starting.getBeanFactory().registerSingleton("remote", remote));
    }

    private static void drain(ApplicationContext application) {
        Drained.await(application.getBean(Fanout.class), PATIENCE);
    }
}
