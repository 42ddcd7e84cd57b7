// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.internal.append.EventTenants;
import dev.fanout.spring.boot.internal.append.TransactionTracker;
import dev.fanout.spring.boot.internal.append.TransactionalEventAppender;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.Externalized;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the recipe for Spring Modulith's {@code @Externalized} against Modulith's own routing. */
@Tag("long")
@FanoutTest
class ExternalizedEventsTest {

    @Externalized("order-events::#{#this.orderId()}")
    public record OrderChanged(String orderId, int step) {}

    @Externalized("audit-events")
    public record LoggedIn(String user) {}

    @Externalized("checkouts::done")
    public record CheckedOut(String orderId) {}

    @Externalized("undeclared")
    public record Forgotten(String id) {}

    @Externalized("audit-events")
    public record Wrapped(String id) {}

    public record Internal(String id) {}

    @Test
    void annotated_events_reach_their_topics_in_order_with_their_keys_and_headers(TestDatabase database)
            throws Exception {
        Broker broker = Broker.shared();
        broker.createTopic("order-events", 2);
        broker.createTopic("audit-events", 1);
        broker.createTopic("checkouts", 1);
        database.reset();
        AtomicReference<Fanout<Connection>> engine = new AtomicReference<>();
        try (HikariDataSource pool = database.pool(6);
                AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
            context.getEnvironment()
                    .getPropertySources()
                    .addFirst(new MapPropertySource(
                            "test", Map.of("spring.kafka.bootstrap-servers", broker.bootstrapServers())));
            context.registerBean(
                    EventAppender.class,
                    () -> new TransactionalEventAppender(
                            engine::get, pool, () -> false, () -> false, _ -> {}, new EventTenants()));
            context.registerBean(
                    EventExternalizationConfiguration.class,
                    () -> EventExternalizationConfiguration.defaults("dev.fanout.kafka")
                            .mapping(Wrapped.class, GenericMessage::new)
                            .headers(event -> Map.of("origin", "shop"))
                            .build());
            context.register(Externalization.class, ExternalizedSink.class);
            context.refresh();
            FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool)).stream(
                    "externalized", s -> s.entities("order-events", "audit-events", "checkouts"));
            context.getBean(FanoutCustomizer.class).customize(builder);
            JdbcTransactionManager manager = new JdbcTransactionManager(pool);
            TransactionTracker.track(manager);
            TransactionTemplate transaction = new TransactionTemplate(manager);
            try (Fanout<Connection> fanout = builder.build()) {
                engine.set(fanout);
                fanout.start();

                transaction.executeWithoutResult(status -> {
                    context.publishEvent(new OrderChanged("7", 0));
                    status.setRollbackOnly();
                });
                transaction.executeWithoutResult(status -> {
                    context.publishEvent(new OrderChanged("7", 1));
                    context.publishEvent(new Internal("7"));
                    context.publishEvent(new OrderChanged("7", 2));
                    context.publishEvent(new LoggedIn("ada"));
                    context.publishEvent(new CheckedOut("7"));
                });
                assertThatThrownBy(() ->
                                transaction.executeWithoutResult(status -> context.publishEvent(new Forgotten("7"))))
                        .hasMessageContaining("undeclared");
                assertThatThrownBy(() ->
                                transaction.executeWithoutResult(status -> context.publishEvent(new Wrapped("7"))))
                        .hasMessageContaining("not to a Message");
                Drained.await(fanout, Duration.ofMinutes(2));
            }
        }

        assertThat(broker.read("order-events"))
                .allSatisfy(record -> {
                    assertThat(record.key()).asString(UTF_8).isEqualTo("7");
                    assertThat(record.headers().lastHeader("origin").value())
                            .asString(UTF_8)
                            .isEqualTo("shop");
                })
                .map(record -> new String(record.value(), UTF_8).replaceAll("\\D", ""))
                .containsExactly("17", "27");
        assertThat(broker.read("checkouts"))
                .singleElement()
                .satisfies(record -> assertThat(record.key()).asString(UTF_8).isEqualTo("done"));
        assertThat(broker.read("audit-events"))
                .singleElement()
                .satisfies(record -> assertThat(record.value()).asString(UTF_8).contains("\"ada\""));
    }
}
