// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.events;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.internal.append.EventTenants;
import dev.fanout.spring.boot.internal.append.PublishedEventListener;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.time.LocalDate;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Publishes events that have no id, no transaction, or a class that cannot be stored. The application declares no stream. */
@FanoutTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ExistingEventsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String RECIPE = "Events that cannot be stored as they are";

    @FanoutEvent(type = "report.requested")
    record Requested(String name) {}

    @FanoutEvent(type = "page.viewed", fallbackTransaction = true)
    record Viewed(String name) {}

    @FanoutEvent(type = "click.counted", entity = "click")
    record Clicked(String name) {}

    @FanoutEvent(type = "day.closed", id = "day.toString()", tenant = "shop ?: 'default'")
    record Closed(LocalDate day, @Nullable String shop) {}

    @FanoutEvent(type = "shop.opened", tenant = "shop")
    record Opened(@Nullable String shop) {}

    @FanoutEvent(type = "report.deleted", deleted = true)
    record Deleted(String name) {}

    @FanoutEvent(type = "user.changed")
    record Changed(User user) {}

    /** Refers to itself, as a JPA entity with a bidirectional association does. */
    public static final class User {
        public String getEmail() {
            return "user@example.com";
        }

        public List<User> getTeam() {
            return List.of(this);
        }
    }

    static class RegistrationEvent extends ApplicationEvent {
        private static final long serialVersionUID = 1L;

        RegistrationEvent() {
            super(new User());
        }

        User getUser() {
            return (User) getSource();
        }
    }

    @FanoutEvent(type = "user.annotated")
    static final class AnnotatedRegistration extends RegistrationEvent {
        private static final long serialVersionUID = 1L;
    }

    @AutoConfigurationPackage
    @ImportAutoConfiguration({
        FanoutAutoConfiguration.class,
        FanoutAppenderAutoConfiguration.class,
        FanoutHandlersAutoConfiguration.class
    })
    static class Handlers {
        final Map<String, Event> received = new ConcurrentHashMap<>();

        // snippet: translate-event
        @FanoutEvent(type = "user.registered")
        record UserRegistered(String email) {}

        @EventListener
        UserRegistered translate(RegistrationEvent event) {
            return new UserRegistered(event.getUser().getEmail());
        }
        // end

        @FanoutHandler("reports")
        void on(UserRegistered user, Event event) {
            received.put(user.email(), event);
        }

        @FanoutHandler("reports")
        void on(Requested report, Event event) {
            if (report.name().equals("first") && !received.containsKey("second")) {
                throw new IllegalStateException("not yet");
            }
            received.put(report.name(), event);
        }

        @FanoutHandler("clicks")
        void on(Clicked click, Event event) {
            received.put(click.name(), event);
        }
    }

    private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    private TestDatabase database;
    private JdbcTransactionManager manager;

    String publishMode() {
        return "immediate";
    }

    @BeforeAll
    void start(TestDatabase testDatabase) {
        database = testDatabase;
        DataSource pool = database.pool(10);
        manager = new JdbcTransactionManager(pool);
        // Pruning runs every 60 reconcile intervals.
        TestPropertyValues.of(
                        "fanout.publish=" + publishMode(),
                        "fanout.reconcile-interval=20ms",
                        "fanout.streams.click.history=7d",
                        "fanout.streams.click.partitions=1")
                .applyTo(context);
        context.registerBean(DataSource.class, () -> pool);
        context.registerBean(JdbcTransactionManager.class, () -> manager);
        context.register(Handlers.class);
        context.refresh();
    }

    @AfterAll
    void stop() {
        context.close();
    }

    @Test
    void an_event_without_an_id_overtakes_a_failing_one() {
        publish(new Requested("first"));
        publish(new Requested("second"));

        Event first = received("first");
        assertThat(first.deleted()).isFalse();
        assertThat(first.entity().type()).isEqualTo("fanout-unordered");
        assertThat(first.entity()).isNotEqualTo(received("second").entity());
    }

    @Test
    void events_without_an_id_leave_no_rows_after_their_history() {
        publish(new Clicked("a"), new Clicked("b"), new Clicked("reused"));
        received("a");
        received("b");
        Append reused = Append.to(received("reused").entity()).event("click.counted", new Clicked("again"));
        Append named = Append.to("click", "named").event("click.counted", new Clicked("named"));
        new TransactionTemplate(manager)
                .executeWithoutResult(
                        status -> context.getBean(EventAppender.class).append(List.of(reused, named)));
        received("again");
        received("named");
        String numbers = String.join(",", database.column("select no from fanout.entity where type = 'click'"));
        publish(new Clicked("a partition's last event stays"));
        await().atMost(TIMEOUT)
                .until(() -> count("gate where entity_no in (select no from fanout.entity where type = 'click')") >= 5);

        database.execute("update fanout.event set occurred_at = now() - interval '8 days' where type = 'click.counted';"
                + " update fanout.log set committed_at = now() - interval '8 days'"
                + " where stream = (select no from fanout.stream where name = 'click')");

        await().atMost(TIMEOUT).until(() -> count("event where type = 'click.counted'") == 1);
        assertThat(database.column("select id from fanout.entity where no in (" + numbers + ")"))
                .containsExactlyInAnyOrder("named", reused.entity().id());
        assertThat(
                        database.column(
                                "select table_name from information_schema.columns where table_schema = 'fanout' and column_name = 'entity_no'"))
                .contains("gate")
                .allSatisfy(table -> assertThat(count(table + " where entity_no in (" + numbers + ")"))
                        .isZero());
    }

    @Test
    void an_id_without_an_entity_orders_the_events_of_its_type() {
        Closed closed = new Closed(LocalDate.of(2020, 2, 3), null);
        publish(closed, closed);

        assertThat(database.column(
                        "select concat_ws(' ', tenant, id, version) from fanout.entity where type = 'day.closed'"))
                .containsExactly("default 2020-02-03 2");
    }

    @Test
    void only_an_event_with_the_fallback_needs_no_transaction() {
        context.publishEvent(new Viewed("alone"));

        assertThat(stored("alone")).isOne();
        assertThatThrownBy(() -> context.publishEvent(new Requested("refused")))
                .hasMessageContaining("fallbackTransaction = true");
        assertThatThrownBy(
                        () -> readOnly().executeWithoutResult(status -> context.publishEvent(new Requested("refused"))))
                .hasMessageContainingAll("read-only", "fallbackTransaction = true");
    }

    @Test
    void the_fallback_passes_through_a_proxy_of_the_appender() {
        EventAppender proxy = (EventAppender) new ProxyFactory(context.getBean(EventAppender.class)).getProxy();

        new PublishedEventListener(() -> proxy, manager::getDataSource, new EventTenants())
                .onApplicationEvent(new PayloadApplicationEvent<>(this, new Viewed("proxied")));

        assertThat(stored("proxied")).isOne();
    }

    @Test
    void the_fallback_follows_the_outcome_of_a_writable_read_only_or_foreign_transaction() {
        try (var other = database.pool(1)) {
            for (TransactionTemplate tx : List.of(
                    new TransactionTemplate(manager),
                    readOnly(),
                    new TransactionTemplate(new JdbcTransactionManager(other)))) {
                tx.executeWithoutResult(status -> context.publishEvent(new Viewed("committed")));
                tx.executeWithoutResult(status -> {
                    context.publishEvent(new Viewed("rolled back"));
                    status.setRollbackOnly();
                });
            }
        }

        assertThat(stored("committed")).isEqualTo(3);
        assertThat(stored("rolled back")).isZero();
    }

    @Test
    void the_fallback_needs_no_second_connection_from_a_full_pool() throws Exception {
        CyclicBarrier allConnected = new CyclicBarrier(10);
        Callable<Object> request = () -> readOnly().execute(status -> {
            assertThatNoException().isThrownBy(() -> allConnected.await(1, TimeUnit.MINUTES));
            context.publishEvent(new Viewed("crowded"));
            return status;
        });
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            for (var result : threads.invokeAll(Collections.nCopies(10, request))) {
                result.get();
            }
        } finally {
            threads.shutdown();
        }

        assertThat(stored("crowded")).isEqualTo(10);
    }

    @Test
    void the_fallback_appends_in_the_callbacks_after_a_commit() {
        new TransactionTemplate(manager)
                .executeWithoutResult(status ->
                        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                            @Override
                            public void afterCommit() {
                                context.publishEvent(new Viewed("after commit"));
                            }

                            // Spring calls a @TransactionalEventListener here.
                            @Override
                            public void afterCompletion(int outcome) {
                                context.publishEvent(new Viewed("after completion"));
                            }
                        }));

        assertThat(stored("after commit")).isOne();
        assertThat(stored("after completion")).isOne();
    }

    @Test
    void a_returned_record_commits_and_rolls_back_with_the_publisher() {
        new TransactionTemplate(manager).executeWithoutResult(status -> {
            context.publishEvent(new RegistrationEvent());
            status.setRollbackOnly();
        });
        publish(new RegistrationEvent());

        assertThat(received("user@example.com").type()).isEqualTo("user.registered");
        assertThat(count("event where type = 'user.registered'")).isOne();
    }

    @Test
    void a_refusal_names_its_remedy() {
        assertThatThrownBy(() -> publish(new AnnotatedRegistration())).hasMessageContaining(RECIPE);
        assertThatThrownBy(() -> publish(new Changed(new User()))).hasMessageContaining(RECIPE);
        assertThatThrownBy(() -> publish(new Deleted("report"))).hasMessageContaining("Set entity and id");
        assertThatThrownBy(() -> publish(new Opened(null))).hasMessageContaining("?: 'default'");
    }

    private TransactionTemplate readOnly() {
        TransactionTemplate tx = new TransactionTemplate(manager);
        tx.setReadOnly(true);
        return tx;
    }

    private void publish(Object... events) {
        new TransactionTemplate(manager)
                .executeWithoutResult(status -> List.of(events).forEach(context::publishEvent));
    }

    private Event received(String name) {
        return await().atMost(TIMEOUT)
                .until(() -> context.getBean(Handlers.class).received.get(name), event -> event != null);
    }

    private int stored(String name) {
        return count("event where payload ->> 'name' = '" + name + "'");
    }

    private int count(String rows) {
        return Integer.parseInt(
                database.column("select count(*) from fanout." + rows).get(0));
    }
}
