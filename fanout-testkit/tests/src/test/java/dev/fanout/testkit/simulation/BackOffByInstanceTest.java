// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.Endpoints.QUEUE;
import static dev.fanout.testkit.simulation.Endpoints.SECOND;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.StartRefusedException;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.Endpoints.Endpoint;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An instance rests only if the queue declares that it is one target, or the handler declares an outage. */
@Tag("long")
class BackOffByInstanceTest {

    private Endpoints scene = new Endpoints(1, child -> child.backOffByInstance());

    @AfterEach
    void close() {
        scene.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void hanging_endpoints_leave_one_of_few_threads_free(int threads) {
        List<Endpoint> all = scene.register("t", 5, 1, 1);
        all.subList(0, 4).forEach(one -> scene.answers.put(one, scene::hang));
        scene.consume(scene.fanout, threads);
        scene.send(all.subList(0, 4), 30);
        scene.pass(ofSeconds(20));

        for (int i = 0; i < 25; i++) {
            scene.send(all.subList(4, 5), 1);
            scene.pass(SECOND);
        }

        assertThat(scene.delivered).hasSize(25).allMatch(call -> call.waited().toMillis() < 500);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void an_endpoint_that_refuses_gets_few_calls_and_recovers_by_itself(int instances) {
        List<Endpoint> all = scene.register("t", instances, 1, 1);
        scene.answers.put(all.get(0), scene::refuse);
        scene.consume(scene.fanout, 8);
        scene.send(all.subList(0, 1), 300);

        scene.pass(ofMinutes(2));
        assertThat(scene.calls).hasSizeBetween(10, 45);

        scene.answers.clear();
        scene.pass(ofMinutes(2));
        assertThat(scene.delivered).hasSize(300);
    }

    @Test
    void a_deferral_rests_its_instance_for_the_delay_and_no_other() {
        List<Endpoint> all = scene.register("t", 2, 1, 1);
        scene.answers.put(all.get(0), item -> Outcome.retry(ofSeconds(20)));
        scene.consume(scene.fanout, 8);
        scene.send(all, 50);
        scene.pass(SECOND);
        scene.answers.clear();

        scene.pass(ofSeconds(18));
        assertThat(scene.callsTo(all.get(0)::equals)).hasSize(1);
        assertThat(scene.delivered).hasSize(50);

        scene.pass(ofSeconds(4));
        assertThat(scene.delivered).hasSize(100);
    }

    @Test
    void retry_now_passes_a_rest() {
        List<Endpoint> one = scene.register("t", 2, 1, 1).subList(0, 1);
        scene.answers.put(one.get(0), item -> Outcome.retry(ofMinutes(30)));
        scene.consume(scene.another(), 8);
        scene.send(one, 20);
        scene.pass(ofSeconds(10));

        scene.answers.clear();
        scene.queue.retryNow("t0", "e0");
        scene.pass(ofSeconds(4));

        assertThat(scene.delivered).hasSize(20);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 10})
    void a_run_of_failing_items_delays_the_next_one_for_a_bounded_time(int failing) {
        Endpoint one = scene.register("t", 2, 1, 1).get(0);
        scene.answers.put(
                one, item -> item.event().entity().id().equals("good") ? scene.accept(item) : scene.refuse(item));
        scene.consume(scene.fanout, 8);

        scene.send(List.of(one), failing);
        scene.send(one, "good");
        scene.pass(failing == 1 ? ofMillis(100) : failing == 3 ? SECOND : ofSeconds(35));

        assertThat(scene.delivered).hasSize(1);
    }

    @Test
    void random_failures_cost_little_throughput() {
        List<Endpoint> one = scene.register("t", 2, 1, 1).subList(0, 1);
        Random random = new Random(1);
        scene.answers.put(one.get(0), item -> random.nextInt(20) == 0 ? scene.refuse(item) : scene.accept(item));
        scene.consume(scene.fanout, 8);

        scene.send(one, 3_200);
        scene.pass(ofMinutes(1));

        // Without a pause, a minute has room for 3,000 calls.
        assertThat(scene.delivered.size()).isGreaterThan(2_900);
    }

    @Test
    void a_declared_outage_rests_its_instance_without_the_option() {
        scene.close();
        scene = new Endpoints(1, child -> child);
        List<Endpoint> all = scene.register("t", 2, 1, 1);
        scene.answers.put(all.get(0), item -> Outcome.failed(new OutageException("endpoint", null)));
        scene.consume(scene.fanout, 8);

        scene.send(all, 100);
        scene.pass(ofSeconds(10));

        assertThat(scene.callsTo(all.get(0)::equals)).hasSizeBetween(2, 6);
        assertThat(scene.delivered).hasSize(100);
    }

    @Test
    void an_item_that_is_left_to_another_release_rests_nothing() {
        Fanout<MemoryTransaction> old = scene.another();
        old.queue(QUEUE).declare(InstanceSpec.of("t0", "e0").filter(Filter.type("for.e0")));
        old.start();
        scene.queue.declare(InstanceSpec.of("t0", "e0").filter(Filter.type("for.e0", "for.new")));
        scene.pass(ofSeconds(10));
        scene.consume(old, 8);

        scene.send(List.of(new Endpoint("t0", "new")), 5);
        scene.send(List.of(new Endpoint("t0", "e0")), 5);
        scene.pass(ofMillis(1_500));

        assertThat(scene.delivered).hasSize(5);
        assertThat(scene.queue.status("t0", "e0").orElseThrow().retrying()).isEqualTo(5);
    }

    @Test
    void only_a_queue_may_declare_it() {
        assertThatThrownBy(() -> scene.builder()
                        .child(
                                "search",
                                c -> c.of("orders")
                                        .projection(event -> Outcome.applied())
                                        .backOffByInstance())
                        .build())
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("'search'", "backOffByInstance()", "queue()");
    }
}
