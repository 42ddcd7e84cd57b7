// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.Fanout;
import dev.fanout.LagLimits;
import dev.fanout.Outcome;
import dev.fanout.micrometer.FanoutMetrics;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.internal.monitoring.FanoutEndpoint;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration;
import org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration;
import org.springframework.boot.micrometer.metrics.autoconfigure.export.prometheus.PrometheusMetricsExportAutoConfiguration;
import org.springframework.boot.micrometer.metrics.autoconfigure.export.simple.SimpleMetricsExportAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.ResolvableType;

@FanoutTest
@Tag("long")
class FanoutMonitoringTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private ApplicationContextRunner runner;

    @BeforeEach
    void configure(TestDatabase database) {
        database.reset();
        runner = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutMetricsAutoConfiguration.class,
                        FanoutActuatorAutoConfiguration.class))
                .withBean(DataSource.class, () -> database.pool(4))
                .withBean(
                        "declarations",
                        FanoutCustomizer.class,
                        () -> builder -> builder.stream(
                                        "orders", s -> s.entities("order").partitions(2))
                                .child(
                                        "view",
                                        c -> c.of("orders").projection(event -> {
                                            if (event.type().equals("broken")) {
                                                throw new IllegalStateException("constraint violated\nDetail: "
                                                        + event.payload().as(Map.class));
                                            }
                                            return Outcome.applied();
                                        })));
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void boots_registry_gets_the_meters_without_a_cycle_or_warning_and_again_after_a_restart(CapturedOutput output) {
        runner.withConfiguration(AutoConfigurations.of(
                        MetricsAutoConfiguration.class,
                        CompositeMeterRegistryAutoConfiguration.class,
                        SimpleMetricsExportAutoConfiguration.class,
                        PrometheusMetricsExportAutoConfiguration.class))
                .withUserConfiguration(BinderThatNeedsTheEngine.class)
                .withPropertyValues("management.metrics.tags.application=shop", "fanout.metrics.refresh-interval=100ms")
                .run(context -> {
                    MeterRegistry registry = context.getBean(MeterRegistry.class);
                    deliverAndAwaitMeters(context, registry);

                    ConfigurableApplicationContext source = context.getSourceApplicationContext();
                    source.stop();
                    assertThat(registry.find("fanout.status.up").gauge()).isNull();
                    source.start();
                    deliverAndAwaitMeters(context, registry);
                });
        assertThat(output.getAll()).doesNotContain("WARN");
    }

    @Test
    void aChildContextLeavesTheMetricsAndTheEngineToItsParent() {
        runner.withBean(MeterRegistry.class, SimpleMeterRegistry::new)
                .withPropertyValues("fanout.metrics.refresh-interval=100ms")
                .run(parent -> {
                    new ApplicationContextRunner()
                            .withParent(parent)
                            .withConfiguration(AutoConfigurations.of(
                                    FanoutAutoConfiguration.class,
                                    FanoutMetricsAutoConfiguration.class,
                                    FanoutActuatorAutoConfiguration.class))
                            .run(child -> assertThat(child).hasNotFailed());

                    append(parent, "placed");
                    MeterRegistry registry = parent.getBean(MeterRegistry.class);
                    assertThat(registry.find("fanout.status.up").gauge()).isNotNull();
                    await().atMost(PATIENCE)
                            .until(() -> parent.getBean(Fanout.class).status().isDrained());
                });
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void theWarningOfAFailedDeliveryNamesTheEntity(CapturedOutput output) {
        runner.run(context -> {
            append(context, "broken");

            await().atMost(PATIENCE)
                    .untilAsserted(() ->
                            assertThat(output.getAll()).containsPattern("entity=.*order.* version=1 delivery failed"));
        });
    }

    @Test
    void a_stuck_child_shows_in_the_details_and_the_endpoint_without_its_payload_and_stays_up() {
        withShortLagLimits()
                .withPropertyValues("management.endpoints.web.exposure.include=fanout")
                .run(context -> {
                    append(context, "broken");

                    Map<String, Object> health = await().atMost(PATIENCE)
                            .until(
                                    () -> health(context),
                                    report -> isStuck(report)
                                            && at(report, "details", "children", "view", "lastFailure") != null);
                    assertThat(health).containsEntry("status", "UP");
                    assertThat(at(health, "details", "healthy")).isEqualTo(false);
                    assertThat(at(health, "details", "children", "view", "lag")).isEqualTo(1L);

                    Map<String, Object> endpoint =
                            context.getBean(FanoutEndpoint.class).status();
                    assertThat((List<?>) at(endpoint, "children", "view", "partitions"))
                            .hasSize(2);
                    assertThat((List<?>) at(endpoint, "lanes")).hasSize(1);
                    assertThat(Stream.of(health, endpoint).map(Object::toString))
                            .allSatisfy(text -> assertThat(text)
                                    .contains("constraint violated")
                                    .doesNotContain("confidential"));
                });
    }

    @Test
    void a_failing_audit_shows_in_the_details_and_the_endpoint_without_quoted_data() {
        AuditedStore closed = new AuditedStore() {
            @Override
            public List<Entry> read(List<Key> keys) {
                return List.of();
            }

            @Override
            public Audit.Page<Key> keys(String position, int limit) {
                throw new IllegalStateException("the index is closed\nDetail: confidential");
            }
        };
        FanoutCustomizer audited = builder -> builder.child(
                "search",
                c -> c.of("orders")
                        .latestOnly()
                        .audit(Audit.defaults().store(closed))
                        .projection(event -> Outcome.applied()));
        runner.withBean("audited", FanoutCustomizer.class, () -> audited)
                .withPropertyValues("management.endpoints.web.exposure.include=fanout")
                .run(context -> {
                    Map<String, Object> health = await().atMost(PATIENCE)
                            .until(
                                    () -> health(context),
                                    report -> report.toString().contains("audit_failing"));
                    Map<String, Object> endpoint =
                            context.getBean(FanoutEndpoint.class).status();
                    assertThat(at(endpoint, "audits", "search", "state")).isEqualTo("FAILING");
                    assertThat(at(endpoint, "audits", "search", "missing")).isEqualTo(0L);
                    assertThat((Double) at(endpoint, "audits", "search", "passAgeSeconds"))
                            .isPositive();
                    assertThat(Stream.of(health, endpoint).map(Object::toString))
                            .allSatisfy(text -> assertThat(text)
                                    .contains("the index is closed")
                                    .doesNotContain("confidential"));
                });
    }

    @Test
    void strict_health_is_down_while_a_child_is_stuck() {
        withShortLagLimits().withPropertyValues("fanout.health.strict=true").run(context -> {
            await().atMost(PATIENCE).until(() -> health(context).get("status").equals("UP"));
            append(context, "broken");
            assertThat(await().atMost(PATIENCE).until(() -> health(context), FanoutMonitoringTest::isStuck))
                    .containsEntry("status", "DOWN");
        });
    }

    @Test
    void health_is_down_if_the_status_cannot_be_read() {
        runner.run(context -> {
            context.getBean(Fanout.class).close();
            assertThat(health(context).get("status")).isEqualTo("DOWN");
        });
    }

    @Test
    void the_properties_switch_everything_off_and_the_endpoint_is_not_exposed_by_default() {
        runner.withBean(SimpleMeterRegistry.class)
                .withPropertyValues("fanout.metrics.enabled=false", "management.health.defaults.enabled=false")
                .run(context -> assertThat(context)
                        .hasSingleBean(Fanout.class)
                        .doesNotHaveBean(FanoutMetrics.class)
                        .doesNotHaveBean("fanoutHealthIndicator")
                        .doesNotHaveBean(FanoutEndpoint.class));
    }

    @Test
    void the_engine_starts_without_actuator_and_micrometer() {
        runner.withClassLoader(new FilteredClassLoader(
                        "io.micrometer.core", "org.springframework.boot.actuate", "org.springframework.boot.health"))
                .withPropertyValues("management.endpoints.web.exposure.include=*")
                .run(context -> assertThat(context)
                        .hasSingleBean(Fanout.class)
                        .doesNotHaveBean("fanoutMetrics")
                        .doesNotHaveBean("fanoutHealthIndicator")
                        .doesNotHaveBean("fanoutEndpoint"));
    }

    private ApplicationContextRunner withShortLagLimits() {
        LagLimits limits = LagLimits.defaults().late(Duration.ofMillis(300)).stuck(Duration.ofMillis(300));
        return runner.withBean("limits", FanoutCustomizer.class, () -> builder -> builder.lagLimits(limits));
    }

    static class BinderThatNeedsTheEngine {

        @Bean
        MeterBinder waiting(Fanout<Connection> fanout) {
            return registry -> Gauge.builder(
                            "shop.waiting", () -> fanout.status().waiting())
                    .register(registry);
        }
    }

    private static void deliverAndAwaitMeters(ApplicationContext context, MeterRegistry registry) throws Exception {
        append(context, "placed");
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> {
            assertThat(registry.get("fanout.deliveries")
                            .tags("application", "shop", "outcome", "applied")
                            .counter()
                            .count())
                    .isOne();
            assertThat(registry.get("fanout.lag.messages").gauges())
                    .extracting(Gauge::value)
                    .containsExactly(0.0, 0.0);
        });
    }

    private static void append(ApplicationContext context, String type) throws Exception {
        Fanout<Connection> fanout = context.<Fanout<Connection>>getBeanProvider(
                        ResolvableType.forClassWithGenerics(Fanout.class, Connection.class))
                .getObject();
        fanout.inTransaction(tx ->
                fanout.append(tx, Append.to("order", "1").event(type, Map.of("card", "confidential"))));
    }

    private static Map<String, Object> health(ApplicationContext context) {
        Health health =
                context.getBean("fanoutHealthIndicator", HealthIndicator.class).health();
        return Map.of("status", health.getStatus().toString(), "details", health.getDetails());
    }

    private static boolean isStuck(Map<String, Object> health) {
        return "STUCK".equals(at(health, "details", "children", "view", "state"));
    }

    private static Object at(Object report, String... path) {
        Object value = report;
        for (String key : path) {
            value = value instanceof Map<?, ?> map ? map.get(key) : null;
        }
        return value;
    }
}
