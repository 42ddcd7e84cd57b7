// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Subscriber;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTracingAutoConfiguration;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.otel.bridge.OtelCurrentTraceContext;
import io.micrometer.tracing.otel.bridge.OtelPropagator;
import io.micrometer.tracing.otel.bridge.OtelTracer;
import io.micrometer.tracing.propagation.Propagator;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import java.sql.Connection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration;
import org.springframework.boot.micrometer.tracing.autoconfigure.MicrometerTracingAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** Appends an event in each of 40 requests, and prints how many calls ran in their own trace, a foreign one or none. */
public final class JavaAgentApplication {

    enum Tracing {
        AGENT_ALONE,
        MICROMETER_WITH_AGENTS_TRACER,
        MICROMETER_WITH_OWN_SDK
    }

    private static final int REQUESTS = 40;
    private static final int RECEIVERS = 5;

    private final Map<String, String> traceByOrder = new ConcurrentHashMap<>();
    private final Map<String, Map<String, Integer>> counts = new ConcurrentSkipListMap<>();
    private final Semaphore calls = new Semaphore(0);
    private final AtomicBoolean failNext = new AtomicBoolean(true);

    private JavaAgentApplication() {}

    public static void main(String[] arguments) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(arguments[0]);
        pool.setUsername(arguments[1]);
        pool.setPassword(arguments[2]);
        JavaAgentApplication application = new JavaAgentApplication();
        runner(Tracing.valueOf(arguments[3]))
                .withBean(DataSource.class, () -> pool)
                .withBean(FanoutCustomizer.class, () -> application::declare)
                .run(application::serve);
    }

    private static ApplicationContextRunner runner(Tracing tracing) {
        ApplicationContextRunner runner = new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(FanoutAutoConfiguration.class, FanoutTracingAutoConfiguration.class));
        if (tracing == Tracing.AGENT_ALONE) {
            return runner;
        }
        var otel = tracing == Tracing.MICROMETER_WITH_OWN_SDK
                ? SdkTracerProvider.builder().build().get("test")
                : GlobalOpenTelemetry.getTracer("test");
        var w3c = ContextPropagators.create(W3CTraceContextPropagator.getInstance());
        return runner.withConfiguration(AutoConfigurations.of(
                        ObservationAutoConfiguration.class, MicrometerTracingAutoConfiguration.class))
                .withBean(Tracer.class, () -> new OtelTracer(otel, new OtelCurrentTraceContext(), event -> {}))
                .withBean(Propagator.class, () -> new OtelPropagator(w3c, otel));
    }

    private void declare(FanoutBuilder<Connection> builder) {
        builder.stream("orders", s -> s.entities("order").partitions(2))
                .child("plain", c -> c.of("orders").projection(event -> count("plain", event)))
                .child("transactional", c -> c.of("orders").transactional((event, tx) -> count("transactional", event)))
                .child("retried", c -> c.of("orders").projection(this::failOnce))
                .child("exports", c -> c.of("orders").queue());
    }

    /** The second attempt starts from the timer thread. */
    private Outcome failOnce(Event event) {
        Outcome applied = count("retried", event);
        return failNext.getAndSet(false) ? Outcome.failed(new IllegalStateException("on purpose")) : applied;
    }

    private void serve(ApplicationContext context) throws Exception {
        @SuppressWarnings("unchecked") // the starter's only engine
        Fanout<Connection> fanout = context.getBean(Fanout.class);
        ObservationRegistry registry =
                context.getBeanProvider(ObservationRegistry.class).getIfAvailable(() -> ObservationRegistry.NOOP);
        // A request that starts a consumer or a subscription must not pass its trace to them either.
        request(registry, () -> {
            fanout.queue("exports").register(InstanceSpec.of("all"));
            fanout.queue("exports").consume(ConsumerSpec.of(item -> count("consumer", item.event())));
            fanout.subscribe("orders", Filter.type("order.*"), new CountingSubscriber());
        });
        for (int i = 0; i < REQUESTS; i++) {
            String order = "order-" + i;
            request(registry, () -> {
                traceByOrder.put(order, Span.current().getSpanContext().getTraceId());
                fanout.inTransaction(
                        tx -> fanout.append(tx, Append.to("order", order).event("order.placed", 1)));
            });
        }
        assertThat(traceByOrder.values()).as("the requests' traces").doesNotHaveDuplicates();
        assertThat(calls.tryAcquire(RECEIVERS * REQUESTS + 1, 2, MINUTES))
                .as("all calls arrive: %s", counts)
                .isTrue();
        counts.forEach((receiver, traces) -> System.out.println("calls of " + receiver + ": " + traces));
        System.out.println("all calls reported");
    }

    /** As in a web application, the agent's server span surrounds Boot's observation. */
    @SuppressWarnings("try") // the scope is only closed
    private static void request(ObservationRegistry registry, Observation.CheckedRunnable<Exception> work)
            throws Exception {
        Span span = GlobalOpenTelemetry.getTracer("test")
                .spanBuilder("request")
                .setSpanKind(SpanKind.SERVER)
                .startSpan();
        try (Scope ignored = span.makeCurrent()) {
            Observation.createNotStarted("request", registry).observeChecked(work);
        } finally {
            span.end();
        }
    }

    private Outcome count(String receiver, Event event) {
        SpanContext current = Span.current().getSpanContext();
        boolean isOwn =
                current.getTraceId().equals(traceByOrder.get(event.entity().id()));
        String trace = !current.isValid() ? "none" : isOwn ? "own" : "foreign";
        counts.computeIfAbsent(receiver, name -> new ConcurrentSkipListMap<>()).merge(trace, 1, Integer::sum);
        calls.release();
        return Outcome.applied();
    }

    private final class CountingSubscriber implements Subscriber {

        @Override
        public void onEvent(Event event, String token) {
            count("subscriber", event);
        }

        @Override
        public void onGap(Gap gap, String token) {
            System.out.println("the subscriber missed events: " + gap);
        }
    }
}
