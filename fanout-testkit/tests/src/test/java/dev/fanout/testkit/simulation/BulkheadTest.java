// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.Endpoints.Endpoint;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** By default a consumer shares its threads out, and one item's failure holds back no other item. */
@Tag("long")
class BulkheadTest {

    private final Endpoints scene = new Endpoints(1, child -> child);

    @AfterEach
    void close() {
        scene.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 600})
    void a_password_reset_passes_deferred_reminders_of_its_instance(int seconds) {
        List<Endpoint> one = scene.register("t", 2, 1, 8).subList(0, 1);
        scene.answers.put(one.get(0), item -> isGood(item) ? scene.accept(item) : Outcome.retry(ofSeconds(seconds)));
        scene.consume(scene.fanout, 8);

        scene.send(one, 30);
        scene.send(one.get(0), "good");
        scene.pass(ofMillis(100));

        assertThat(scene.delivered).hasSize(1);
    }

    /** A single thread needs 24 s for the damaged files, and a quarter of its time goes to their retries. */
    @ParameterizedTest
    @CsvSource({"8, 5", "2, 18", "1, 33"})
    void good_files_follow_files_that_are_rejected_slowly(int threads, int seconds) {
        List<Endpoint> one = scene.register("t", 2, 1, 8).subList(0, 1);
        scene.answers.put(one.get(0), item -> {
            if (isGood(item)) {
                return scene.accept(item);
            }
            scene.work(ofMillis(1_200));
            throw new IOException("damaged file");
        });
        scene.consume(scene.fanout, threads);

        scene.send(one, 20);
        for (int i = 0; i < 10; i++) {
            scene.send(one.get(0), "good" + i);
        }
        scene.pass(ofSeconds(seconds));

        assertThat(scene.delivered).hasSize(10);
    }

    @ParameterizedTest
    @CsvSource({"8, 2, 4", "8, 6, 0", "16, 4, 8", "4, 1, 2"})
    void a_timeout_beside_long_imports_leaves_no_thread_idle(int threads, int importsOfA, int importsOfB) {
        List<Endpoint> all = scene.register("t", 2, 1, 16);
        all.forEach(one -> scene.answers.put(one, item -> {
            String entity = item.event().entity().id();
            if (entity.equals("timeout") && item.attempt() == 1) {
                scene.work(ofMillis(1_200));
                throw new SocketTimeoutException("timed out");
            }
            scene.work(entity.startsWith("o") ? ofMinutes(5) : ofMillis(entity.equals("slow") ? 1_200 : 20));
            return Outcome.applied();
        }));
        scene.consume(scene.fanout, threads);
        scene.send(all.get(1), "slow");
        scene.pass(ofSeconds(2));
        scene.send(all.subList(0, 1), importsOfA);
        scene.send(all.subList(1, 2), importsOfB);
        scene.pass(ofSeconds(2));
        scene.send(all.get(0), "timeout");
        scene.pass(ofMillis(1_300));

        for (int i = 0; i < 5; i++) {
            scene.send(all.get(0), "good" + i);
        }
        scene.pass(ofMillis(300));

        assertThat(scene.delivered)
                .filteredOn(call -> call.entity().startsWith("good"))
                .hasSize(5);
    }

    @Test
    void a_new_consumer_knows_the_endpoints_that_hang() {
        List<Endpoint> all = scene.register("t", 1_000, 1, 1);
        List<Endpoint> hanging = all.subList(0, 50);
        hanging.forEach(one -> scene.answers.put(one, scene::hang));
        Fanout<MemoryTransaction> first = scene.another();
        scene.consume(first, 16);
        scene.send(hanging, 10);
        scene.pass(ofSeconds(40));
        first.close();

        scene.consume(scene.another(), 16);
        for (Endpoint healthy : all.subList(100, 190)) {
            scene.send(List.of(healthy), 1);
            scene.pass(ofMillis(200));
        }
        scene.pass(ofSeconds(2));

        assertThat(scene.delivered).hasSize(90).allMatch(call -> call.waited().toSeconds() < 3);
    }

    @Test
    void a_quick_endpoint_passes_slow_ones() {
        List<Endpoint> all = scene.register("t", 31, 1, 1);
        List<Endpoint> slow = all.subList(0, 30);
        answerAfter(slow, ofSeconds(3));
        scene.consume(scene.fanout, 16);
        scene.send(slow, 20);
        scene.pass(ofSeconds(7));

        scene.send(all.subList(30, 31), 50);
        scene.pass(ofSeconds(5));

        assertThat(scene.delivered)
                .filteredOn(call -> call.endpoint().equals(all.get(30)))
                .hasSize(50);
    }

    @ParameterizedTest
    @CsvSource({"30, 1", "2, 16"})
    void slow_endpoints_that_do_not_fail_use_every_thread(int endpoints, int inFlight) {
        List<Endpoint> slow = scene.register("t", endpoints, 1, inFlight);
        answerAfter(slow, ofSeconds(3));
        scene.consume(scene.fanout, 16);

        scene.send(slow, 240 / endpoints);
        scene.pass(ofSeconds(31));

        assertThat(scene.delivered).hasSize(160);
    }

    @Test
    void hanging_endpoints_leave_most_threads_to_a_slow_backlog() {
        List<Endpoint> all = scene.register("t", 80, 1, 1);
        all.subList(0, 50).forEach(one -> scene.answers.put(one, scene::hang));
        answerAfter(all.subList(50, 80), ofSeconds(3));
        scene.consume(scene.fanout, 16);
        scene.send(all, 30);
        scene.pass(ofSeconds(30));
        int before = scene.delivered.size();

        scene.pass(ofMinutes(2));

        // All 16 threads would make 640 calls.
        assertThat(scene.delivered.size() - before).isGreaterThan(400);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void every_tenant_gets_a_turn_beside_many_busy_ones(int threads) {
        List<Endpoint> all = scene.register("t", 21, 1, 1);
        scene.callTime = ofMillis(250);
        scene.send(all, 30);

        scene.consume(scene.fanout, threads);
        scene.pass(ofSeconds(24));

        assertThat(all).allMatch(one -> scene.callsTo(one::equals).size() >= 3);
    }

    private void answerAfter(List<Endpoint> endpoints, Duration time) {
        endpoints.forEach(one -> scene.answers.put(one, item -> {
            scene.work(time);
            return Outcome.applied();
        }));
    }

    private static boolean isGood(Queue.Item item) {
        return item.event().entity().id().startsWith("good");
    }
}
