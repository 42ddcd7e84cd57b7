// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.Endpoints.SECOND;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ConsumerSpec;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.testkit.simulation.Endpoints.Endpoint;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The replica that enqueues sees new items first, so another replica may get only the items that fail. */
@Tag("long")
class ReplicatedConsumersTest {

    private final Endpoints scene = new Endpoints(1, child -> child);

    @AfterEach
    void close() {
        scene.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void five_failing_jobs_beside_successful_ones_are_no_outage(boolean named) {
        List<Endpoint> one = scene.register("t", 1, 1, 8);
        scene.answers.put(
                one.get(0),
                item -> item.event().entity().id().startsWith("poison") ? scene.refuse(item) : scene.accept(item));
        consume(2, named);
        for (int i = 0; i < 5; i++) {
            scene.send(one.get(0), "poison" + i);
        }

        assertThat(outagesWhileSending(one, 240)).doesNotContain(true);
        assertThat(scene.delivered).hasSize(240);
    }

    @Test
    void twelve_of_300_instances_that_refuse_are_no_outage() {
        List<Endpoint> all = scene.register("t", 300, 1, 1);
        all.subList(0, 12).forEach(one -> scene.answers.put(one, scene::refuse));
        consume(2, false);
        scene.send(all.subList(0, 12), 20);

        assertThat(outagesWhileSending(all.subList(12, 13), 120)).doesNotContain(true);
        assertThat(scene.problems()).anyMatch(problem -> problem.kind().equals("queue_instances_failing"));
    }

    @ParameterizedTest
    @CsvSource({"1, false", "2, false", "3, false", "1, true", "2, true", "3, true"})
    void an_outage_shows_and_ends_although_a_deferred_item_waits(int replicas, boolean declared) {
        List<Endpoint> one = scene.register("t", 1, 1, 8);
        consume(replicas, true);
        scene.answers.put(one.get(0), item -> Outcome.retry(ofHours(1)));
        scene.send(one, 1);
        scene.pass(SECOND);

        scene.answers.put(
                one.get(0), item -> declared ? Outcome.failed(new OutageException("down", null)) : scene.refuse(item));
        assertThat(outagesWhileSending(one, 45)).endsWith(true);

        scene.answers.clear();
        while (scene.delivered.isEmpty() && scene.now().toMinutes() < 3) {
            scene.send(one, 1);
            scene.pass(SECOND);
        }
        assertThat(outagesWhileSending(one, 90).subList(12, 90)).doesNotContain(true);
    }

    private void consume(int replicas, boolean named) {
        ConsumerSpec spec = ConsumerSpec.of(scene::handle).concurrency(8);
        for (int i = 0; i < replicas; i++) {
            (i == 0 ? scene.fanout : scene.another())
                    .queue(Endpoints.QUEUE)
                    .consume(named ? spec.instance("t0", "e0") : spec);
        }
    }

    /** Sends an item each second, and returns for each second whether the status showed an outage. */
    private List<Boolean> outagesWhileSending(List<Endpoint> endpoints, int seconds) {
        List<Boolean> shown = new ArrayList<>();
        for (int i = 0; i < seconds; i++) {
            scene.send(endpoints, 1);
            scene.pass(SECOND);
            shown.add(
                    scene.problems().stream().anyMatch(problem -> problem.kind().equals("store_down")));
        }
        return shown;
    }
}
