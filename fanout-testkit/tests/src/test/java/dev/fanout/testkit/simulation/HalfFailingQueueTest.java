// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.simulation.Endpoints.Call;
import dev.fanout.testkit.simulation.Endpoints.Endpoint;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A backlog in which every second job fails at once. */
class HalfFailingQueueTest {

    @Test
    void healthy_jobs_keep_half_of_the_time_and_retries_still_happen() {
        try (Endpoints scene = new Endpoints(1, child -> child)) {
            List<Endpoint> one = scene.register("t", 1, 1, 8);
            scene.callTime = Duration.ofMillis(100);
            scene.answers.put(one.get(0), item -> {
                if (Integer.parseInt(item.event().entity().id().substring(1)) % 2 == 1) {
                    throw new IllegalStateException("refused");
                }
                return scene.accept(item);
            });
            scene.sendTogether(one, 800);
            scene.pass(Duration.ofSeconds(2));

            scene.consume(scene.fanout, 8);
            // The healthy jobs alone take five seconds.
            scene.pass(Duration.ofSeconds(10));

            assertThat(scene.delivered).hasSize(400);
            Call last = scene.delivered.get(399);
            assertThat(scene.calls.subList(0, scene.calls.indexOf(last)))
                    .filteredOn(call -> call.entity().equals("o1"))
                    .hasSizeGreaterThan(1);
        }
    }
}
