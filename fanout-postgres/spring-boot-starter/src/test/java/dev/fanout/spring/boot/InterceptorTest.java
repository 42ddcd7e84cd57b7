// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.Appended;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutInterceptor;
import dev.fanout.Generations;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuilds;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.micrometer.ObservationInterceptor;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.sql.Connection;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.MDC;

/** The interceptors without Spring. This module has PostgreSQL, Micrometer and a logging backend with an MDC. */
@FanoutTest
@Tag("long")
class InterceptorTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final List<String> seen = new CopyOnWriteArrayList<>();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final TestDatabase database;

    InterceptorTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void reset() {
        database.reset();
    }

    @Test
    void everyKindOfUserCodeIsInterceptedDespiteAFailingInterceptor() throws Exception {
        List<String> restored = new CopyOnWriteArrayList<>();
        try (var fanout = builder()
                .interceptor(new FanoutInterceptor() {
                    @Override
                    public Scope beforeDelivery(Delivery delivery) {
                        MDC.put("fanout.entity", "outer");
                        return () -> {
                            restored.add(MDC.get("fanout.child") + " " + MDC.get("fanout.entity"));
                            MDC.remove("fanout.entity");
                        };
                    }
                })
                .interceptor(FanoutInterceptor.mdc())
                .interceptor(observations())
                .interceptor(new Failing(true))
                .interceptor(new Failing(false))
                .child("plain", c -> c.of("orders").projection(event -> record()))
                .child("gated", c -> c.of("orders").selfGated(event -> record()).concurrency(4))
                .child("tx", c -> c.of("orders").transactional((event, tx) -> record()))
                .child("bulk", c -> c.of("orders").transactional(new Bulk()))
                .child("queue", c -> c.of("orders").queue())
                .build()) {
            fanout.start();
            fanout.queue("queue").register(InstanceSpec.of("worker"));
            fanout.queue("queue").consume(ConsumerSpec.of(item -> record()));
            fanout.inTransaction(tx -> fanout.append(tx, List.of(order("1"), order("2"))));
            await().atMost(TIMEOUT).until(() -> restored.size() >= 9);
        }

        assertThat(seen)
                .containsExactlyInAnyOrder(
                        "plain default/order/1",
                        "plain default/order/2",
                        "gated default/order/1",
                        "gated default/order/2",
                        "tx default/order/1",
                        "tx default/order/2",
                        "queue default/order/1",
                        "queue default/order/2",
                        "bulk null");
        assertThat(restored).containsOnly("null outer");
        assertThat(processed()).isEqualTo(9);
        assertThat(meters.getMeters().stream().map(Meter::getId).flatMap(id -> id.getTags().stream()))
                .noneMatch(tag -> tag.getValue().contains("default"));
    }

    @ParameterizedTest
    @EnumSource(names = {"BESIDE", "SIDE_EFFECTS", "INCOMPLETE"})
    void aRebuildHasTheMdcButNoObservations(Rebuilds.Option option) throws Exception {
        try (var fanout = builder()
                .interceptor(FanoutInterceptor.mdc())
                .interceptor(observations())
                .child("view", c -> c.of("orders").projection(new Rebuildable()))
                .build()) {
            fanout.start();
            fanout.inTransaction(tx -> fanout.append(tx, List.of(order("1"), order("2"))));
            await().atMost(TIMEOUT).until(() -> processed() == 2);

            fanout.rebuilds().start("view", option);
            await().atMost(TIMEOUT).until(() -> seen.size() >= 4);
        }

        assertThat(seen).containsOnly("view default/order/1", "view default/order/2");
        assertThat(processed()).isEqualTo(2);
    }

    @Test
    void addedHeadersChangeNoResultOfAnAppend() throws Exception {
        List<Map<String, String>> headers = new CopyOnWriteArrayList<>();
        try (var fanout = builder()
                .settings(Settings.defaults().payloadBytes(1000))
                .interceptor(observations())
                .interceptor(new FanoutInterceptor() {
                    @Override
                    public Scope beforeAppend(List<Append> batch) {
                        return new Scope() {
                            @Override
                            public Map<String, String> headers(Append append) {
                                return Map.of(
                                        "trace",
                                        UUID.randomUUID().toString(),
                                        "user",
                                        "replaced",
                                        "baggage",
                                        "x".repeat(9000));
                            }

                            @Override
                            public void close() {}
                        };
                    }
                })
                .child(
                        "view",
                        c -> c.of("orders").projection(event -> {
                            headers.add(event.headers());
                            return Outcome.applied();
                        }))
                .build()) {
            fanout.start();
            Append keyed = order("1").key("request").header("user", "alice");
            Appended first = append(fanout, keyed);
            Appended second = append(fanout, keyed);
            append(fanout, Append.to("order", "1").event("order.large", "x".repeat(990)));

            assertThat(second.repeated()).isTrue();
            assertThat(second.events()).isEqualTo(first.events());
            assertThatThrownBy(() -> append(fanout, Append.to("order", "1").event("order.large", "x".repeat(999))))
                    .isInstanceOf(AppendRefusedException.class)
                    .hasMessageContaining("1001 bytes");
            await().atMost(TIMEOUT).until(() -> headers.size() == 2);
        }

        assertThat(headers.get(0)).containsOnlyKeys("trace", "user").containsEntry("user", "alice");
        assertThat(headers.get(1)).isEmpty();
        assertThat(meters.get("fanout.append")
                        .tag("error", "AppendRefusedException")
                        .timer()
                        .count())
                .isOne();
        assertThat(meters.get("fanout.append").timers().stream()
                        .map(timer -> timer.getId().getTags().stream()
                                .map(tag -> tag.getKey())
                                .toList())
                        .distinct())
                .hasSize(1);
    }

    private FanoutBuilder<Connection> builder() {
        return Fanout.builder(PostgresStore.of(database.dataSource())).stream(
                "orders", s -> s.entities("order").partitions(1));
    }

    private FanoutInterceptor observations() {
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig()
                .observationHandler(
                        DefaultMeterObservationHandler.builder(meters).build());
        return new ObservationInterceptor(registry);
    }

    private long processed() {
        return meters.find("fanout.process").tag("fanout.outcome", "applied").timers().stream()
                .mapToLong(Timer::count)
                .sum();
    }

    private Outcome record() {
        seen.add(MDC.get("fanout.child") + " " + MDC.get("fanout.entity"));
        return Outcome.applied();
    }

    private static Append order(String id) {
        return Append.to("order", id).event("order.placed", 1);
    }

    private static Appended append(Fanout<Connection> fanout, Append append) throws Exception {
        return fanout.inTransaction(tx -> fanout.append(tx, append));
    }

    private final class Bulk implements TransactionalProjection<Connection> {

        @Override
        public Outcome apply(Event event, Connection tx) {
            throw new AssertionError("the batch method was bypassed");
        }

        @Override
        public List<Outcome> apply(List<Event> batch, Connection tx) {
            return Collections.nCopies(batch.size(), record());
        }
    }

    private final class Rebuildable implements Projection, Generations<Projection> {

        @Override
        public Outcome apply(Event event) {
            return record();
        }

        @Override
        public void reset() {}

        @Override
        public Projection open(int generation) {
            return new Rebuildable();
        }
    }

    /** Throws when it opens a scope, or from every method of the scope. */
    private record Failing(boolean atOpen) implements FanoutInterceptor, FanoutInterceptor.Scope {

        @Override
        public Scope beforeAppend(List<Append> batch) {
            return open();
        }

        @Override
        public Scope beforeDelivery(Delivery delivery) {
            return open();
        }

        private Scope open() {
            if (atOpen) {
                throw new NoClassDefFoundError("injected");
            }
            return this;
        }

        @Override
        public Map<String, String> headers(Append append) {
            throw new IllegalStateException("injected");
        }

        @Override
        public void appended(List<Appended> results) {
            throw new IllegalStateException("injected");
        }

        @Override
        public void delivered(List<Outcome> outcomes) {
            throw new IllegalStateException("injected");
        }

        @Override
        public void close() {
            throw new IllegalStateException("injected");
        }
    }
}
