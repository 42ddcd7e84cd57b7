// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue.Item;
import dev.fanout.Settings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Queue consumers whose handler turns slow after a fast run has made the claims large. */
@Tag("long")
class SlowConsumerTest extends QueueScene {

    private static final int ITEMS = 200;
    private static final int FAST_CALLS = 130;

    private final List<Item> calls = new ArrayList<>();

    private void enqueue(int entities) {
        start();
        queue.register(InstanceSpec.of("x").inFlight(ITEMS));
        change(IntStream.range(0, ITEMS).mapToObj(i -> "e" + i % entities).toArray(String[]::new));
    }

    @ParameterizedTest
    @CsvSource({"1, 50", "1, 200", "1, 60000", "3, 200", "200, 200", "200, 60000"})
    void a_crash_would_repeat_at_most_a_second_of_finished_calls(int entities, long millis) {
        enqueue(entities);
        List<Integer> unacknowledged = new ArrayList<>();
        queue.consume(ConsumerSpec.of(item -> {
            if (calls.size() >= FAST_CALLS) {
                time.pass(Duration.ofMillis(millis));
                int acknowledged = ITEMS - (int) queue.depths(1).get(0).items();
                unacknowledged.add(calls.size() - Math.max(FAST_CALLS, acknowledged));
            }
            calls.add(item);
            return Outcome.applied();
        }));
        time.passUntil(() -> calls.size() == ITEMS, Duration.ofHours(2));

        assertThat(unacknowledged).isNotEmpty().allMatch(items -> items * millis <= 1_000);
        assertThat(calls).extracting(item -> item.event().id()).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @CsvSource({"1, 200", "1, 60000", "200, 200", "200, 60000"})
    void a_stop_starts_no_call_repeats_none_and_counts_no_failure(int entities, long millis) {
        enqueue(entities);
        AtomicReference<Consumer> consumer = new AtomicReference<>();
        List<Item> free = new ArrayList<>();
        consumer.set(queue.consume(ConsumerSpec.of(item -> {
            calls.add(item);
            if (calls.size() == FAST_CALLS) {
                consumer.get().stop(Duration.ZERO);
                time.pass(Duration.ofMillis(millis));
                free.addAll(queue.claim(ITEMS, Duration.ofMinutes(1)));
            }
            return Outcome.applied();
        })));
        time.passUntil(() -> calls.size() >= FAST_CALLS, Duration.ofMinutes(2));
        assertThat(consumer.get().stop(Duration.ofSeconds(1))).isTrue();

        assertThat(calls).hasSize(FAST_CALLS);
        assertThat(free).as("released during the last call").hasSize(entities == 1 ? 0 : ITEMS - FAST_CALLS);
        free.addAll(queue.claim(ITEMS, Duration.ofMinutes(1)));
        // The items of one entity are claimed one by one once they wait behind a renewed lease or a failure.
        int claimable = entities == 1 ? 1 : ITEMS - FAST_CALLS;
        assertThat(free).hasSize(millis == 200 ? ITEMS - FAST_CALLS : claimable);
        assertThat(queue.depths(1).get(0).items()).isEqualTo(ITEMS - FAST_CALLS);

        // The items still have all of their attempts.
        for (int failures = 1; failures < Settings.defaults().attempts(); failures++) {
            queue.fail(free, "refused");
            time.pass(Duration.ofMinutes(2));
            free.clear();
            free.addAll(queue.claim(ITEMS, Duration.ofMinutes(1)));
        }
        assertThat(free).hasSize(claimable);
    }
}
