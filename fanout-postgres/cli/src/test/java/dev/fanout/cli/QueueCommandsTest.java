// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

@FanoutTest
class QueueCommandsTest {

    @Test
    void discard_and_remove_act_only_after_confirmation(TestDatabase database) throws Exception {
        Map<String, String> environment = Run.environment(database);
        try (Application app = new Application(database)) {
            Queue queue = app.fanout.queue("hooks");
            queue.register(InstanceSpec.of("billing").fromBeginning());
            app.deliver(EntityRef.of("asset", "a"));
            app.deliver(EntityRef.of("asset", "b"));
            eventually(() -> {
                queue.fail(queue.claim(2, Duration.ofMinutes(1)), "HTTP 410");
                return queue.dead("billing", 10).size() == 2;
            });

            Run.of(environment, "queue", "discard", "hooks", "billing").exits(5);
            Run discard = Run.answering("y", environment, "queue", "discard", "hooks", "billing", "--limit=1")
                    .exits(0);
            assertThat(discard.err()).contains("delete 1 dead item of instance 'billing'");
            assertThat(discard.out()).contains("Discarded 1 item. Still dead: 1.");

            assertThat(Run.of(environment, "queue", "remove", "hooks", "billing")
                            .exits(5)
                            .err())
                    .contains("0 waiting and 1 dead");
            Run.of(environment, "queue", "remove", "hooks", "billing", "--yes").exits(0);
            assertThat(queue.instances(10)).isEmpty();
            Run.of(environment, "queue", "discard", "hooks", "billing", "--yes").exits(4);
        }
    }
}
