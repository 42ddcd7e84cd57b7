// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.Endpoints.SECOND;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.Endpoints.Endpoint;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The stored failures tell a failing item, a failing instance and an outage of the queue's target apart. */
@Tag("long")
class FailingInstancesStatusTest {

    private final Endpoints scene = new Endpoints(1, child -> child);
    private Fanout<MemoryTransaction> consumer = scene.another();

    @AfterEach
    void close() {
        scene.close();
    }

    @Test
    void a_few_dead_endpoints_stay_a_warning_after_a_deploy() {
        List<Endpoint> all = scene.register("t", 300, 1, 1);
        all.subList(0, 12).forEach(one -> scene.answers.put(one, scene::refuse));
        scene.consume(consumer, 8);
        scene.send(all.subList(0, 40), 3);
        scene.pass(ofSeconds(40));

        deploy();
        scene.send(all.subList(0, 12), 1);

        assertThat(kindsDuring(ofMinutes(1)))
                .contains("queue_instances_failing")
                .doesNotContain("store_down");
        assertThat(scene.fanout.status().problems()).anySatisfy(problem -> {
            assertThat(problem.cause()).contains("and 7 more", "refused");
            assertThat(problem.remedy()).contains("fanout queue failing hooks", "backOffByInstance");
        });
    }

    @ParameterizedTest
    @CsvSource({"10, 10, 1", "10, 10, 5", "3, 3, 1", "300, 30, 1"})
    void a_shared_target_that_finishes_its_open_calls_is_down(int tenants, int active, int openCalls) {
        List<Endpoint> all = scene.register("t", tenants, 1, 2).subList(0, active);
        scene.consume(consumer, 8);
        scene.callTime = ofSeconds(4);
        scene.send(all.subList(0, openCalls), 1);
        scene.pass(ofSeconds(2));
        assertThat(scene.calls).hasSize(openCalls);

        all.forEach(one -> scene.answers.put(one, scene::refuse));
        scene.send(all, 1);
        scene.pass(ofMinutes(1));

        assertThat(scene.delivered).hasSize(openCalls);
        assertThat(kinds()).contains("store_down");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void failing_items_in_a_working_instance_do_not_make_it_a_failing_one(int items) {
        List<Endpoint> one = scene.register("t", 2, 1, 8).subList(0, 1);
        refusePoison(one);
        scene.consume(consumer, 8);
        for (int i = 0; i < items; i++) {
            scene.send(one.get(0), "poison" + i);
        }
        scene.send(one, 5);

        assertThat(kindsDuring(ofMinutes(1))).doesNotContain("queue_instances_failing");
        deploy();
        assertThat(kindsDuring(ofMinutes(1))).contains("queue_items_stalled").doesNotContain("queue_instances_failing");
    }

    @Test
    void a_rejected_last_item_does_not_make_its_instance_a_failing_one() {
        Endpoint one = scene.register("t", 2, 1, 1).get(0);
        scene.answers.put(one, item -> Outcome.failed(new IllegalArgumentException("invalid address")));
        scene.consume(consumer, 8);

        scene.send(one, "poison");

        assertThat(kindsDuring(ofMinutes(1))).containsExactly("queue_items_stalled");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void old_retries_of_working_tenants_are_no_evidence_of_an_outage(boolean deploys) {
        List<Endpoint> all = scene.register("t", 10, 1, 1);
        refusePoison(all);
        scene.consume(consumer, 8);
        all.subList(0, 8).forEach(one -> scene.send(one, "poison"));
        for (int i = 0; i < 4; i++) {
            scene.send(all, 1);
            scene.pass(ofSeconds(10));
        }
        if (deploys) {
            deploy();
        }

        all.subList(8, 10).forEach(one -> scene.send(one, "poison"));

        assertThat(kindsDuring(ofMinutes(2))).doesNotContain("store_down");
    }

    @Test
    void a_success_in_another_process_ends_the_warning() {
        List<Endpoint> one = scene.register("t", 2, 1, 1).subList(0, 1);
        refusePoison(one);
        scene.consume(consumer, 8);
        scene.send(one.get(0), "poison");
        scene.pass(ofSeconds(40));
        assertThat(kinds()).contains("queue_instances_failing");

        deploy();
        scene.send(one, 1);
        scene.pass(ofSeconds(6));

        assertThat(kinds()).containsExactly("queue_items_stalled");
    }

    @Test
    void a_short_interruption_of_an_old_backlog_is_no_failing_instance() {
        List<Endpoint> one = scene.register("t", 2, 1, 1).subList(0, 1);
        scene.send(one, 20);
        scene.pass(ofSeconds(50));
        scene.answers.put(one.get(0), scene::refuse);

        scene.consume(consumer, 8);

        assertThat(kindsDuring(ofSeconds(20))).doesNotContain("queue_instances_failing");
        assertThat(kindsDuring(ofSeconds(20))).contains("queue_instances_failing");
    }

    @Test
    void an_outage_shows_although_a_process_died_with_all_items() {
        List<Endpoint> one = scene.register("t", 1, 1, 8);
        scene.send(one, 4);
        scene.pass(SECOND);
        assertThat(scene.queue.claim(4, SECOND)).hasSize(4);
        scene.answers.put(one.get(0), scene::refuse);

        scene.consume(consumer, 8);

        assertThat(kindsDuring(ofSeconds(44))).contains("store_down");
    }

    @Test
    void an_outage_shows_in_instances_whose_earlier_failures_were_skipped() {
        List<Endpoint> some = scene.register("t", 40, 1, 1).subList(0, 12);
        some.forEach(one -> scene.answers.put(
                one, item -> item.attempt() == 1 ? scene.refuse(item) : Outcome.skip("no longer needed")));
        scene.consume(consumer, 8);
        scene.send(some, 1);
        scene.pass(ofMinutes(1));
        assertThat(scene.delivered).hasSize(12);
        deploy();

        some.forEach(one -> scene.answers.put(one, scene::refuse));
        scene.send(some, 1);

        assertThat(kindsDuring(ofSeconds(44))).contains("store_down");
    }

    private void refusePoison(List<Endpoint> endpoints) {
        endpoints.forEach(one -> scene.answers.put(
                one,
                item -> item.event().entity().id().startsWith("poison") ? scene.refuse(item) : scene.accept(item)));
    }

    private void deploy() {
        consumer.close();
        consumer = scene.another();
        scene.consume(consumer, 8);
    }

    private Set<String> kindsDuring(Duration time) {
        Set<String> seen = new HashSet<>();
        for (int i = 0; i < time.toSeconds(); i += 2) {
            scene.pass(SECOND.multipliedBy(2));
            seen.addAll(kinds());
        }
        return seen;
    }

    private List<String> kinds() {
        return scene.problems().stream().map(Status.Problem::kind).toList();
    }
}
