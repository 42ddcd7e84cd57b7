// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AsyncSinkTest {

    private static final Outcome APPLIED = Outcome.applied();
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final Duration SHORT = Duration.ofMillis(50);

    private final BlockingQueue<String> sent = new LinkedBlockingQueue<>();
    private final Map<String, CompletableFuture<Object>> stages = new ConcurrentHashMap<>();

    @Test
    void entities_are_sent_concurrently_and_each_waits_for_its_previous_event() throws Exception {
        var result = start(sink(LONG, 256, this::stage), "a1", "a2", "b1", "b2", "c1");

        assertThat(take(3)).containsExactly("a1", "b1", "c1");
        stage("b1").complete(null);
        assertThat(take(1)).containsExactly("b2");
        stage("a1").complete("receipt");
        assertThat(take(1)).containsExactly("a2");
        Stream.of("a2", "b2", "c1").forEach(name -> stage(name).complete(null));

        assertThat(result.get(60, SECONDS)).hasSize(5).containsOnly(APPLIED);
    }

    @Test
    void a_failure_belongs_to_its_event_and_earlier_events_are_still_sent() throws Exception {
        IOException refused = new IOException("refused");
        var result = start(sink(LONG, 256, this::stage), "a1", "a2", "b1", "b2", "a3");

        assertThat(take(2)).containsExactly("a1", "b1");
        stage("b1").completeExceptionally(refused);
        stage("a1").complete(null);
        stage("a2").complete(null);

        assertThat(result.get(60, SECONDS)).containsExactly(APPLIED, APPLIED, Outcome.failed(refused));
        assertThat(sent).containsExactly("a2");
    }

    @Test
    void an_outage_of_a_dependent_stage_is_not_wrapped() {
        OutageException outage = new OutageException("down", null);

        assertThat(AsyncSink.of(event -> failedFuture(outage).thenApply(ack -> ack))
                        .apply(event("a1")))
                .isEqualTo(Outcome.failed(outage));
    }

    @Test
    void the_sender_gets_no_local_header_in_any_letter_case() {
        Map<String, String> others = Map.of("traceparent", "00-a-b-01", "mdc", "1", "localized", "2", "x-local-a", "3");
        Map<String, String> all = new HashMap<>(others);
        Stream.of("mdc-user", "MDC-User", "local-auth-user", "LoCaL-").forEach(name -> all.put(name, "alice"));
        Event a = event("a1");
        Function<Map<String, String>, Event> with = headers ->
                new Event(a.id(), a.entity(), 1, a.type(), a.payload(), headers, a.occurredAt(), true, 2, 3, true);
        List<Event> received = new ArrayList<>();

        assertThat(AsyncSink.of(event -> completedFuture(received.add(event))).apply(with.apply(all)))
                .isEqualTo(APPLIED);
        assertThat(received).containsExactly(with.apply(others));
    }

    @Test
    void a_stage_can_complete_with_an_outcome() {
        AsyncSink sink = sink(
                LONG, 256, name -> completedFuture(name.equals("a1") ? Outcome.skip("internal") : Outcome.park("big")));

        assertThat(sink.apply(events("a1", "a2", "a3"))).containsExactly(Outcome.skip("internal"), Outcome.park("big"));
        assertThat(sent).containsExactly("a1", "a2");
    }

    @Test
    void a_sender_that_throws_or_returns_null_fails_only_that_event() {
        Error error = new AssertionError("broken");
        AsyncSink sink = sink(LONG, 256, name -> switch (name) {
            case "b1" -> throw error;
            case "c1" -> null;
            default -> completedFuture(null);
        });

        assertThat(sink.apply(events("a1", "b1", "d1"))).containsExactly(APPLIED, Outcome.failed(error));
        assertThat(cause(sink.apply(event("c1")))).hasMessageContaining("returned null");
    }

    @Test
    void a_timeout_fails_the_unanswered_event_and_cancels_its_send() {
        stage("a1").complete(null);

        List<Outcome> outcomes = sink(SHORT, 256, this::stage).apply(events("a1", "b1", "b2"));

        assertThat(outcomes).hasSize(2).startsWith(APPLIED);
        assertThat(cause(outcomes.get(1))).isInstanceOf(TimeoutException.class);
        assertThat(FailureKind.of(cause(outcomes.get(1)))).isEqualTo(FailureKind.LIKELY_OUTAGE);
        assertThat(stage("b1")).isCancelled();
        assertThat(sent).containsExactly("a1", "b1");
    }

    @Test
    void a_call_waits_for_the_sends_behind_a_failure() {
        AsyncSink sink = sink(SHORT, 256, name -> {
            if (name.equals("c1")) {
                stage("a1").complete(Outcome.park("big"));
                return stage(name).minimalCompletionStage();
            }
            return stage(name);
        });

        assertThat(sink.apply(events("a1", "b1", "c1"))).containsExactly(Outcome.park("big"));
        assertThat(stage("b1")).as("cancelled by the timeout").isCancelled();
    }

    @Test
    void a_slow_broker_ends_the_batch_early_without_a_failure() {
        AsyncSink sink = sink(
                Duration.ofSeconds(4),
                256,
                name -> new CompletableFuture<>().completeOnTimeout("receipt", 200, MILLISECONDS));
        String[] names =
                Stream.iterate(1, n -> n + 1).limit(50).map(n -> "a" + n).toArray(String[]::new);

        List<Outcome> outcomes = sink.apply(events(names));

        assertThat(outcomes).hasSize(sent.size() + 1).endsWith(Outcome.retry(Duration.ZERO));
    }

    @Test
    void the_window_counts_from_the_first_unacknowledged_event() {
        Stream.of("b1", "c1", "d1").forEach(name -> stage(name).complete(null));

        assertThat(sink(SHORT, 3, this::stage).apply(events("a1", "b1", "c1", "d1")))
                .hasSize(1);
        assertThat(sent).containsExactly("a1", "b1", "c1");
    }

    @Test
    void nothing_is_sent_behind_an_event_that_failed_before_until_it_succeeds() {
        AsyncSink sink = sink(SHORT, 256, this::stage);
        List<Event> batch = events("a1", "b1");
        stage("b1").complete(null);
        for (int attempt = 0; attempt < 3; attempt++) {
            stages.remove("a1");
            assertThat(sink.apply(batch)).hasSize(1);
        }
        stages.put("a1", completedFuture(null));

        assertThat(sink.apply(batch)).containsExactly(APPLIED, APPLIED);
        assertThat(sent).containsExactly("a1", "b1", "a1", "a1", "a1", "b1");
    }

    @Test
    void an_interrupt_keeps_the_acknowledged_prefix() {
        stage("a1").complete(null);
        AsyncSink sink = sink(LONG, 256, name -> {
            if (name.equals("b1")) {
                Thread.currentThread().interrupt();
            }
            return stage(name);
        });

        List<Outcome> outcomes = sink.apply(events("a1", "b1", "c1"));

        assertThat(Thread.interrupted()).isTrue();
        assertThat(outcomes).hasSize(2).startsWith(APPLIED);
        assertThat(cause(outcomes.get(1))).isInstanceOf(InterruptedException.class);
        assertThat(stage("b1")).isCancelled();
    }

    @Test
    void limits_must_be_positive() {
        assertThatThrownBy(() -> sink(Duration.ZERO, 1, this::stage)).hasMessageContaining("timeout");
        assertThatThrownBy(() -> sink(LONG, 0, this::stage)).hasMessageContaining("window");
    }

    private AsyncSink sink(Duration timeout, int window, Function<String, CompletionStage<?>> sender) {
        return new AsyncSink(timeout, window) {
            @Override
            protected CompletionStage<?> send(Event event) {
                String name = event.entity().id() + event.version();
                sent.add(name);
                return sender.apply(name);
            }
        };
    }

    private CompletableFuture<Object> stage(String name) {
        return stages.computeIfAbsent(name, absent -> new CompletableFuture<>());
    }

    private static CompletableFuture<List<Outcome>> start(AsyncSink sink, String... names) {
        return CompletableFuture.supplyAsync(() -> sink.apply(events(names)), task -> new Thread(task).start());
    }

    private List<String> take(int count) throws InterruptedException {
        List<String> names = new ArrayList<>();
        while (names.size() < count) {
            names.add(sent.poll(60, SECONDS));
        }
        return names;
    }

    private static Throwable cause(Outcome outcome) {
        return ((Outcome.Failed) outcome).cause();
    }

    private static List<Event> events(String... names) {
        return Stream.of(names).map(AsyncSinkTest::event).toList();
    }

    /** The name is the entity's letter and the version. */
    private static Event event(String name) {
        return new Event(
                UUID.randomUUID(),
                EntityRef.of("order", name.substring(0, 1)),
                Long.parseLong(name.substring(1)),
                "order.changed",
                Payload.of("{}", Codec.defaultCodec()),
                Map.of(),
                Instant.EPOCH,
                false);
    }
}
