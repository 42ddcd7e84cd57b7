// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.MDC;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.SmartLifecycle;

/** Checks what the manual says of listeners, interceptors, payloads and the order of the start. */
@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class AnswersTest {

    private static final OrderPlaced ORDER = new OrderPlaced("7", "ada", 700);

    private TestDatabase database;

    @BeforeEach
    void emptyDatabase(TestDatabase database) {
        this.database = database;
        database.reset();
    }

    static class Refusing {
        @FanoutHandler(value = "refusing", noRetryOn = IllegalStateException.class)
        void on(OrderPlaced order) {
            throw new IllegalStateException("no such address");
        }
    }

    @Test
    void a_listener_bean_hears_of_a_parked_event(CapturedOutput output) {
        try (var application =
                Applications.of(database, Refusing.class, ParkedEvents.class).run()) {
            publish(application, ORDER);

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(output.getAll())
                            .containsPattern("refusing parked event [0-9a-f-]{36}: .*no such address"));
        }
    }

    static class Logging {
        final CompletableFuture<String> eventType = new CompletableFuture<>();

        @FanoutHandler("logging")
        void on(OrderPlaced order) {
            eventType.complete(MDC.get("eventType"));
        }
    }

    @Test
    void an_interceptor_surrounds_the_handlers_call() {
        try (var application =
                Applications.of(database, Logging.class, EventTypeLogging.class).run()) {
            publish(application, ORDER);

            assertThat(application.getBean(Logging.class).eventType)
                    .succeedsWithin(PATIENCE)
                    .isEqualTo("order.placed");
        }
    }

    @FanoutEvent(type = "order.wrapped")
    record Envelope<T>(T content) {}

    @FanoutEvent(type = "order.detailed")
    @SuppressWarnings("ArrayRecordComponent") // The manual lists byte[] among the possible values.
    record Detailed(
            UUID id,
            BigDecimal total,
            Instant at,
            LocalDate day,
            Thread.State state,
            byte[] bytes,
            List<OrderPlaced> lines,
            Map<String, Long> typed,
            Map<String, Object> untyped) {}

    static class Payloads {
        final CompletableFuture<Envelope<OrderPlaced>> envelope = new CompletableFuture<>();
        final CompletableFuture<Envelope<?>> wildcard = new CompletableFuture<>();
        final CompletableFuture<Detailed> detailed = new CompletableFuture<>();

        @FanoutHandler("envelope")
        void typed(Envelope<OrderPlaced> event) {
            envelope.complete(event);
        }

        @FanoutHandler("wildcard")
        void untyped(Envelope<?> event) {
            wildcard.complete(event);
        }

        @FanoutHandler("detailed")
        void detailed(Detailed event) {
            detailed.complete(event);
        }
    }

    @Test
    void a_payload_keeps_the_types_that_the_handlers_parameter_declares() throws Exception {
        var sent = new Detailed(
                UUID.randomUUID(),
                new BigDecimal("1.50"),
                Instant.ofEpochSecond(1, 2),
                LocalDate.ofEpochDay(3),
                Thread.State.NEW,
                new byte[] {4},
                List.of(ORDER),
                Map.of("cents", 5L),
                Map.of("cents", 5L));
        try (var application = Applications.of(database, Payloads.class).run()) {
            publish(application, new Envelope<>(ORDER), sent);
            Payloads received = application.getBean(Payloads.class);

            assertThat(received.envelope).succeedsWithin(PATIENCE).isEqualTo(new Envelope<>(ORDER));
            assertThat(received.wildcard
                            .get(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                            .content())
                    .isInstanceOf(Map.class);
            Detailed detailed = received.detailed.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            assertThat(detailed)
                    .usingRecursiveComparison()
                    .ignoringFields("untyped")
                    .isEqualTo(sent);
            assertThat(detailed.untyped()).containsEntry("cents", 5);
        }
    }

    /** Holds the start, just before the web server's turn, until the handler has run. */
    static class BeforeTheWebServer implements SmartLifecycle {
        private final Logging handler;
        private boolean running;

        BeforeTheWebServer(Logging handler) {
            this.handler = handler;
        }

        @Override
        public void start() {
            assertThat(handler.eventType).succeedsWithin(PATIENCE);
            running = true;
        }

        @Override
        public void stop() {
            running = false;
        }

        @Override
        public boolean isRunning() {
            return running;
        }

        @Override
        public int getPhase() {
            return DEFAULT_PHASE - 3000;
        }
    }

    @Test
    void a_handler_receives_waiting_events_before_the_web_server_starts() {
        Applications.of(database, Logging.class).run().close();
        try (var publisher = Applications.of(database, Logging.class).run("--fanout.append-only=true")) {
            publish(publisher, ORDER);
        }

        try (var application = Applications.of(database, Logging.class, BeforeTheWebServer.class)
                .run("--spring.main.web-application-type=servlet", "--server.address=127.0.0.1", "--server.port=0")) {
            assertThat(application
                            .getBean("webServerStartStop", SmartLifecycle.class)
                            .getPhase())
                    .isGreaterThan(application.getBean(BeforeTheWebServer.class).getPhase());
            assertThat(application.getBean(Logging.class).eventType).isCompleted();
        }
    }
}
