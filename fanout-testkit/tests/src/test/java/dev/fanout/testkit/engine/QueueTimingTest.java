// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Queues in virtual time: what takes minutes, and what must not take long. */
class QueueTimingTest extends QueueScene {

    private static final EntityRef ASSET = EntityRef.of("asset", "1");

    @Test
    void what_an_instance_does_not_want_by_its_words_is_not_shown_to_its_function() {
        start();
        queue.register(InstanceSpec.of("a").filter(Filter.type("asset.*")).filter(ASKS));
        append(ASSET, "asset.made");
        append(ASSET, "other.made");
        append(ASSET, "asset.changed");
        time.pass(Duration.ofSeconds(1));

        assertThat(shown).containsExactly("asset.made", "asset.changed");
        assertThat(line("a")).hasSize(2);
    }

    @Test
    void a_queue_with_a_delay_gets_its_items_when_they_are_due() {
        kept = Duration.ofHours(2);
        start(child -> child.delay(Duration.ofMinutes(5)));
        queue.register(InstanceSpec.of("a"));
        append(ASSET, "asset.made");
        time.pass(Duration.ofMinutes(4));
        assertThat(line("a")).isEmpty();

        time.pass(Duration.ofMinutes(1).plusSeconds(2));
        assertThat(line("a")).hasSize(1);
    }

    @Test
    void a_consumer_whose_handler_always_fails_waits_ever_longer() {
        start();
        queue.register(InstanceSpec.of("a"));
        append(ASSET, "asset.made");
        List<Long> attempts = new ArrayList<>();
        queue.consume(ConsumerSpec.of(item -> {
            attempts.add(time.nanoTime());
            return Outcome.failed(new IllegalStateException("down"));
        }));
        time.pass(Duration.ofMinutes(5));

        assertThat(attempts).hasSizeBetween(5, 20);
        assertThat(attempts.get(4) - attempts.get(3)).isGreaterThan(attempts.get(1) - attempts.get(0));
    }
}
