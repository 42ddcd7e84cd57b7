// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Services.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Status.Problem;
import dev.fanout.internal.store.InclusionRules;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.spring.boot.internal.handlers.Services.Confirm;
import dev.fanout.spring.boot.internal.handlers.Services.Customer;
import dev.fanout.spring.boot.internal.handlers.Services.Greet;
import dev.fanout.spring.boot.internal.handlers.Services.Order;
import dev.fanout.spring.boot.internal.handlers.Services.Service;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** Gives a handler a second entity type on a declared or partitioned stream, behind a failing event, and with a backlog. */
@FanoutTest
@Tag("long")
class GainedEntityTypeTest {
    private static final List<String> HANDLED = new CopyOnWriteArrayList<>();
    private static final List<String> FORWARDED = new CopyOnWriteArrayList<>();
    private static final String OWN = "report-handler-history";
    private static final String ORDERS = "fanout.streams.orders.entities=order";
    private static final String FOUR = "fanout.streams.order.partitions=4";

    static class OfOrders {
        @FanoutHandler(value = "report", concurrency = "1")
        void on(Order order) {
            HANDLED.add(order.id());
        }
    }

    static class OfCustomers {
        @FanoutHandler("report")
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

    @FanoutProjection(name = "webhook", stream = "orders")
    static class Webhook implements Projection {
        @Override
        public Outcome apply(Event event) {
            FORWARDED.add(event.entity().id());
            return Outcome.applied();
        }
    }

    @FanoutProjection(name = "crm", stream = "orders")
    static class Crm extends Webhook {}

    static class NamesOrders {
        @FanoutHandler(value = "report", stream = "orders")
        void on(Order order) {}
    }

    @FanoutProjection(name = "unused", stream = "orders")
    static class Ignoring {
        @OnEvent
        void on(Order order) {}
    }

    static class Sales {
        @FanoutHandler(value = "report", tables = "${tables:}")
        @Transactional
        public void on(Order order, Connection tx) {
            jdbc(tx).update("insert into sale values (?, 'unknown')", order.id());
        }
    }

    /** An order belongs to the customer with the same id. */
    static class JoinedSales {
        @FanoutHandler(value = "report", tables = "${tables:}", joins = "${joins:}", concurrency = "${calls:}")
        @Transactional
        public void on(Order order, Connection tx) {
            String buyer = jdbc(tx).queryForObject("select id from buyer where id = ?", String.class, order.id());
            jdbc(tx).update("insert into sale values (?, ?)", order.id(), buyer);
        }

        @FanoutHandler("report")
        @Transactional
        public void on(Customer customer, Connection tx) {
            jdbc(tx).update("insert into buyer values (?)", customer.id());
        }
    }

    static class EmptyTables {
        @OnReset("report")
        void reset(Connection tx) {
            jdbc(tx).update("delete from sale; delete from buyer");
        }
    }

    @EnableTransactionManagement
    static class Transactions {}

    static class Delayed {
        @FanoutHandler(value = "report", delay = "3d")
        void on(Order order) {}
    }

    private final TestDatabase database;
    private final Services services;

    GainedEntityTypeTest(TestDatabase database) {
        HANDLED.clear();
        FORWARDED.clear();
        this.database = database;
        this.services = new Services(database);
        database.execute("create table sale (id text primary key, buyer text)");
        database.execute("create table buyer (id text primary key)");
    }

    @AfterEach
    void close() {
        services.close();
    }

    @Test
    void a_handler_leaves_a_declared_stream_whose_other_readers_get_no_further_type() {
        Service old = start(List.of(OfOrders.class, Reset.class, Greet.class, Webhook.class), ORDERS);
        publish(old, new Customer("c1"), new Order("o1"));
        services.stop(old);

        Service shop = start(List.of(OfOrders.class, OfCustomers.class, Reset.class, Webhook.class), ORDERS);
        publish(shop, new Customer("c2"), new Order("o2"));

        assertThat(HANDLED).containsExactly("o1", "c2", "o2");
        assertThat(streamOfHandler(shop)).isEqualTo(OWN);
        assertThat(Applications.rebuild(shop.context(), "report").cause()).isEmpty();
        assertThat(HANDLED).containsExactly("c1", "o1", "c2", "o2");
        assertThat(FORWARDED).containsExactly("o1", "o2");
    }

    @Test
    void a_handler_does_not_take_a_stored_type_from_the_reader_of_another_service() {
        services.start("crm", List.of(Crm.class), ORDERS + ",customer");
        services.stop(start(List.of(OfOrders.class), ORDERS));
        List<Class<?>> beans = List.of(OfOrders.class, OfCustomers.class);

        assertThatThrownBy(() -> start(beans, ORDERS))
                .hasMessageContainingAll("'crm'", "fanout.streams.orders.entities", "Add or remove an entity type");

        database.execute("update fanout.stream set entity_types = array_remove(entity_types, 'customer')");
        publish(start(beans, ORDERS), new Customer("c1"));
        assertThat(FORWARDED).isEmpty();
        assertThat(HANDLED).containsExactly("c1");
    }

