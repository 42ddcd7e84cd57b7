// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.Endpoints.QUEUE;
import static dev.fanout.testkit.simulation.Endpoints.SECOND;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.Endpoints.Call;
import dev.fanout.testkit.simulation.Endpoints.Endpoint;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An instance of a queue that is slow, down or paused affects only itself. */
@Tag("long")
class FailingEndpointsTest {

    private Endpoints scene = new Endpoints(1, child -> child);

    @AfterEach
    void close() {
        scene.close();
    }

    @Test
    void hanging_endpoints_leave_the_threads_to_the_healthy_ones() {
        List<Endpoint> all = scene.register("t", 1_000, 1, 1);
        List<Endpoint> hanging = all.subList(0, 20);
        hanging.forEach(one -> scene.answers.put(one, scene::hang));
        scene.consume(scene.fanout, 16);
        scene.send(hanging, 30);
        scene.pass(ofSeconds(16));
        assertThat(hanging).allMatch(one -> scene.callsTo(one::equals).size() >= 2);

        for (Endpoint healthy : all.subList(100, 400)) {
            scene.send(List.of(healthy), 1);
            scene.pass(ofMillis(100));
        }

        assertThat(scene.delivered).hasSize(300).allMatch(call -> call.waited().toMillis() < 2_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 20})
    void a_healthy_item_passes_150_endpoints_that_refuse(int quietMinutes) {
        List<Endpoint> all = scene.register("t", 200, 1, 1);
        all.subList(0, 150).forEach(one -> scene.answers.put(one, scene::refuse));
        scene.consume(scene.another(), 8);
        scene.send(all.subList(0, 150), 5);
        scene.pass(ofMinutes(quietMinutes));

        scene.send(List.of(all.get(170)), 1);
        scene.pass(ofSeconds(5));

        assertThat(scene.delivered).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30})
    void two_dead_endpoints_are_a_warning_that_names_them(int events) {
        List<Endpoint> dead = scene.register("t", 2, 1, 1);
        dead.forEach(one -> scene.answers.put(one, scene::refuse));
        scene.consume(scene.fanout, 8);
        scene.send(dead, events);

        scene.pass(ofSeconds(31));
        assertThat(scene.problems())
                .allMatch(problem -> problem.severity() == Status.Severity.WARNING)
                .anySatisfy(problem ->
                        assertThat(problem.cause()).contains("e0 of tenant t0", "e0 of tenant t1", "refused"));
        scene.pass(ofMinutes(5));
        assertThat(scene.fanout.status().isHealthy()).isTrue();
        assertThat(kinds()).contains("queue_instances_failing").doesNotContain("store_down");

        scene.answers.clear();
        scene.pass(ofMinutes(2));
        assertThat(scene.delivered).hasSize(2 * events);
        assertThat(kinds()).isEmpty();
    }

    @Test
    void endpoints_that_failed_while_others_succeeded_stay_a_warning_in_a_quiet_time() {
        List<Endpoint> all = scene.register("t", 30, 1, 1);
        all.subList(0, 20).forEach(one -> scene.answers.put(one, scene::refuse));
        scene.consume(scene.fanout, 8);
        scene.send(all.subList(0, 20), 3);
        scene.pass(SECOND);
        scene.send(all.subList(20, 30), 1);

        scene.pass(ofMinutes(2));

        assertThat(kinds()).contains("queue_instances_failing").doesNotContain("store_down");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 8})
    void a_third_tenant_starts_within_a_round_of_the_threads(int inFlight) {
        scene.callTime = ofMillis(1_200);
        scene.send(scene.register("big", 2, 150, inFlight), 10);
        List<Endpoint> third = scene.register("small", 1, 1, 1);
        scene.consume(scene.fanout, 8);
        scene.pass(ofSeconds(10));
        int before = scene.calls.size();

        scene.send(third, 1);
        scene.pass(ofSeconds(3));

        assertThat(scene.calls.stream().skip(before).limit(16))
                .extracting(Call::endpoint)
                .containsAll(third);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 200})
    void an_endpoint_that_defers_every_item_backs_off_if_that_is_declared(int inFlight) {
        scene.close();
        scene = new Endpoints(1, child -> child.backOffByInstance());
        List<Endpoint> all = scene.register("t", 2, 1, inFlight);
        scene.answers.put(all.get(0), item -> Outcome.retry(ofSeconds(60)));
        scene.consume(scene.fanout, 8);
        scene.send(all.subList(0, 1), 200);

        scene.pass(ofSeconds(4));
        assertThat(scene.calls).hasSizeBetween(1, 8);

        scene.answers.clear();
        scene.pass(ofSeconds(65));
        assertThat(scene.delivered).hasSize(200);
    }

    @Test
    void the_only_instance_of_a_queue_does_not_back_off_as_a_whole() {
        List<Endpoint> only = scene.register("t", 1, 1, 1);
        scene.answers.put(only.get(0), scene::refuse);
        scene.consume(scene.fanout, 8);
        scene.send(only, 50);

        scene.pass(SECOND);
        assertThat(scene.calls.stream().map(Call::entity).distinct()).hasSize(50);
        scene.pass(ofSeconds(45));
        assertThat(kinds()).contains("store_down");
    }

    @Test
    void an_outage_of_a_shared_target_is_an_error_and_ends_by_itself() {
        List<Endpoint> all = scene.register("t", 50, 100, 1);
        all.forEach(one -> scene.answers.put(one, scene::refuse));
        scene.consume(scene.fanout, 8);
        scene.send(all, 1);

        scene.pass(ofMinutes(1));
        int first = scene.calls.size();
        assertThat(first).isLessThan(500);
        scene.pass(ofMinutes(4));
        assertThat(scene.calls.size() - first).isLessThan(first);
        assertThat(kinds()).contains("store_down");

        scene.answers.clear();
        scene.pass(ofMinutes(2));
        assertThat(scene.delivered).hasSize(5_000);
        assertThat(kinds()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void poison_items_do_not_slow_their_instance(boolean isTransient) {
        List<Endpoint> one = scene.register("t", 2, 1, 1).subList(0, 1);
        scene.answers.put(one.get(0), item -> {
            if (item.event().entity().id().startsWith("poison")) {
                return isTransient ? scene.refuse(item) : Outcome.failed(new IllegalArgumentException("rejected"));
            }
            return scene.accept(item);
        });
        scene.consume(scene.fanout, 8);
        for (int i = 0; i < 12; i++) {
            if (i < 3) {
                scene.send(one.get(0), "poison" + i);
            }
            scene.send(one, 1);
            scene.pass(ofSeconds(10));
        }

        assertThat(scene.delivered).hasSize(12).allMatch(call -> call.waited().toMillis() < 100);
        assertThat(scene.queue.allDead(10)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_pause_stops_the_calls_survives_a_restart_and_raises_no_alarm(boolean wholeQueue) {
        scene.callTime = ofMillis(400);
        Endpoint paused = scene.register("t", 2, 1, 400).get(0);
        for (int i = 0; i < 400; i++) {
            scene.send(paused, "one entity");
        }
        Fanout<MemoryTransaction> consumer = scene.another();
        scene.consume(consumer, 32);
        scene.pass(ofSeconds(3));

        Duration pausedAt = scene.now();
        assertThat(wholeQueue ? scene.fanout.children().pause(QUEUE) : scene.queue.pause("t0", "e0"))
                .isTrue();
        scene.pass(ofSeconds(10));
        consumer.close();
        scene.consume(scene.another(), 8);
        scene.pass(ofMinutes(10));

        assertThat(scene.calls).allMatch(call -> call.at().minus(pausedAt).toMillis() < 5_000);
        assertThat(kinds()).isEqualTo(wholeQueue ? List.of("paused") : List.of());
        List<Queue.Item> manual = scene.queue.claim(1, ofMinutes(1));
        assertThat(manual).hasSize(wholeQueue ? 1 : 0);
        scene.queue.release(manual, Duration.ZERO);

        assertThat(wholeQueue ? scene.fanout.children().resume(QUEUE) : scene.queue.resume("t0", "e0"))
                .isTrue();
        scene.pass(ofMinutes(4));
        assertThat(scene.delivered).extracting(Call::version).hasSize(400).isSorted();
    }

    @Test
    void a_paused_endpoint_that_was_failing_raises_no_alarm() {
        List<Endpoint> dead = scene.register("t", 3, 1, 1);
        dead.forEach(one -> scene.answers.put(one, scene::refuse));
        scene.consume(scene.another(), 8);
        scene.send(dead, 5);
        scene.pass(ofMinutes(2));
        assertThat(kinds()).isNotEmpty();

        dead.forEach(one -> scene.queue.pause(one.tenant(), one.id()));
        scene.pass(ofSeconds(20));

        assertThat(kinds()).isEmpty();
        assertThat(scene.queue.paused(10)).hasSize(3);
    }

    @Test
    void retry_now_sends_the_waiting_items_at_once_beside_many_dead_endpoints() {
        List<Endpoint> all = scene.register("t", 100, 1, 1);
        all.forEach(one -> scene.answers.put(one, scene::refuse));
        scene.consume(scene.another(), 8);
        scene.send(all, 3);
        scene.pass(ofMinutes(30));
        assertThat(scene.queue.failing(1_000)).hasSize(100);
        assertThat(scene.queue.status("t7", "e0").orElseThrow().lastFailure()).contains("refused");

        scene.answers.remove(all.get(7));
        assertThat(scene.queue.retryNow("t7", "e0")).isPositive();
        scene.pass(ofSeconds(3));

        assertThat(scene.delivered).hasSize(3);
        assertThat(scene.queue.status("t7", "e0").orElseThrow().retrying()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void with_a_schedule_an_item_keeps_its_place_after_any_failure(boolean isTransient) {
        scene.close();
        scene = new Endpoints(1, child -> child.retrySchedule(ofSeconds(30), ofMinutes(1), ofMinutes(1), ofMinutes(1)));
        List<Endpoint> all = scene.register("t", 2, 1, 1);
        Endpoint flaky = all.get(0);
        scene.answers.put(flaky, item -> {
            if (item.event().version() > 1 || item.attempt() > 8) {
                return scene.accept(item);
            }
            return isTransient ? scene.refuse(item) : Outcome.failed(new IllegalStateException("status 500"));
        });
        scene.consume(scene.fanout, 8);
        for (int i = 0; i < 400; i++) {
            if (i < 3) {
                scene.send(flaky, "order");
            }
            scene.send(all.subList(1, 2), 1);
            scene.pass(SECOND);
        }

        assertThat(scene.delivered.stream()
                        .filter(call -> call.endpoint().equals(flaky))
                        .map(Call::version))
                .containsExactly(1L, 2L, 3L);
    }

    @Test
    void an_item_that_keeps_its_place_follows_the_schedule_and_repeats_its_last_interval() {
        scene.close();
        scene = new Endpoints(1, child -> child.retrySchedule(ofSeconds(30), ofMinutes(1)));
        List<Endpoint> all = scene.register("t", 2, 1, 1);
        scene.answers.put(all.get(0), scene::refuse);
        scene.consume(scene.fanout, 8);
        scene.send(all.get(0), "order");
        for (int i = 0; i < 400; i++) {
            scene.send(all.subList(1, 2), 1);
            scene.pass(SECOND);
        }

        // Five attempts, a retry after 30 s, and then one a minute.
        assertThat(scene.queue.allDead(10)).isEmpty();
        assertThat(scene.callsTo(all.get(0)::equals)).hasSize(11);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3_600})
    void a_handler_that_polls_or_schedules_its_items_does_not_delay_the_others(int seconds) {
        List<Endpoint> one = scene.register("t", 2, 1, 1).subList(0, 1);
        scene.answers.put(
                one.get(0),
                item -> item.event().entity().id().equals("healthy")
                        ? scene.accept(item)
                        : Outcome.retry(ofSeconds(seconds)));
        scene.consume(scene.fanout, 8);

        scene.send(one, 30);
        scene.send(one.get(0), "healthy");
        scene.pass(SECOND);

        assertThat(scene.delivered).hasSize(1);
    }

    @Test
    void items_that_fail_now_and_then_do_not_slow_their_instance() {
        List<Endpoint> one = scene.register("t", 2, 1, 1).subList(0, 1);
        scene.answers.put(
                one.get(0),
                item -> Integer.parseInt(item.event().entity().id().substring(1)) % 10 < 3
                        ? scene.refuse(item)
                        : scene.accept(item));
        scene.consume(scene.fanout, 8);

        scene.send(one, 300);
        scene.pass(ofSeconds(6));

        assertThat(scene.delivered).hasSize(210);
    }

    @Test
    void slow_poison_items_do_not_slow_their_instance() {
        List<Endpoint> one = scene.register("t", 2, 1, 8).subList(0, 1);
        scene.callTime = ofMillis(1_100);
        scene.answers.put(one.get(0), item -> {
            Outcome outcome = scene.accept(item);
            return item.event().entity().id().equals("healthy")
                    ? outcome
                    : Outcome.failed(new IllegalArgumentException("invalid"));
        });
        scene.consume(scene.fanout, 8);

        scene.send(one, 16);
        scene.send(one.get(0), "healthy");
        scene.pass(ofSeconds(6));

        assertThat(scene.delivered).hasSize(1);
    }

    @Test
    void skipped_items_end_a_backoff() {
        List<Endpoint> one = scene.register("t", 2, 1, 8).subList(0, 1);
        scene.answers.put(one.get(0), scene::refuse);
        scene.consume(scene.fanout, 8);
        scene.send(one, 1_000);
        scene.pass(ofSeconds(5));

        scene.answers.put(one.get(0), item -> {
            scene.accept(item);
            return Outcome.skip("obsolete");
        });
        scene.pass(ofSeconds(10));

        assertThat(scene.delivered.size()).isGreaterThan(900);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_shared_target_of_few_tenants_is_an_error(boolean isDeclared) {
        List<Endpoint> active = scene.register("t", isDeclared ? 30 : 6, 1, 1).subList(0, 5);
        active.forEach(one -> scene.answers.put(
                one,
                item -> isDeclared ? Outcome.failed(new OutageException("mail server", null)) : scene.refuse(item)));
        scene.consume(scene.fanout, 8);

        scene.send(active, 3);
        scene.pass(ofMinutes(1));

        assertThat(kinds()).contains("store_down");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void retry_now_ends_the_backoff_of_an_endpoint_that_throttled_or_hung(boolean hangs) {
        for (int seconds = 70; seconds < 90; seconds += 3) {
            scene.close();
            scene = new Endpoints(seconds, child -> child);
            List<Endpoint> one = scene.register("t", 2, 1, 1).subList(0, 1);
            scene.answers.put(one.get(0), hangs ? scene::hang : item -> Outcome.retry(ofMinutes(1)));
            scene.consume(scene.another(), 8);
            scene.send(one, 15);
            scene.pass(ofSeconds(seconds));

            scene.answers.clear();
            scene.queue.retryNow("t0", "e0");
            scene.pass(ofSeconds(hangs ? 8 : 3));

            assertThat(scene.delivered.size()).as("after %d s", seconds).isGreaterThanOrEqualTo(14);
        }
    }

    private List<String> kinds() {
        return scene.problems().stream().map(Status.Problem::kind).toList();
    }
}
