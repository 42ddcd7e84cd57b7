// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue.State;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A queue's cursor does not always take records in log order. No instance misses an event for that. */
class QueueOutOfOrderTest extends QueueScene {

    private static final Duration RETRIED = Duration.ofMinutes(2);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_late_joiner_gets_what_had_passed_a_held_entity(boolean underAnotherOwner) {
        start(child -> child.filter(ASKS));
        broken.add("held");
        change("held", "other");
        if (underAnotherOwner) {
            start(child -> child.filter(ASKS));
        }

        queue.register(InstanceSpec.of("late").fromBeginning());
        change("other");
        broken.clear();
        time.pass(RETRIED);

        assertThat(line("late")).containsExactly("held/1", "other/1", "other/2");
        assertThat(instance("late").state()).isEqualTo(State.FLOWING);
    }

    @Test
    void an_instance_that_is_saturated_behind_a_held_entity_gets_that_entity_too() {
        start(child -> child.filter(ASKS));
        queue.register(InstanceSpec.of("slow").depthLimit(1));
        broken.add("held");
        change("held", "other", "other");

        broken.clear();
        time.pass(RETRIED);
        queue.register(InstanceSpec.of("slow"));
        time.pass(RETRIED);

        assertThat(line("slow")).containsExactly("other/1", "held/1", "other/2");
    }

    @Test
    void a_share_that_is_too_much_for_one_step_is_not_overtaken_by_the_next() {
        start();
        queue.register(
                IntStream.range(0, 200).mapToObj(i -> InstanceSpec.of("i" + i)).toList());
        for (int i = 0; i < 130; i++) {
            append(EntityRef.of("asset", "busy"), "asset.changed");
            if (i < 60) {
                append(new EntityRef("acme", "asset", "quiet"), "asset.changed");
            }
        }

        time.pass(Duration.ofSeconds(5));

        assertThat(line("i0")).hasSize(130);
    }

    @Test
    void what_is_requeued_when_the_log_has_forgotten_it_waits_for_room_in_a_full_line() {
        start(child -> child.filter(ASKS));
        queue.register(InstanceSpec.of("slow").depthLimit(1));
        broken.add("bad");
        change("bad", "bad", "other");
        time.pass(kept.plus(RETRIED));
        broken.clear();

        fanout.children().requeue(QUEUE);
        time.pass(Duration.ofSeconds(5));
        queue.register(InstanceSpec.of("slow"));
        time.pass(Duration.ofSeconds(5));

        assertThat(line("slow")).containsExactly("other/1", "bad/1", "bad/2");
    }
}