    @Test
    void no_remedy_lets_a_stream_with_another_reader_include_a_further_type() {
        String all = "fanout.streams.all.entities=order,customer";
        Service old = start(List.of(Confirm.class), all);
        publish(old, new Order("o1"));
        services.stop(old);

        Service shop = start(List.of(Confirm.class, NamesOrders.class, Reset.class, Ignoring.class), all, ORDERS);
        eventually().ignoreExceptions().until(() -> Applications.rebuild(shop.context(), "report") != null);

        eventually()
                .untilAsserted(() -> assertThat(remedies(shop, "rebuild_incomplete"))
                        .singleElement()
                        .asString()
                        .contains("on a new stream")
                        .doesNotContain("orders.including"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_rebuild_that_waits_for_a_failing_event_names_it_and_a_remedy_that_completes_the_model(boolean tables) {
        String property = tables ? "tables=sale,buyer" : "tables=";
        List<Class<?>> others = tables
                ? List.of(Greet.class, Transactions.class, FanoutTransactionAutoConfiguration.class)
                : List.of(Greet.class, EmptyTables.class);
        Service old = start(with(others, Sales.class), property);
        publish(old, new Customer("1"), new Customer("2"), new Customer("3"), new Customer("4"), new Order("1"));
        old.fanout().children().pause("report");
        services.stop(old);
        Service paused = start(with(others, Sales.class, Confirm.class), property);
        paused.publish(List.of(new Order("2"), new Order("3")));
        eventually().until(() -> paused.received(Confirm.class).size() == 2);
        services.stop(paused);
        Service shop = start(with(others, JoinedSales.class), property);
        shop.fanout().children().detach("confirm");
        shop.fanout().children().resume("report");
        shop.publish(List.of(new Order("4")));

        for (String id : List.of("2", "3")) {
            String remedy = "give the event up with `fanout parked discard report order " + id
                    + " --event-version 1`, and run `fanout rebuild report`, which replays it";
            eventually()
                    .untilAsserted(() -> assertThat(shop.problems())
                            .anyMatch(problem -> problem.summary().contains("order/" + id + " version 1")
                                    && problem.remedy().endsWith("run `fanout rebuild report`.")));
            assertThatThrownBy(() -> shop.fanout().rebuilds().start("report")).hasMessageEndingWith(remedy);
            assertThatThrownBy(() -> shop.fanout().rebuilds().request("report", Applications.TIMEOUT))
                    .hasMessageContaining(remedy);
            var _ = shop.fanout().children().discardEvent("report", EntityRef.of("order", id), 1, Applications.TIMEOUT);
        }

        assertThat(Applications.rebuild(shop.context(), "report").state()).isEqualTo(Rebuild.State.DONE);
        publish(shop);
        assertThat(buyers(shop)).containsExactly("1", "2", "3", "4");
        eventually().untilAsserted(() -> assertThat(shop.problems()).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"joins=", "joins=true"})
    void a_handler_that_begins_to_join_over_several_partitions_is_refused_with_a_remedy_that_works(String joins) {
        Service old = start(List.of(Sales.class, Greet.class, EmptyTables.class), FOUR);
        List<String> ids = IntStream.range(100, 300).mapToObj(String::valueOf).toList();
        old.publish(ids.stream().map(Customer::new).toList());
        old.publish(ids.stream().map(Order::new).toList());
        publish(old);
        List<Class<?>> beans = List.of(JoinedSales.class, Greet.class, EmptyTables.class);

        assertThatThrownBy(() -> start(beans, FOUR, joins))
                .hasMessageContainingAll("4 partitions", "`fanout repartition order 1`", "joins = \"false\"");

        assertThat(streamOfHandler(old)).isEqualTo("order");
        var _ = old.fanout().repartition("order", 1);
        services.stop(old);
        Service shop = start(beans, FOUR, joins);
        eventually().ignoreExceptions().until(() -> shop.fanout().rebuilds().start("report") != null);
        eventually().untilAsserted(() -> assertThat(buyers(shop)).isEqualTo(ids));
    }

    @Test
    void a_large_backlog_is_refused_before_any_lock_and_the_limit_itself_moves() throws Exception {
        Service old = start(List.of(Delayed.class, Confirm.class), "fanout.streams.order.partitions=2");
        old.publish(List.of(new Order("o1")));
        eventually().until(() -> old.received(Confirm.class).size() == 1);
        DataSource source = old.context().getBean(DataSource.class);
        old.fanout().children().pause("confirm");
        services.stop(old);
        // Repeats the one record in both partitions, which is much faster than publishing.
        database.execute("insert into fanout.log (stream, partition, position, event_seq, committed_at)"
                + " select stream, n % 2, 1 + n / 2, event_seq, committed_at from fanout.log,"
                + " generate_series(0, " + (InclusionRules.MAX_UNREAD - 1) + ") n");
        List<Class<?>> beans = List.of(Delayed.class, OfCustomers.class);

        try (Connection holder = source.getConnection()) {
            holder.setAutoCommit(false);
            jdbc(holder).execute("lock table fanout.stream, fanout.lease in exclusive mode");
            assertThatThrownBy(() -> start(beans))
                    .hasStackTraceContaining("over 100000 unread records")
                    .hasStackTraceContaining("a second handler name");
            holder.rollback();
        }

        Service second = start(List.of(Delayed.class, Greet.class));
        second.publish(List.of(new Customer("c1")));
        eventually().until(() -> second.received(Greet.class).size() == 1);
        services.stop(second);
        database.execute("delete from fanout.log where partition = 0 and position = 2");
        assertThat(streamOfHandler(start(beans))).isEqualTo(OWN);
    }

    private static JdbcTemplate jdbc(Connection connection) {
        return new JdbcTemplate(new SingleConnectionDataSource(connection, true));
    }

    private static List<String> buyers(Service service) {
        return new JdbcTemplate(service.context().getBean(DataSource.class))
                .query("select buyer from sale order by id", (row, _) -> row.getString(1));
    }

    private static List<String> remedies(Service service, String kind) {
        return service.problems().stream()
                .filter(problem -> problem.kind().equals(kind))
                .map(Problem::remedy)
                .toList();
    }

    private static List<Class<?>> with(List<Class<?>> beans, Class<?>... more) {
        return Stream.concat(beans.stream(), Stream.of(more)).toList();
    }

    private Service start(List<Class<?>> beans, String... properties) {
        return services.start("shop", beans, properties);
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
