// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Rebuild;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.bridge.DeliveryTrace;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The status, the problems and the trace state what is true of a handler that is resumed, rebuilt or down. */
@Tag("long")
class StatusFactsTest extends VirtualScene {

    private Fanout<MemoryTransaction> fanout;
    private Duration timePerCall = Duration.ZERO;
    private Exception failure;
    private int entities;
    private int applied;
    private int capacity = Integer.MAX_VALUE;

    /** Virtual time does not return to the test while the handler works off a backlog. */
    private Runnable afterCall = () -> {};

    private final Projection handler = new Projection() {
        @Override
        public Outcome apply(Event event) throws Exception {
            if (!timePerCall.isZero()) {
                time.await(new CompletableFuture<>(), timePerCall.toNanos());
            }
            if (failure != null) {
                throw failure;
            }
            if (applied == capacity) {
                return Outcome.retry(SECOND);
            }
            applied++;
            afterCall.run();
            return Outcome.applied();
        }

        @Override
        public void reset() {
            applied = 0;
        }
    };

    @AfterEach
    void close() {
        fanout.close();
    }

    @Test
    void a_resumed_handler_catches_up_and_is_stuck_only_if_it_does_not() {
        timePerCall = Duration.ofMillis(100);
        start(child -> child);
        fanout.children().pause("mail");
        for (int second = 0; second < 150; second++) {
            appendNew(5);
            time.pass(SECOND);
        }

        List<List<String>> kinds = new ArrayList<>();
        afterCall = () -> {
            kinds.add(kinds());
            // After 30 seconds, events arrive twice as fast as the handler applies them.
            appendNew(applied > 300 && applied < 1_800 ? 2 : 0);
            timePerCall = applied < 1_800 ? timePerCall : Duration.ZERO;
        };
        fanout.children().resume("mail");
        assertThat(kinds()).containsExactly("late");
        time.pass(MINUTE.multipliedBy(4));

        assertThat(kinds.subList(0, 300)).containsOnly(List.of("late"));
        assertThat(kinds.get(1_790)).contains("stuck");
    }

