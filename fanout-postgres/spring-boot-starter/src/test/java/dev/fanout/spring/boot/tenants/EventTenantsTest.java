// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tenants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.example.agreedtenants.AgreedEvents;
import com.example.mixedtenants.MixedEvents;
import com.example.readtenants.ReadEvents;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** The tenant of an event whose annotation names none, with and without {@link DeliveryContext#currentTenant}. */
@FanoutTest
@Tag("long")
class EventTenantsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Instant LATER = Instant.parse("2100-01-01T00:00:00Z");

    // snippet: spring-delivery-context
    @Component
    static class TenantContext implements DeliveryContext {
        @Override
        public Optional<String> currentTenant() {
            return CurrentTenant.find();
        }

        @Override
        public AutoCloseable open(String tenant) {
            CurrentTenant.set(tenant);
            return CurrentTenant::clear;
        }

        @Override
        public AutoCloseable openForReset() {
            return open(CurrentTenant.ROOT); // sees the rows of all tenants
        }
    }
    // end

    static class WithoutMethod implements DeliveryContext {
        @Override
        public AutoCloseable open(String tenant) {
            return () -> {};
        }

        @Override
        public AutoCloseable openForReset() {
            return () -> {};
        }
    }

    @FanoutEvent(type = "order.paid", entity = "order", id = "id")
    record Paid(int id) {}

    @FanoutEvent(type = "order.billed", entity = "order", id = "id")
    record Billed(int id) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Billing {
        @Autowired
        ApplicationEventPublisher publisher;

        @Autowired
        EventAppender events;

        @Transactional
        @FanoutHandler("billing")
        public void on(Paid order) {
            publisher.publishEvent(new Billed(order.id()));
            events.cancel("expire");
            events.schedule("remind", LATER, new Billed(order.id()));
        }
    }

    static class ReadsBoth {
        @FanoutHandler("reader")
        void on(MixedEvents.Placed order) {}

        @FanoutHandler("reader")
        void on(MixedEvents.Shipped order) {}
    }

    static class ReadsOwnClass {
        @FanoutHandler("own-class")
        void on(MixedEvents.Shipped order) {}
    }

    @FanoutConsumer(queue = "jobs")
    static class Worker {
        @OnEvent
        void on(MixedEvents.Shipped order) {}
    }

    /** Inherits the methods that choose a tenant. */
    record Decorator(EventAppender target) implements EventAppender {
        @Override
        public List<Appended> append(List<Append> batch) {
            return target.append(batch);
        }

        @Override
        public void schedule(String key, Instant dueAt, Append append) {
            target.schedule(key, dueAt, append);
        }

        @Override
        public boolean cancel(String tenant, String key) {
            return target.cancel(tenant, key);
        }
    }

    private TestDatabase database;
    private HikariDataSource pool;
    private TransactionTemplate transactions;
    private JdbcTransactionManager manager;

    @BeforeEach
    void connect(TestDatabase database) {
        this.database = database;
        database.reset();
        pool = database.pool(6);
        manager = new JdbcTransactionManager(pool);
        transactions = new TransactionTemplate(manager);
    }

    @AfterEach
    void close() {
        CurrentTenant.clear();
        pool.close();
    }

    private ApplicationContextRunner withoutStreams(Class<?>... beans) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class,
                        FanoutTransactionAutoConfiguration.class))
                .withBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""))
                .withBean(JdbcTransactionManager.class, () -> manager)
                .withUserConfiguration(beans);
    }

    private ApplicationContextRunner application(Class<?>... beans) {
        return withoutStreams(beans).withPropertyValues("fanout.streams.orders.entities=order,price");
    }

    private void commit(Runnable work) {
        transactions.executeWithoutResult(_ -> work.run());
    }

    private void publish(ApplicationContext context, Object... events) {
        commit(() -> List.of(events).forEach(context::publishEvent));
    }

    private List<String> events() {
        return database.column(
                "select n.tenant || ' ' || e.type from fanout.event e join fanout.entity n on n.no = e.entity_no order by 1");
    }

    private List<String> timers() {
        return database.column("select tenant || ' ' || key from fanout.timers order by 1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"immediate", "at-commit"})
    void an_event_without_a_tenant_gets_the_one_that_is_current_at_its_publication(String mode) {
        application(TenantContext.class, MixedEvents.class)
                .withPropertyValues("fanout.publish=" + mode)
                .run(context -> {
                    commit(() -> {
                        CurrentTenant.set("acme");
                        context.publishEvent(new MixedEvents.Shipped(1));
                        context.publishEvent(new AgreedEvents.Counted(1));
                        context.publishEvent(new AgreedEvents.PriceSet(1));
                        context.publishEvent(new MixedEvents.Placed("named", 1));
                        CurrentTenant.set("globex");
                        context.publishEvent(new MixedEvents.Shipped(1));
                        CurrentTenant.clear();
                    });

                    assertThat(events())
                            .containsExactly(
                                    "acme order.counted",
                                    "acme order.shipped",
                                    "default price.set",
                                    "globex order.shipped",
                                    "named order.placed");
                });
    }

    @Test
    void without_a_current_tenant_only_events_that_name_theirs_are_stored() {
        application(TenantContext.class).run(context -> {
            EventAppender events = context.getBean(EventAppender.class);
            for (Runnable call : List.<Runnable>of(
                    () -> context.publishEvent(new Paid(1)),
                    () -> events.schedule("expire", LATER, new Paid(1)),
                    () -> events.cancel("expire"))) {
                assertThatThrownBy(() -> commit(call))
                        .isInstanceOf(InvalidDataAccessApiUsageException.class)
                        .hasMessageContaining("currentTenant() is empty");
            }
            publish(context, new AgreedEvents.PriceSet(1), new MixedEvents.Placed("acme", 1));

            assertThat(events()).containsExactly("acme order.placed", "default price.set");
            assertThat(timers()).isEmpty();
        });
    }

    @Test
    void requests_and_handlers_publish_schedule_and_cancel_in_their_tenant() {
        application(TenantContext.class, Billing.class).run(context -> {
            EventAppender events = context.getBean(EventAppender.class);
            for (String tenant : List.of("acme", "globex", "unpaid")) {
                CurrentTenant.set(tenant);
                commit(() -> events.schedule("expire", LATER, new Billed(1)));
            }
            CurrentTenant.set("globex");
            commit(() -> assertThat(events.cancel("expire")).isTrue());
            commit(() -> assertThat(events.cancel("expire")).isFalse());
            CurrentTenant.set("acme");
            publish(context, new Paid(1));

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(timers()).containsExactly("acme remind", "unpaid expire"));
            assertThat(events()).containsExactly("acme order.billed", "acme order.paid");
        });
    }

    @Test
    void a_customizer_can_provide_the_context() {
        application()
                .withBean(FanoutCustomizer.class, () -> builder -> builder.deliveryContext(new TenantContext()))
                .run(context -> {
                    CurrentTenant.set("acme");
                    publish(context, new Paid(1));

                    assertThat(events()).containsExactly("acme order.paid");
                });
    }

    @Test
    void an_appender_that_cannot_reach_the_context_changes_no_timer() {
        application(TenantContext.class).run(context -> {
            EventAppender events = new Decorator(context.getBean(EventAppender.class));
            CurrentTenant.set("acme");
            commit(() -> events.schedule("named", LATER, new MixedEvents.Placed("default", 1)));

            assertThatThrownBy(() -> commit(() -> events.schedule("expire", LATER, new Paid(1))))
                    .hasMessageContaining("override its method schedule(String, Instant, Object)");
            assertThatThrownBy(() -> commit(() -> events.cancel("named")))
                    .hasMessageContaining("override its method cancel(String)");
            assertThat(timers()).containsExactly("default named");
        });
    }

    @Test
    void a_proxied_context_without_the_method_changes_nothing() {
        application()
                .withBean(
                        DeliveryContext.class, () -> (DeliveryContext) new ProxyFactory(new WithoutMethod()).getProxy())
                .run(context -> {
                    EventAppender events = new Decorator(context.getBean(EventAppender.class));
                    publish(context, new Paid(1));
                    commit(() -> events.schedule("kept", LATER, new Paid(1)));
                    commit(() -> events.schedule("cancelled", LATER, new Paid(1)));
                    commit(() -> events.cancel("cancelled"));

                    assertThat(events()).containsExactly("default order.paid");
                    assertThat(timers()).containsExactly("default kept");
                });
    }

    @Test
    void classes_that_disagree_on_having_a_tenant_refuse_the_start() {
        for (ApplicationContextRunner runner : List.of(
                application(MixedEvents.class),
                application(MixedEvents.class, WithoutMethod.class, ReadsBoth.class),
                withoutStreams(MixedEvents.class))) {
            runner.run(context -> assertThat(context)
                    .getFailure()
                    .hasMessageContainingAll("MixedEvents$Shipped", "MixedEvents$Placed", "\"'default'\""));
        }
    }

    @Test
    void events_without_an_id_and_marked_shared_data_agree_with_every_class() {
        application(AgreedEvents.class).run(context -> {
            publish(
                    context,
                    new AgreedEvents.Placed("acme", 1),
                    new AgreedEvents.Counted(1),
                    new AgreedEvents.Sampled(1),
                    new AgreedEvents.PriceViewed("acme"),
                    new AgreedEvents.PriceSet(1),
                    new AgreedEvents.PriceRaised(1));

            assertThat(events())
                    .containsExactly(
                            "acme order.placed",
                            "acme price.viewed",
                            "default order.counted",
                            "default order.sampled",
                            "default price.raised",
                            "default price.set");
        });
    }

    @Test
    void a_library_class_that_disagrees_can_be_read_but_not_published() {
        application(ReadsBoth.class).run(context -> {
            assertThat(context).hasNotFailed();
            assertThatThrownBy(() -> publish(context, new MixedEvents.Shipped(1)))
                    .isInstanceOf(InvalidDataAccessApiUsageException.class)
                    .hasMessageContainingAll("MixedEvents$Placed", "\"'default'\"");
            assertThat(events()).isEmpty();
        });
    }

    @Test
    void own_classes_that_disagree_can_be_read_if_the_service_never_creates_them() {
        withoutStreams(ReadEvents.class).run(reader -> {
            commit(() -> reader.getBean(EventAppender.class)
                    .append(Append.to(new EntityRef("acme", "order", "1")).event("order.placed", Map.of("id", 1))));

            await().atMost(TIMEOUT)
                    .untilAsserted(() ->
                            assertThat(reader.getBean(ReadEvents.class).orders).containsExactly(1));
            assertThatThrownBy(() -> publish(reader, new ReadEvents.Placed(2)))
                    .hasMessageContainingAll("ReadEvents$Deleted", "\"'default'\"");
        });
    }

    @Test
    void services_that_only_read_start_beside_a_publisher_with_tenants() {
        application(AgreedEvents.class)
                .withBean(
                        FanoutCustomizer.class,
                        () -> builder -> builder.child(
                                "jobs", child -> child.of("orders").queue()))
                .run(publisher -> {
                    publish(publisher, new AgreedEvents.Placed("acme", 1));

                    withoutStreams(ReadsOwnClass.class)
                            .run(reader -> assertThat(reader).hasNotFailed());
                    withoutStreams(MixedEvents.class, Worker.class)
                            .run(reader -> assertThat(reader).hasNotFailed());
                });
    }
}
