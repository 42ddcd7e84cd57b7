// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.internal.bridge.Schedules;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class RunScheduleCommandTest {

    @Test
    void only_an_existing_schedule_gets_a_run(TestDatabase database) {
        database.reset();
        Map<String, String> environment = Run.environment(database);
        Run.of(environment, "run-schedule", "report").exits(4);
        try (Fanout<Connection> node = Fanout.builder(PostgresStore.of(database.pool(2))).stream(
                        Schedules.QUEUE, stream -> stream.entities(Schedules.ENTITY))
                .child(Schedules.QUEUE, child -> child.of(Schedules.QUEUE).queue())
                .build()) {
            node.queue(Schedules.QUEUE).register(InstanceSpec.of("report"));
            Run.of(environment, "run-schedule", "reprot").exits(4);

            assertThat(Run.of(environment, "run-schedule", "report", "--json")
                            .exits(0)
                            .json()
                            .get("paused")
                            .asBoolean())
                    .isFalse();
            node.queue(Schedules.QUEUE).pause("report");
            assertThat(Run.of(environment, "run-schedule", "report").exits(0).out())
                    .contains("resume it too");

            node.start();
            Queue queue = node.queue(Schedules.QUEUE);
            queue.resume("report");
            List<Queue.Item> runs = await().atMost(Duration.ofSeconds(60))
                    .until(() -> queue.claim(10, Duration.ofMinutes(1)), items -> !items.isEmpty());
            assertThat(runs).extracting(run -> run.event().type()).containsExactly(Schedules.REQUESTED);
        }
    }
}