    @Test
    void a_filtered_event_does_not_hide_a_failure() {
        capacity = 0;
        start(child -> child.filter(Filter.type("changed")));
        appendNew(1);
        time.pass(Duration.ofMillis(300));
        assertThat(obstacle("a0")).contains("the handler is failing");

        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, Append.to("asset", "other").event("viewed", null));
            tx.commit();
        }

        for (int look = 0; look < 50; look++) {
            time.pass(Duration.ofMillis(100));
            assertThat(obstacle("a0")).contains("the handler is failing");
        }
    }

    @Test
    void a_slow_rebuild_shows_progress_in_its_first_batch_and_a_cancel_says_how_far_it_came() {
        startSlowRebuild();
        assertThat(rebuild().examined()).isEqualTo(60);

        fanout.rebuilds().cancel("mail");
        time.pass(MINUTE);

        assertThat(problem("needs_rebuild").cause())
                .contains("cancelled after 60 of 1,200 events", "incomplete")
                .doesNotContain("parked");
        assertThat(problem("needs_rebuild").remedy())
                .startsWith("Its data is incomplete, but the cancel lost no stored event. Run `fanout rebuild mail`.");
    }

    @ParameterizedTest
    @ValueSource(strings = {"stuck", "relay_stuck", "needs_rebuild", "dead_queue_items", "queue_filter_failing"})
    void an_applications_own_problem_gets_no_sentence_on_loss(String kind) {
        start(child -> child);
        fanout.report(new Problem(kind, "import", Status.Severity.WARNING, "the file is gone", "Upload it."), HOUR);

        assertThat(problem(kind).remedy()).isEqualTo("Upload it.");
    }

    @Test
    void a_restart_within_a_batch_counts_no_event_twice() {
        startSlowRebuild();
        fanout.close();
        capacity = Integer.MAX_VALUE;
        start(child -> child);
        time.pass(MINUTE);

        assertThat(rebuild().state()).isEqualTo(Rebuild.State.DONE);
        assertThat(rebuild().examined()).isEqualTo(1_200);
        assertThat(rebuild().applied()).isEqualTo(1_200);
        assertThat(applied).isEqualTo(1_200);
    }

    @Test
    void an_unhealthy_status_without_reported_problems_says_where_to_look() {
        fanout = Fanout.builder(connect()).settings(Settings.defaults().attempts(1)).stream(
                        "assets", stream -> stream.entities("asset"))
                .child("hooks", child -> child.of("assets").queue())
                .build();
        fanout.start();
        Queue queue = fanout.queue("hooks");
        queue.register(InstanceSpec.of("erp"));
        appendNew(1);
        time.pass(SECOND.multipliedBy(5));
        assertThat(queue.fail(queue.claim(1, MINUTE), "refused").done()).hasSize(1);

        Status status = fanout.status();

        assertThat(status.isHealthy()).isFalse();
        assertThat(status.problems()).isEmpty();
        assertThat(status.toString()).contains("healthy=false", "inspect().problems(status)", "child=hooks");
        assertThat(kinds()).contains("dead_queue_items");
    }

    @Test
    void an_event_waits_because_of_a_failure_only_while_the_handler_fails() {
        start(child -> child);
        failure = new ConnectException("refused");
        appendNew(50);
        time.pass(SECOND.multipliedBy(10));
        assertThat(obstacle("a25")).contains("the handler is failing", "refused");

        failure = null;
        timePerCall = SECOND;
        time.pass(SECOND.multipliedBy(30));
        appendNew(5);
        assertThat(obstacle("a54")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_outage_with_a_limit_of_attempts_lasts_until_a_call_succeeds(boolean fallsBack) {
        UnaryOperator<ChildSpec<MemoryTransaction>> limit =
                child -> fallsBack ? child.maxAttempts(3).fallback((_, _) -> {}) : child.maxAttempts(3);
        start(limit);
        failure = new ConnectException("refused");
        appendNew(2);
        time.pass(SECOND.multipliedBy(3));

        for (int second = 0; second < 240; second++) {
            appendNew(second < 60 && second % 7 == 0 ? 1 : 0);
            time.pass(SECOND);
            assertThat(kinds()).as("second %d", second).containsOnlyOnce("store_down");
        }
        fanout.close();
        start(limit);
        assertThat(problem("store_down").cause()).contains("refused");
        assertThat(problem("store_down").remedy())
                .startsWith(fallsBack ? "Failed events reach the fallback. " : "Nothing is lost. ");
        assertThat(fanout.status().problems()).isEmpty();

        failure = null;
        appendNew(1);
        time.pass(SECOND);
        assertThat(kinds()).doesNotContain("store_down");
    }

    @Test
    void an_outage_that_an_operator_has_resolved_returns_with_the_next_failure() {
        start(child -> child.maxAttempts(1).fallback((_, _) -> {}));
        failure = new ConnectException("refused");
        appendNew(3);
        time.pass(MINUTE);
        assertThat(kinds()).containsExactly("store_down");

        fanout.resolve("store_down", "mail");
        assertThat(kinds()).isEmpty();

        appendNew(3);
        time.pass(MINUTE);
        assertThat(kinds()).containsExactly("store_down");
    }

    @Test
    void a_success_in_another_partition_ends_an_outage() {
        fanout = Fanout.builder(connect()).stream(
                        "assets", stream -> stream.entities("asset").partitions(2))
                .child(
                        "mail",
                        child -> child.of("assets")
                                .projection(handler)
                                .maxAttempts(1)
                                .fallback((_, _) -> {}))
                .build();
        fanout.start();
        time.pass(SECOND.multipliedBy(5));
        List<String> first = new ArrayList<>();
        List<String> second = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            append(fanout, "a" + i);
            time.pass(SECOND);
            (fanout.status().children().getFirst().head() > first.size() ? first : second).add("a" + i);
        }
        time.pass(MINUTE);

        failure = new ConnectException("refused");
        for (String id : first) {
            append(fanout, id);
            time.pass(MINUTE);
        }
        assertThat(kinds()).containsExactly("store_down");

        failure = null;
        append(fanout, second.getFirst());
        time.pass(SECOND.multipliedBy(5));
        assertThat(kinds()).isEmpty();
    }

    @Test
    void an_unspecific_exception_is_an_outage_from_nine_entities_and_not_once_the_limit_is_removed() {
        start(child -> child.maxAttempts(3));
        failure = new IllegalStateException("refused");
        appendNew(8);
        time.pass(MINUTE);
        assertThat(kinds()).containsExactly("parked_events");

        appendNew(1);
        time.pass(MINUTE);
        assertThat(kinds()).contains("store_down");

        fanout.close();
        failure = null;
        start(child -> child);
        assertThat(kinds()).doesNotContain("store_down");
    }

    @Test
    void the_last_failure_is_that_of_the_latest_retry() {
        start(child -> child.maxAttempts(5));
        failure = new IllegalStateException("first");
        appendNew(1);
        time.pass(SECOND);
        Status.Failure first = fanout.status().children().getFirst().failure().orElseThrow();

        failure = new IllegalStateException("second");
        time.pass(MINUTE);

        assertThat(fanout.status().children().getFirst().failure()).hasValueSatisfying(last -> {
            assertThat(last.cause()).contains("second");
            assertThat(last.at()).isAfter(first.at());
            assertThat(last.current()).isFalse();
        });
    }

    private void start(UnaryOperator<ChildSpec<MemoryTransaction>> options) {
        fanout = Fanout.builder(connect()).settings(Settings.defaults().slabRecords(500)).stream(
                        "assets", stream -> stream.entities("asset"))
                .child("mail", child -> options.apply(child.of("assets").projection(handler)))
                .build();
        fanout.start();
        time.pass(SECOND.multipliedBy(5));
    }

    private void startSlowRebuild() {
        start(child -> child);
        appendNew(1_200);
        time.pass(SECOND.multipliedBy(10));
        capacity = 60;
        fanout.rebuilds().start("mail");
        time.pass(SECOND.multipliedBy(10));
        assertThat(applied).isEqualTo(60);
    }

    private void appendNew(int count) {
        append(fanout, IntStream.range(0, count).mapToObj(_ -> "a" + entities++).toArray(String[]::new));
    }

    private Rebuild rebuild() {
        return fanout.rebuilds().latest("mail").orElseThrow();
    }

    private String obstacle(String id) {
        return DeliveryTrace.read(fanout.inspect(), EntityRef.of("asset", id))
                .getFirst()
                .obstacle();
    }

    private Problem problem(String kind) {
        return fanout.inspect().problems(fanout.status()).stream()
                .filter(problem -> problem.kind().equals(kind))
                .findFirst()
                .orElseThrow();
    }

    private List<String> kinds() {
        return fanout.inspect().problems(fanout.status()).stream()
                .map(Problem::kind)
                .toList();
    }
}
