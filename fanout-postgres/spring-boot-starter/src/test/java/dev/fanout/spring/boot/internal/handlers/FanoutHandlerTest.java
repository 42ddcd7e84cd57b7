// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.publisher.ParcelShipped;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs applications that have {@code @FanoutHandler} methods and, unless a test sets one, no fanout property. */
@FanoutTest
@Tag("long")
class FanoutHandlerTest {

    sealed interface OrderEvent {}

    record OrderId(UUID value) {}

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) implements OrderEvent {}

    @FanoutEvent(type = "order.paid", entity = "order", id = "id")
    record Paid(OrderId id, int cents) implements OrderEvent {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    private static final List<Object> received = new CopyOnWriteArrayList<>();

    private DataSource dataSource;
    private JdbcTemplate jdbc;

    @BeforeEach
    void prepare(TestDatabase database) {
        database.reset();
        dataSource = database.dataSource();
        jdbc = new JdbcTemplate(dataSource);
        received.clear();
    }

    private ApplicationContextRunner application(Class<?>... beans) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutTransactionAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class))
                .withBean(DataSource.class, () -> dataSource, definition -> definition.setDestroyMethodName(""))
                .withBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(dataSource))
                .withBean(JdbcTemplate.class, () -> jdbc)
                .withUserConfiguration(Transactions.class)
                .withUserConfiguration(beans);
    }

    private ApplicationContextRunner publisher() {
        return application()
                .withInitializer(context -> AutoConfigurationPackages.register(
                        (BeanDefinitionRegistry) context.getBeanFactory(), ParcelShipped.class.getPackageName()));
    }

    private static void publish(ApplicationContext context, Object... events) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                .executeWithoutResult(status -> List.of(events).forEach(context::publishEvent));
    }

    private static void awaitReceived(Object... events) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(received).containsExactly(events));
    }

    private static Object[] orders(int count) {
        return IntStream.range(0, count).mapToObj(id -> new Placed("" + id)).toArray();
    }

    private List<String> streams() {
        return jdbc.queryForList(
                "select concat_ws(' ', name, entity_types, history) from fanout.stream order by name", String.class);
    }

    static class Fulfilment {
        private final JdbcTemplate jdbc;
        private final CountDownLatch eight = new CountDownLatch(8);
        private final AtomicBoolean failed = new AtomicBoolean();

        Fulfilment(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @FanoutHandler("send-confirmation")
        void confirm(Placed order) throws InterruptedException {
            eight.countDown();
            if (eight.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                received.add(order);
            }
        }

        @FanoutHandler("reserve-stock")
        @Transactional
        void reserve(Placed order) {
            jdbc.update(
                    "update stock set units = ?", jdbc.queryForObject("select units from stock", Integer.class) - 1);
            if (order.id().equals("3") && !failed.getAndSet(true)) {
                throw new IllegalStateException("after the write");
            }
        }
    }

    @Test
    void plain_calls_run_eight_at_once_and_a_transactional_read_modify_write_stays_exact() {
        jdbc.execute("create table stock as select 100 as units");

        application(Fulfilment.class).run(context -> {
            publish(context, orders(20));

            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(received).containsExactlyInAnyOrder(orders(20));
                assertThat(jdbc.queryForObject("select units from stock", Integer.class))
                        .isLessThanOrEqualTo(80);
            });
            Drained.await(engine(context), TIMEOUT);
        });

        assertThat(jdbc.queryForObject("select units from stock", Integer.class))
                .isEqualTo(80);
        assertThat(jdbc.queryForList("select child || ' ' || kind from fanout.attachment", String.class))
                .containsExactlyInAnyOrder("send-confirmation PLAIN", "reserve-stock TRANSACTIONAL");
        assertThat(streams()).containsExactly("order {order}");
    }

    static class LastOrder implements DisposableBean {
        private final ApplicationContext context;
        private final JdbcTemplate jdbc;
        private final TransactionTemplate transactions;

        LastOrder(ApplicationContext context, JdbcTemplate jdbc, PlatformTransactionManager manager) {
            this.context = context;
            this.jdbc = jdbc;
            this.transactions = new TransactionTemplate(manager);
        }

        @Override
        public void destroy() {
            transactions.executeWithoutResult(status -> {
                jdbc.update("insert into last_order default values");
                received.add("inserted");
                context.publishEvent(new Placed("last"));
            });
        }
    }

    @Test
    void a_transaction_during_the_shutdown_never_commits_without_its_event() {
        jdbc.execute("create table last_order ()");
        application(Log.class, LastOrder.class)
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(received).containsExactly("inserted");
        assertThat(jdbc.queryForObject("select count(*) from fanout.event", Long.class))
                .isEqualTo(jdbc.queryForObject("select count(*) from last_order", Long.class));
    }

    static class ParallelTransactions {
        private final CountDownLatch two = new CountDownLatch(2);

        @FanoutHandler(value = "log", concurrency = "2")
        @Transactional
        void on(Placed order) throws InterruptedException {
            two.countDown();
            if (two.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                received.add(order);
            }
        }
    }

    @Test
    void a_transactional_handler_runs_in_parallel_if_it_sets_concurrency() {
        application(ParallelTransactions.class).run(context -> {
            publish(context, orders(2));
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(received).containsExactlyInAnyOrder(orders(2)));
        });
    }

    static class Log {
        @FanoutHandler("log")
        void on(Placed order) {
            received.add(order);
        }
    }

    static class SealedLog {
        @FanoutHandler("log")
        void renamed(OrderEvent order, Event event) {
            received.add(order);
            received.add(event.entity().id());
        }
    }

    static class ParcelLog {
        @FanoutHandler("log")
        void on(ParcelShipped parcel) {
            received.add(parcel);
        }
    }

    @Test
    void a_renamed_method_continues_and_receives_the_subclasses_of_a_sealed_type() {
        UUID id = UUID.randomUUID();
        Object[] events = {new Placed(id.toString()), new Paid(new OrderId(id), 5)};
        application(Log.class).withPropertyValues("fanout.append-only=true").run(context -> publish(context, events));

        application(SealedLog.class).run(context -> awaitReceived(events[0], id.toString(), events[1], id.toString()));
    }

    @Test
    void methods_with_one_name_share_a_position_across_beans_and_entity_types() {
        application(Log.class)
                .withPropertyValues("fanout.append-only=true")
                .run(context -> publish(context, new Placed("1")));

        application(Log.class, ParcelLog.class).run(context -> {
            awaitReceived(new Placed("1"));
            publish(context, new ParcelShipped("2"));
            awaitReceived(new Placed("1"), new ParcelShipped("2"));
            assertThat(engine(context).children().list()).hasSize(1);
        });
    }

    static class Buggy {
        @FanoutHandler(value = "log", noRetryOn = IllegalArgumentException.class)
        void on(Placed order) {
            switch (order.id()) {
                case "bug" -> throw new NullPointerException("a bug");
                case "invalid" -> throw new IllegalStateException(new IllegalArgumentException("no retry can help"));
                default -> {}
            }
        }
    }

    @Test
    void deploying_a_fix_delivers_the_waiting_events_except_those_with_a_listed_exception() {
        application(Buggy.class)
                .withPropertyValues("fanout.attempts=2", "fanout.retry-backoff=10ms")
                .run(context -> {
                    publish(context, new Placed("bug"), new Placed("invalid"));
                    await().atMost(TIMEOUT).until(() -> {
                        publish(context, new Placed("healthy-" + UUID.randomUUID()));
                        return parked().size() == 2;
                    });
                });

        application(Log.class)
                .run(context -> await().atMost(TIMEOUT).untilAsserted(() -> {
                    assertThat(received).contains(new Placed("bug"));
                    assertThat(parked()).containsExactly("invalid");
                }));
        assertThat(received).doesNotContain(new Placed("invalid"));
    }

    private List<String> parked() {
        return jdbc.queryForList(
                "select e.id from fanout.parked_entity p join fanout.entity e on e.no = p.entity_no", String.class);
    }

    @Test
    void declaring_a_stream_later_keeps_the_position_under_any_name() {
        application(ParcelLog.class)
                .withPropertyValues("fanout.append-only=true")
                .run(context -> publish(context, new ParcelShipped("1")));
        application(ParcelLog.class)
                .withPropertyValues("fanout.streams.parcel.entities=parcel", "fanout.streams.parcel.history=all")
                .run(context -> awaitReceived(new ParcelShipped("1")));

        String other = "fanout.streams.parcels.entities=parcel";
        publisher().withPropertyValues(other).run(context -> publish(context, new ParcelShipped("2")));
        application(ParcelLog.class).withPropertyValues(other).run(context -> {
            publish(context, new ParcelShipped("2"));
            awaitReceived(new ParcelShipped("1"), new ParcelShipped("2"), new ParcelShipped("2"));
        });

        assertThat(streams()).containsExactly("parcel {parcel} all", "parcels {parcel}");
    }

    @Test
    void properties_override_the_default_stream_and_a_later_start_keeps_them() {
        application(Log.class)
                .withPropertyValues("fanout.streams.order.partitions=2", "fanout.streams.order.history=30d")
                .run(context -> assertThat(context).hasNotFailed());

        application(Log.class).run(context -> {
            publish(context, new Placed("1"));
            awaitReceived(new Placed("1"));
        });
        assertThat(streams()).containsExactly("order {order} 30d");
    }

    @Test
    void a_service_that_only_publishes_can_start_first() {
        publisher().run(first -> {
            publish(first, new ParcelShipped("early"));
            await().atMost(TIMEOUT)
                    .until(() ->
                            jdbc.queryForList("select 1 from fanout.outbox").isEmpty());
            application(ParcelLog.class).run(second -> {
                publish(first, new ParcelShipped("1"));
                awaitReceived(new ParcelShipped("1"));
            });
        });
        assertThat(streams()).containsExactly("parcel {parcel}");
    }

    @Test
    void a_service_that_only_publishes_uses_the_stream_that_another_service_declared() {
        application(ParcelLog.class)
                .withPropertyValues("fanout.streams.parcels.entities=parcel", "fanout.streams.parcels.partitions=2")
                .run(handling -> {
                    publisher().run(context -> publish(context, new ParcelShipped("1")));
                    awaitReceived(new ParcelShipped("1"));
                });
        assertThat(streams()).containsExactly("parcels {parcel}");
    }

    @Test
    void without_a_database_a_declared_stream_starts_and_a_default_stream_is_not_guessed() {
        dataSource = new DelegatingDataSource(dataSource) {
            @Override
            public Connection getConnection() throws SQLException {
                throw new SQLException("Connection refused", "08001");
            }
        };

        publisher()
                .withPropertyValues("fanout.streams.parcels.entities=parcel")
                .run(context -> assertThat(context).hasNotFailed());
        publisher()
                .withPropertyValues("fanout.streams.parcels.partitions=2")
                .run(context -> assertThat(context).hasNotFailed());
        publisher()
                .withUserConfiguration(ParcelCache.class)
                .run(context -> assertThat(context).hasNotFailed());
        application(Log.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("declare fanout.streams.order.entities"));
    }

    static class ParcelCache {
        @FanoutSubscriber(stream = "parcels", onGap = "clear")
        void on(ParcelShipped parcel) {}

        void clear() {}
    }

    @Test
    void an_application_without_handlers_leaves_the_streams_of_its_event_classes_to_their_owner() {
        publisher()
                .withPropertyValues("fanout.streams.orders.entities=order")
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(streams()).containsExactly("orders {order}");
    }

    static class StrictIsolation {
        @FanoutHandler("x")
        @Transactional(isolation = Isolation.SERIALIZABLE)
        void on(Placed order) {}
    }

    static class AlsoListener {
        @FanoutHandler("x")
        @EventListener
        void on(Placed order) {}
    }

    static class NoEvent {
        @FanoutHandler("x")
        void on(OrderId id) {}
    }

    static class Mixed {
        @FanoutHandler("x")
        void on(Placed order) {}

        @FanoutHandler("x")
        @Transactional
        void on(Paid order) {}
    }

    static class Overlapping {
        @FanoutHandler("x")
        void on(Placed order) {}

        @FanoutHandler("x")
        void any(OrderEvent order) {}
    }

    static class TakesApplicationEvent {
        @FanoutEvent(type = "order.legacy", entity = "order", id = "source")
        static final class Legacy extends ApplicationEvent {
            private static final long serialVersionUID = 1L;

            @JsonCreator
            Legacy(@JsonProperty("source") String source) {
                super(source);
            }
        }

        @FanoutHandler("x")
        void on(Legacy order) {}
    }

    static class Hidden {
        @Bean
        Object log(Fanout<?> builtFirst) {
            return new Log();
        }
    }

    @Test
    void a_handler_that_cannot_keep_its_promise_fails_the_start() {
        Map.of(
                        StrictIsolation.class, "runs at READ COMMITTED",
                        AlsoListener.class, "would run twice",
                        NoEvent.class, "add @FanoutEvent to that class",
                        TakesApplicationEvent.class, "make it a record or a plain class",
                        Mixed.class, "only one of them is @Transactional",
                        Overlapping.class, "both handle 'order.placed'",
                        Hidden.class, "as the return type of the @Bean method")
                .forEach((bean, remedy) -> application(bean)
                        .run(context -> assertThat(context).getFailure().hasStackTraceContaining(remedy)));
        application(Log.class)
                .withPropertyValues("fanout.streams.a.entities=order", "fanout.streams.b.entities=order")
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("@FanoutHandler(stream = ..)"));
    }
}
