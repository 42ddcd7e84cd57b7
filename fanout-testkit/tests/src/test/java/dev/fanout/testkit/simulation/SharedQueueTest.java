// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.Endpoints.QUEUE;
import static dev.fanout.testkit.simulation.Endpoints.SECOND;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.Endpoints.Endpoint;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Consumers claim only for a reason, which must cost nothing where several consumers or processes share a queue. */
class SharedQueueTest {

    @Test
    void two_consumers_share_a_slow_batch_after_a_fast_burst() {
        try (Endpoints scene = new Endpoints(1, child -> child)) {
            List<Endpoint> one = scene.register("t", 1, 1, 1_000);
            scene.callTime = Duration.ZERO;
            for (int i = 0; i < 2; i++) {
                scene.queue.consume(
                        ConsumerSpec.of(scene::handle).instance("t0", "e0").concurrency(4));
            }
            scene.send(one, 300);
            scene.pass(ofSeconds(10));

            scene.callTime = ofMillis(300);
            scene.send(one, 16);
            scene.pass(SECOND);

            assertThat(scene.delivered).hasSize(316);
        }
    }

    @ParameterizedTest(name = "named={0}, {1} instances, {2} items each")
    @CsvSource({"false, 1, 8", "false, 1, 16", "false, 4, 2", "true, 1, 40"})
    void two_consumers_keep_all_their_threads_busy_with_a_batch(boolean named, int instances, int each) {
        for (int seed = 0; seed < 10; seed++) {
            try (Endpoints scene = new Endpoints(seed, child -> child)) {
                List<Endpoint> all = scene.register("t", 1, instances, 1_000);
                ConsumerSpec spec = ConsumerSpec.of(scene::handle).concurrency(4);
                scene.queue.consume(named ? spec.instance("t0", "e0") : spec);
                scene.queue.consume(named ? spec.instance("t0", "e0") : spec);
                scene.callTime = Duration.ZERO;
                scene.send(all, 100);
                scene.pass(ofSeconds(10));
                scene.delivered.clear();

                scene.callTime = ofMillis(300);
                scene.sendTogether(all, each);
                scene.pass(scene.callTime.multipliedBy(instances * each / 8).plusMillis(50));

                assertThat(scene.delivered).as("seed %d", seed).hasSize(instances * each);
            }
        }
    }

    @Test
    void a_new_process_reports_the_depth_of_an_instance_that_gets_no_further_item() {
        try (Endpoints scene = new Endpoints(1, child -> child)) {
            List<Endpoint> both = scene.register("t", 2, 1, 1);
            scene.send(both.subList(0, 1), 6);
            scene.pass(SECOND);
            Map<String, Integer> depths = new HashMap<>();
            Fanout<MemoryTransaction> next = scene.builder()
                    .listener(new FanoutListener() {
                        @Override
                        public void depth(String queue, String tenant, String instance, int items) {
                            depths.put(tenant, items);
                        }
                    })
                    .build();
            next.queue(QUEUE).consume(ConsumerSpec.of(scene::handle).instance("t1", "e0"));

            scene.send(both.subList(1, 2), 1);
            scene.pass(ofSeconds(5));

            assertThat(depths).containsEntry("t0", 6);
        }
    }
}
