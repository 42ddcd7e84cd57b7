// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue.State;
import dev.fanout.Settings;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The function of an instance fails: it is judged as a child is, for that instance alone. */
@Tag("long")
class FailingInstanceTest extends QueueScene {

    private static final EntityRef BAD = EntityRef.of("asset", "bad");
    private static final Duration RETRIED = Duration.ofMinutes(2);

    private DeafenedStore store;

    @Override
    Storage<MemoryTransaction> connect() {
        store = new DeafenedStore(database.connect(time.another()));
        return Storage.of(store);
    }

    @BeforeEach
    void register() {
        start();
        queue.register(List.of(InstanceSpec.of("a").filter(ASKS), InstanceSpec.of("other")));
        broken.add("bad");
    }

    private void park() {
        change("bad", "good", "bad");
        time.pass(RETRIED);
        assertThat(instance("a").state()).isEqualTo(State.PARKED);
        broken.clear();
    }

    @Test
    void other_entities_and_other_instances_do_not_wait() {
        change("bad", "good", "bad", "good");

        assertThat(line("a")).containsExactly("good/1", "good/2");
        assertThat(line("other")).hasSize(4);
        assertThat(instance("a").state()).isEqualTo(State.FAILING);
    }

    @Test
    void an_entity_that_goes_on_failing_while_others_succeed_is_parked_with_its_event_and_cause() {
        park();

        assertThat(queue.parked("a").list(9)).singleElement().satisfies(parked -> {
            assertThat(parked.entity()).isEqualTo(BAD);
            assertThat(parked.version()).isOne();
            assertThat(parked.waiting()).isEqualTo(2);
            assertThat(parked.attempts()).isGreaterThan(Settings.defaults().attempts());
            assertThat(parked.cause()).contains("no answer for bad");
        });
        assertThat(queue.parked("other").list(9)).isEmpty();
    }

    @Test
    void what_is_parked_outlives_owner_and_log_and_is_requeued_in_order_through_the_function() {
        park();
        broken.add("bad");
        start();
        append(BAD, "unwanted");
        change("bad", "good");
        time.pass(kept.plus(RETRIED));
        assertThat(line("a")).containsExactly("good/1", "good/2");

        broken.clear();
        assertThat(queue.parked("a").requeue(BAD)).isTrue();
        time.pass(Duration.ofSeconds(1));

        assertThat(line("a")).containsExactly("good/1", "good/2", "bad/1", "bad/2", "bad/4");
        assertThat(instance("a").state()).isEqualTo(State.FLOWING);
    }

    @Test
    void what_is_parked_is_retried_in_order_without_an_operator() {
        park();
        time.pass(RETRIED);

        assertThat(line("a")).containsExactly("good/1", "bad/1", "bad/2");
        assertThat(instance("a").state()).isEqualTo(State.FLOWING);
    }

    @Test
    void what_is_discarded_is_counted_and_later_events_come() {
        park();

        assertThat(queue.parked("a").discard(BAD)).isTrue();
        change("bad");

        assertThat(line("a")).containsExactly("good/1", "bad/3");
        assertThat(instance("a").discarded()).isEqualTo(2);
        assertThat(queue.parked("a").discard(BAD)).isFalse();
    }

    @Test
    void a_reviewed_discard_delivers_the_events_that_were_parked_after_the_review() {
        park();
        var reviewed = queue.parked("a").list(1).get(0);
        change("bad");

        assertThat(queue.parked("a").discardReviewed(reviewed)).isTrue();
        time.pass(Duration.ofSeconds(1));

        assertThat(line("a")).containsExactly("good/1", "bad/3");
        assertThat(instance("a").discarded()).isEqualTo(2);
    }

    @Test
    void a_requeue_keeps_the_depth_limit() {
        park();
        queue.register(InstanceSpec.of("a").filter(ASKS).depthLimit(2));

        queue.parked("a").requeue();
        time.pass(RETRIED);
        assertThat(line("a")).containsExactly("good/1", "bad/1");

        queue.acknowledge(queue.claim("a", 1, RETRIED));
        time.pass(RETRIED);
        assertThat(line("a")).containsExactly("bad/1", "bad/2");
    }

    @ParameterizedTest
    @CsvSource({"1,2", "2,6", "500,6"})
    void an_outage_parks_nothing_and_ends_by_itself(int entities, int minutes) {
        down = true;
        change(IntStream.range(0, 2 * entities)
                .mapToObj(i -> "e" + i % entities)
                .toArray(String[]::new));
        assertThat(shown).as("attempts in the first second").hasSizeLessThan(100);
        time.pass(Duration.ofMinutes(minutes));
        assertThat(instance("a").state()).isEqualTo(State.FAILING);

        down = false;
        time.pass(RETRIED);

        assertThat(line("a")).containsExactlyInAnyOrderElementsOf(line("other"));
        assertThat(instance("a").state()).isEqualTo(State.FLOWING);
    }

    @Test
    void a_node_that_does_not_listen_pauses_in_an_outage_too() {
        store.deafen();
        down = true;
        change(IntStream.range(0, 500).mapToObj(String::valueOf).toArray(String[]::new));

        assertThat(shown).hasSizeBetween(1, 100);
    }

    @Test
    void many_broken_entities_in_a_row_are_not_taken_for_an_outage_for_long() {
        IntStream.range(1, 40).forEach(i -> broken.add("bad" + i));
        change(broken.toArray(String[]::new));
        change("good");
        time.pass(RETRIED);

        assertThat(line("a")).containsExactly("good/1");
        assertThat(queue.parked("a").list(99)).hasSize(40);
    }

    @Test
    void where_it_is_too_quiet_to_tell_the_entity_is_parked_after_a_while() {
        change("bad");
        time.pass(UNDECIDED.plus(RETRIED));

        assertThat(queue.parked("a").list(9)).hasSize(1);
    }

    @Test
    void what_is_parked_goes_with_its_instance() {
        park();

        queue.remove("a");
        time.pass(Duration.ofSeconds(2));

        assertThat(Storage.of(database.connect(time)).blocks().of(QUEUE, 0)).isEmpty();
    }

    @Test
    void records_that_were_removed_while_an_instance_was_behind_are_counted_with_it() {
        start(ChildSpec::dropBehind);
        queue.register(InstanceSpec.of("other").depthLimit(1));
        change("1", "2", "3", "4");
        time.pass(kept.plus(RETRIED));

        queue.register(InstanceSpec.of("other"));
        start();

        assertThat(line("other")).containsExactly("1/1", "4/1");
        assertThat(instance("other").lost()).isEqualTo(2);
    }
}
