// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import static io.opentelemetry.api.common.AttributeKey.stringKey;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutInterceptor;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.micrometer.ProcessContext;
import dev.fanout.micrometer.ProcessConvention;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTracingAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.otel.bridge.OtelCurrentTraceContext;
import io.micrometer.tracing.otel.bridge.OtelPropagator;
import io.micrometer.tracing.otel.bridge.OtelTracer;
import io.micrometer.tracing.propagation.Propagator;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.sql.Connection;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration;
import org.springframework.boot.micrometer.tracing.autoconfigure.MicrometerTracingAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;

/** Traces through Boot's own observation handlers and the OpenTelemetry SDK. */
@FanoutTest
@Tag("long")
class TracingTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
    private static final String TRACEPARENT = "00-" + TRACE + "-b7ad6b7169203331-01";

    private final List<SpanData> spans = new CopyOnWriteArrayList<>();
    private final List<String> seen = new CopyOnWriteArrayList<>();
    private ApplicationContextRunner plain = new ApplicationContextRunner();

    @BeforeEach
    void configure(TestDatabase database) {
        database.reset();
        plain = plain.withBean(DataSource.class, database::dataSource, bean -> bean.setDestroyMethodName(""))
                .withConfiguration(
                        AutoConfigurations.of(FanoutAutoConfiguration.class, FanoutTracingAutoConfiguration.class))
                .withBean(
                        "stream",
                        FanoutCustomizer.class,
                        () -> builder -> builder.stream(
                                "orders", s -> s.entities("order", "invoice").partitions(1)));
    }

    @Test
    void aTraceContinuesAcrossARestartAndThroughAnAppendInAProjection() {
        var runner = traced(plain).withUserConfiguration(Invoicing.class);
        runner.withPropertyValues("fanout.append-only=true")
                .run(context -> Observation.createNotStarted("request", context.getBean(ObservationRegistry.class))
                        .observeChecked(() -> append(context, order("1"))));
        SpanData request = awaitSpans(1, "request").get(0);
        assertThat(spans).extracting(SpanData::getName).containsExactly("send orders", "request");

        runner.run(context -> {
            List<SpanData> processed = awaitSpans(2, "process orders");
            List<SpanData> sent = awaitSpans(2, "send orders");

            assertThat(spans).extracting(SpanData::getTraceId).containsOnly(request.getTraceId());
            assertThat(sent.get(0).getParentSpanId()).isEqualTo(request.getSpanId());
            assertThat(processed.get(0).getParentSpanId()).isEqualTo(sent.get(0).getSpanId());
            assertThat(sent.get(1).getParentSpanId()).isEqualTo(processed.get(0).getSpanId());
            assertThat(processed.get(1).getParentSpanId()).isEqualTo(sent.get(1).getSpanId());
            assertThat(sent).extracting(SpanData::getKind).containsOnly(SpanKind.PRODUCER);
            assertThat(processed).extracting(SpanData::getKind).containsOnly(SpanKind.CONSUMER);
            assertThat(attribute(processed.get(0), "messaging.system")).isEqualTo("fanout");
            assertThat(attribute(processed.get(0), "messaging.consumer.group.name"))
                    .isEqualTo("invoicing");
            assertThat(attribute(processed.get(0), "messaging.message.id"))
                    .isEqualTo(attribute(sent.get(0), "messaging.message.id"))
                    .hasSize(36);
        });
    }

    @Test
    void aCallersTraceparentStaysAndAFailedAttemptMarksItsSpan() {
        AtomicBoolean first = new AtomicBoolean(true);
        traced(withChild(event -> {
                    seen.add(event.headers() + " "
                            + Span.current().getSpanContext().getTraceId());
                    return first.getAndSet(false) ? Outcome.failed(new IllegalStateException()) : Outcome.applied();
                }))
                .withBean(ProcessConvention.class, () -> new ProcessConvention() {
                    @Override
                    public String getContextualName(ProcessContext context) {
                        return "renamed";
                    }
                })
                .run(context -> {
                    append(context, order("1").header("Traceparent", TRACEPARENT));

                    List<SpanData> attempts = awaitSpans(2, "renamed");
                    assertThat(seen).containsOnly("{Traceparent=" + TRACEPARENT + "} " + TRACE);
                    assertThat(awaitSpans(1, "send orders").get(0).getKind()).isEqualTo(SpanKind.CLIENT);
                    assertThat(attempts.get(0).getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
                    assertThat(attribute(attempts.get(0), "error.type")).isEqualTo("java.lang.IllegalStateException");
                    assertThat(attempts.get(1).getStatus().getStatusCode()).isNotEqualTo(StatusCode.ERROR);
                });
    }

    @Test
    void aSpanRecordsAnSqlErrorWithoutItsValues(TestDatabase database) {
        AtomicBoolean first = new AtomicBoolean(true);
        traced(withChild(event -> {
                    if (first.getAndSet(false)) {
                        new JdbcTemplate(database.dataSource()).queryForList("select ?::int", "Elm Street");
                    }
                    return Outcome.applied();
                }))
                .run(context -> {
                    append(context, order("1"));

                    SpanData failed = awaitSpans(2, "process orders").get(0);
                    assertThat(failed.getStatus() + " " + failed.getEvents() + failed.getAttributes())
                            .contains("SQLSTATE 22P02")
                            .doesNotContain("Elm Street");
                    assertThat(attribute(failed, "error.type")).endsWith("DataIntegrityViolationException");
                });
    }

    @Test
    void anExceptionIsLoggedWithinItsTrace() {
        // Boot fills the MDC from the current span through a listener that needs a JVM-wide context storage.
        AppenderBase<ILoggingEvent> log = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent line) {
                if (line.getFormattedMessage().contains("Exception: ")) {
                    seen.add(line.getMDCPropertyMap().get("traceId") + " "
                            + line.getFormattedMessage().replaceFirst(".*Exception: ", ""));
                }
            }
        };
        Logger logger = (Logger) LoggerFactory.getLogger("dev.fanout");
        log.start();
        logger.addAppender(log);
        try {
            traced(withChild(event -> {
                        throw new IllegalArgumentException("no total");
                    }))
                    .withBean(
                            "traceIds",
                            FanoutCustomizer.class,
                            () -> builder -> builder.interceptor(new FanoutInterceptor() {
                                @Override
                                public Scope beforeDelivery(Delivery delivery) {
                                    return MDC.putCloseable(
                                            "traceId",
                                            Span.current().getSpanContext().getTraceId())::close;
                                }
                            }))
                    .run(context -> {
                        append(context, order("1").header("traceparent", TRACEPARENT));

                        await().atMost(TIMEOUT).until(() -> seen.contains(TRACE + " no total"));
                    });
        } finally {
            logger.detachAppender(log);
        }
    }

    @Test
    void aBatchLinksToItsAppends() {
        var runner = traced(withChild(new Projection() {
            @Override
            public Outcome apply(Event event) {
                return Outcome.applied();
            }

            @Override
            public List<Outcome> apply(List<Event> batch) {
                return Collections.nCopies(batch.size(), Outcome.applied());
            }
        }));
        runner.run(context -> {
            // One transaction, so that both events reach the log together.
            Fanout<Connection> fanout = fanout(context);
            fanout.inTransaction(tx -> {
                fanout.append(tx, order("1").event("order.paid", 1).event("order.sent", 1));
                return fanout.append(tx, order("2"));
            });

            SpanData batch = awaitSpans(1, "process orders").get(0);
            assertThat(attribute(batch, "messaging.batch.message_count")).isEqualTo("4");
            assertThat(batch.getParentSpanContext().isValid()).isFalse();
            assertThat(batch.getLinks().stream()
                            .map(link -> link.getSpanContext().getSpanId()))
                    .containsExactlyInAnyOrderElementsOf(awaitSpans(2, "send orders").stream()
                            .map(SpanData::getSpanId)
                            .toList());
        });
    }

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    static class Totals {
        @FanoutHandler("totals")
        void add(List<Placed> orders) {}
    }

    @Test
    void aListHandlerLinksToItsAppends() {
        traced(plain)
                .withConfiguration(AutoConfigurations.of(FanoutHandlersAutoConfiguration.class))
                .withUserConfiguration(Totals.class)
                .run(context -> {
                    Fanout<Connection> fanout = fanout(context);
                    fanout.inTransaction(tx -> {
                        fanout.append(tx, Append.to("order", "1").event("order.placed", new Placed("1")));
                        return fanout.append(tx, Append.to("order", "2").event("order.placed", new Placed("2")));
                    });

                    SpanData list = awaitSpans(1, "process orders").get(0);
                    assertThat(attribute(list, "messaging.batch.message_count")).isEqualTo("2");
                    assertThat(list.getLinks().stream()
                                    .map(link -> link.getSpanContext().getSpanId()))
                            .containsExactlyInAnyOrderElementsOf(awaitSpans(2, "send orders").stream()
                                    .map(SpanData::getSpanId)
                                    .toList());
                });
    }

    @Test
    void theMdcIsSetWithoutARegistryOrATracingLibrary() {
        withChild(event -> {
                    seen.add(MDC.get("fanout.child") + " " + MDC.get("fanout.entity") + " " + event.headers());
                    return Outcome.applied();
                })
                .withClassLoader(new FilteredClassLoader("io.micrometer.tracing"))
                .run(context -> {
                    append(context, order("a\nb"));

                    await().atMost(TIMEOUT).until(() -> !seen.isEmpty());
                    assertThat(seen).containsExactly("view default/order/a\\nb {}");
                });
    }

    /** The handler depends on the engine, as a meter binder may, and the engine observes through it. */
    static class Invoicing {

        @Bean
        FanoutCustomizer invoicing(ApplicationContext context) {
            return builder -> builder.child(
                    "invoicing",
                    c -> c.of("orders").transactional((event, tx) -> {
                        if (event.entity().type().equals("order")) {
                            fanout(context).append(tx, Append.to("invoice", "1").event("invoice.issued", 1));
                        }
                        return Outcome.applied();
                    }));
        }

        @Bean
        ObservationHandler<Observation.Context> dependentHandler(Fanout<Connection> fanout) {
            return context -> false;
        }
    }

    private ApplicationContextRunner withChild(Projection projection) {
        return plain.withBean(
                "child",
                FanoutCustomizer.class,
                () -> builder -> builder.child("view", c -> c.of("orders").projection(projection)));
    }

    private ApplicationContextRunner traced(ApplicationContextRunner runner) {
        var otel = SdkTracerProvider.builder()
                .addSpanProcessor(SimpleSpanProcessor.create(new Exporter(spans)))
                .build()
                .get("test");
        var w3c = ContextPropagators.create(W3CTraceContextPropagator.getInstance());
        return runner.withConfiguration(AutoConfigurations.of(
                        ObservationAutoConfiguration.class, MicrometerTracingAutoConfiguration.class))
                .withBean(Tracer.class, () -> new OtelTracer(otel, new OtelCurrentTraceContext(), event -> {}))
                .withBean(Propagator.class, () -> new OtelPropagator(w3c, otel));
    }

    private List<SpanData> awaitSpans(int count, String name) {
        return await().atMost(TIMEOUT)
                .until(
                        () -> spans.stream()
                                .filter(span -> span.getName().equals(name))
                                .toList(),
                        found -> found.size() == count);
    }

    private static String attribute(SpanData span, String key) {
        return String.valueOf(span.getAttributes().get(stringKey(key)));
    }

    private static Append order(String id) {
        return Append.to("order", id).event("order.placed", 1);
    }

    private static void append(ApplicationContext context, Append append) throws Exception {
        Fanout<Connection> fanout = fanout(context);
        fanout.inTransaction(tx -> fanout.append(tx, append));
    }

    @SuppressWarnings("unchecked") // the starter's only engine
    private static Fanout<Connection> fanout(ApplicationContext context) {
        return context.getBean(Fanout.class);
    }

    private record Exporter(List<SpanData> spans) implements SpanExporter {

        @Override
        public CompletableResultCode export(Collection<SpanData> ended) {
            spans.addAll(ended);
            return CompletableResultCode.ofSuccess();
        }

        @Override
        public CompletableResultCode flush() {
            return CompletableResultCode.ofSuccess();
        }

        @Override
        public CompletableResultCode shutdown() {
            return CompletableResultCode.ofSuccess();
        }
    }
}
