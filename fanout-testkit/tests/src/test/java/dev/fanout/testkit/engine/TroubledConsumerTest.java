// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue.Item;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Consumers whose handlers fail or hang, or whose database is away. A call that lets time pass is one that takes that long. */
@Tag("long")
class TroubledConsumerTest extends QueueScene {

    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration LEASE = Duration.ofSeconds(10);

    private final List<String> handled = new ArrayList<>();
    private Runnable duringTheFirst = () -> {};

    @BeforeEach
    void register() {
        start();
        queue.register(InstanceSpec.of("x").inFlight(10));
    }

    private Consumer consume(int concurrency) {
        return queue.consume(
                ConsumerSpec.of(this::handle).concurrency(concurrency).lease(LEASE));
    }

    private Outcome handle(Item item) {
        String name = item.event().entity().id() + "/" + item.event().version();
        if (down || broken.contains(name) || broken.contains(item.instance())) {
            throw new IllegalStateException("no");
        }
        handled.add(name);
        if (handled.size() == 1) {
            duringTheFirst.run();
        }
        return Outcome.applied();
    }

    @Test
    void nothing_is_begun_whose_lease_may_be_over() {
        change("a", "a", "a");
        duringTheFirst = () -> {
            database.crash(0);
            time.pass(LEASE.plus(SECOND));
        };
        consume(3);
        time.pass(LEASE);
        assertThat(handled).containsExactly("a/1");

        database.restart();
        time.pass(UNDECIDED);
        assertThat(handled).endsWith("a/1", "a/2", "a/3");
    }

    @Test
    void a_stop_while_the_database_is_away_begins_nothing_more_and_strands_nothing() {
        change("a");
        Consumer consumer = consume(1);
        duringTheFirst = () -> {
            append(EntityRef.of("asset", "b"), "asset.changed");
            time.pass(SECOND.dividedBy(2));
            database.crash(0);
            consumer.stop(SECOND);
            database.restart();
        };
        time.pass(UNDECIDED);
        assertThat(consumer.stop(LEASE)).isTrue();
        assertThat(handled).containsExactly("a/1");
        assertThat(queue.claim(10, LEASE)).hasSize(1);
    }

    @Test
    void what_waits_behind_a_long_call_is_left_to_other_consumers() {
        List<Item> free = new ArrayList<>();
        change("a");
        duringTheFirst = () -> {
            change("b");
            time.pass(SECOND.multipliedBy(2));
            free.addAll(queue.claim(10, LEASE));
        };
        consume(1);
        time.pass(LEASE.dividedBy(2));
        assertThat(free).hasSize(1);

        change("c");
        assertThat(handled).containsExactly("a/1", "c/1");
    }

    @Test
    void a_handler_that_is_always_slow_is_not_claimed_for_in_vain() {
        List<Integer> attempts = new ArrayList<>();
        change("a", "b", "c", "d", "e", "f");
        queue.consume(ConsumerSpec.of(item -> {
            attempts.add(item.attempt());
            time.pass(SECOND.multipliedBy(3));
            return Outcome.applied();
        }));
        time.pass(SECOND.multipliedBy(19));
        assertThat(attempts).hasSize(6).endsWith(1, 1, 1);
    }

    @Test
    void the_time_in_which_nothing_came_does_not_count_against_an_item() {
        consume(1);
        time.pass(UNDECIDED.plus(SECOND));
        down = true;
        change("a");
        time.pass(UNDECIDED.minus(LEASE));
        assertThat(queue.dead("x", 10)).isEmpty();
    }

    @Test
    void a_broken_item_keeps_its_place_on_a_quiet_queue() {
        broken.addAll(List.of("a/1", "a/2"));
        change("a", "a", "a");
        consume(1);
        time.passUntil(() -> !handled.isEmpty(), Duration.ofMinutes(20));
        assertThat(handled).isEmpty();
        broken.clear();
        time.pass(Duration.ofMinutes(20));
        assertThat(handled).containsExactly("a/1", "a/2", "a/3");
    }

    @ParameterizedTest
    @CsvSource({"default, 0", "other, 0", "other, 50"})
    void instances_whose_items_all_fail_make_no_other_wait(String tenant, int more) {
        broken.add("x");
        for (int i = 0; i < more; i++) {
            broken.add("x" + i);
            queue.register(InstanceSpec.of("x" + i));
        }
        change("a", "b");
        queue.register(InstanceSpec.of(tenant, "sound"));
        consume(1);
        time.pass(UNDECIDED);

        append(new EntityRef(tenant, "asset", "c"), "asset.changed");
        time.pass(Duration.ofMillis(50));
        assertThat(handled).containsExactly("c/1");
    }

    @Test
    void in_an_outage_few_of_many_instances_are_tried() {
        queue.register(IntStream.range(0, 2_000)
                .mapToObj(i -> InstanceSpec.of("x" + i))
                .toList());
        change("a");
        AtomicInteger calls = new AtomicInteger();
        queue.consume(
                ConsumerSpec.of(item -> Outcome.failed(new IllegalStateException("down " + calls.incrementAndGet()))));
        time.pass(UNDECIDED);
        assertThat(calls).hasValueBetween(2, 320);
    }

    @Test
    void an_interrupt_that_a_call_leaves_behind_meets_no_other() {
        List<Boolean> interrupted = new ArrayList<>();
        change("a", "a");
        queue.consume(ConsumerSpec.of(item -> {
                    interrupted.add(Thread.interrupted());
                    if (item.event().version() == 1) {
                        Thread.currentThread().interrupt();
                    }
                    return Outcome.applied();
                })
                .concurrency(2));
        time.pass(SECOND);
        assertThat(interrupted).containsExactly(false, false);
    }

    @Test
    void instances_that_are_only_put_off_in_an_outage_are_not_tried_without_end() {
        queue.register(
                IntStream.range(0, 100).mapToObj(i -> InstanceSpec.of("x" + i)).toList());
        change("a");
        AtomicInteger calls = new AtomicInteger();
        queue.consume(ConsumerSpec.of(item -> calls.incrementAndGet() <= 3
                ? Outcome.failed(new IllegalStateException("down"))
                : Outcome.retry(SECOND)));
        time.pass(UNDECIDED);
        assertThat(calls).hasValueBetween(4, 320);
    }

    @Test
    void nothing_dies_of_an_outage_in_which_each_call_takes_minutes_to_fail() {
        queue.register(InstanceSpec.of("y"));
        change("a");
        AtomicInteger calls = new AtomicInteger();
        queue.consume(ConsumerSpec.of(item -> {
            if (calls.incrementAndGet() > 24) {
                return handle(item);
            }
            time.pass(Duration.ofSeconds(130));
            throw new IllegalStateException("timed out");
        }));
        time.passUntil(() -> handled.size() == 2, Duration.ofHours(2));

        assertThat(handled).containsExactly("a/1", "a/1");
    }
}
