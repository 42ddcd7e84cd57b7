// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Consumers with failing items, in the cases that the flow simulation does not draw. Settings are the defaults. */
@Tag("long")
class ConsumerFlowTest extends VirtualScene {

    private final Set<String> handled = new HashSet<>();
    private final Map<String, Integer> calls = new HashMap<>();
    private final List<String> givenUp = new ArrayList<>();
    private Fanout<MemoryTransaction> fanout;
    private Queue queue;
    private boolean down = true;

    private void start(InstanceSpec instance) {
        fanout = build(time.another());
        queue = fanout.queue("jobs");
        queue.register(instance);
        fanout.start();
        time.pass(Duration.ofSeconds(3));
    }

    private Fanout<MemoryTransaction> build(VirtualPlatform process) {
        return Fanout.builder(database.connect(process)).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child("jobs", c -> c.of("assets").queue())
                .listener(new FanoutListener() {
                    @Override
                    public void gaveUp(String child, String instance, Event event, Outcome failure) {
                        givenUp.add(
                                child + "/" + instance + "/" + event.entity().id());
                    }
                })
                .build();
    }

    private Outcome handle(Queue.Item item) {
        String id = item.event().entity().id();
        calls.merge(id, 1, Integer::sum);
        if (id.startsWith("dead") || (down && id.startsWith("mail"))) {
            return Outcome.failed(new ConnectException("refused"));
        }
        if (id.startsWith("poison")) {
            return Outcome.failed(new IllegalStateException("bug"));
        }
        handled.add(id);
        return Outcome.applied();
    }

    private static String[] ids(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toArray(String[]::new);
    }

    private void healthyTraffic(int events, Duration interval) {
        for (int i = 0; i < events; i++) {
            append(fanout, "good");
            time.pass(interval);
        }
    }

    @Test
    void the_later_items_of_failing_entities_do_not_fill_an_instance() {
        start(InstanceSpec.of("worker").depthLimit(20));
        queue.consume(ConsumerSpec.of(this::handle));
        for (int i = 0; i < 40; i++) {
            append(fanout, "dead" + i % 3, "a" + i, "b" + i, "c" + i);
            time.pass(SECOND);
            assertThat(queue.instances(1).get(0).state()).isEqualTo(Queue.State.FLOWING);
        }

        assertThat(handled).hasSize(120);
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void an_idle_process_takes_over_an_item_that_another_cannot_handle(boolean unknown, boolean oneInstance) {
        start(InstanceSpec.of("worker"));
        ConsumerSpec unable = ConsumerSpec.of(
                item -> unknown ? Outcome.unknown("revision 2") : Outcome.failed(new ConnectException("refused")));
        queue.consume(unable);
        append(fanout, "a");
        time.pass(Duration.ofMinutes(5));

        Fanout<MemoryTransaction> other = build(time.another());
        other.start();
        ConsumerSpec able = ConsumerSpec.of(this::handle);
        other.queue("jobs").consume(oneInstance ? able.instance("worker") : able);
        time.pass(Duration.ofMinutes(2));

        assertThat(handled).containsExactly("a");
    }

    @Test
    void an_outage_saturates_an_instance_until_it_ends() {
        start(InstanceSpec.of("worker").depthLimit(20));
        queue.consume(ConsumerSpec.of(this::handle));
        append(fanout, ids("mail", 300));
        time.pass(Duration.ofMinutes(20));

        assertThat(queue.instances(1).get(0).state()).isEqualTo(Queue.State.SATURATED);
        assertThat(queue.depths(1).get(0).items()).isLessThanOrEqualTo(120);
        down = false;
        time.pass(Duration.ofMinutes(2));
        assertThat(handled).hasSize(300);
    }

    @Test
    void hundreds_of_items_that_fail_beside_healthy_ones_do_not_fill_an_instance() {
        start(InstanceSpec.of("worker").depthLimit(20));
        queue.consume(ConsumerSpec.of(this::handle));
        for (int i = 0; i < 300; i++) {
            append(fanout, "dead" + i, "good" + i);
        }
        time.pass(MINUTE);

        assertThat(handled).hasSize(300);
    }

    @Test
    void a_requeued_item_waits_neither_for_other_retries_nor_for_their_pause() {
        start(InstanceSpec.of("worker"));
        queue.consume(ConsumerSpec.of(item ->
                down && item.event().entity().id().equals("repaired") ? Outcome.park("rejected") : handle(item)));
        append(fanout, "repaired");
        append(fanout, ids("dead", 100));
        time.pass(HOUR);
        // The pause between retries is ten seconds by now, and has just begun.
        Map<String, Integer> before = Map.copyOf(calls);
        time.passUntil(() -> !calls.equals(before), MINUTE);

        down = false;
        queue.requeue("worker");
        time.pass(Duration.ofSeconds(6));
        assertThat(handled).containsExactly("repaired");
    }

    @Test
    void requeued_poison_items_do_not_delay_the_repaired_ones() {
        start(InstanceSpec.of("worker"));
        queue.consume(ConsumerSpec.of(item -> down ? Outcome.park("rejected") : handle(item)));
        append(fanout, ids("poison", 200));
        append(fanout, ids("good", 20));
        time.pass(MINUTE);
        assertThat(queue.dead("worker", 1_000)).hasSize(220);

        down = false;
        queue.requeue("worker");
        time.pass(Duration.ofSeconds(5));
        assertThat(handled).hasSize(20);
        time.pass(MINUTE);
        assertThat(queue.status("worker").orElseThrow().retrying()).isEqualTo(200);
    }

    @Test
    void slow_retries_leave_most_of_a_single_place_in_flight_to_healthy_items() {
        start(InstanceSpec.of("worker"));
        append(fanout, ids("dead", 30));
        append(fanout, ids("good", 300));
        queue.consume(ConsumerSpec.of(item -> {
                    time.pass(item.event().entity().id().startsWith("dead") ? SECOND : Duration.ofMillis(200));
                    return handle(item);
                })
                .concurrency(16));

        // The first attempts need 90 seconds, and retries may add a third.
        time.passUntil(() -> handled.size() == 300, Duration.ofSeconds(125));
        assertThat(handled).hasSize(300);
    }

    @Test
    void skipped_items_after_a_run_of_failures_are_claimed_in_batches() {
        start(InstanceSpec.of("worker").inFlight(100));
        append(fanout, ids("dead", 10));
        append(fanout, ids("skipped", 200));
        time.pass(SECOND);
        Set<Long> depths = new HashSet<>();
        queue.consume(ConsumerSpec.of(item -> {
            depths.add(queue.depths(1).get(0).items());
            return item.event().entity().id().startsWith("dead") ? handle(item) : Outcome.skip("not ours");
        }));
        time.pass(Duration.ofMillis(100));

        assertThat(queue.depths(1).get(0).items()).isEqualTo(10);
        assertThat(depths).as("the depths between acknowledgements").hasSizeLessThan(50);
    }

    @Test
    void items_on_a_long_schedule_follow_the_first_that_succeeds() {
        start(InstanceSpec.of("worker"));
        queue.consume(ConsumerSpec.of(this::handle));
        append(fanout, "dead");
        for (int i = 0; i < 20; i++) {
            append(fanout, "mail" + i);
            healthyTraffic(10, Duration.ofSeconds(3));
        }
        healthyTraffic(120, Duration.ofSeconds(10));
        handled.clear();
        down = false;
        time.passUntil(() -> !handled.isEmpty(), HOUR);
        int deadCalls = calls.get("dead");
        time.pass(SECOND);

        assertThat(handled).hasSize(20);
        assertThat(calls.get("dead")).isLessThanOrEqualTo(deadCalls + 1);
    }

    @Test
    void a_recovery_does_not_shorten_a_delay_that_the_handler_chose() {
        start(InstanceSpec.of("worker"));
        queue.consume(ConsumerSpec.of(item -> {
            Outcome outcome = handle(item);
            return item.attempt() == 2 && item.event().entity().id().equals("dead") ? Outcome.retry(HOUR) : outcome;
        }));
        append(fanout, "dead", "mail");
        healthyTraffic(60, SECOND);
        down = false;
        time.pass(Duration.ofMinutes(5));

        assertThat(handled).contains("mail");
        assertThat(calls).containsEntry("dead", 2);
    }

    @ParameterizedTest
    @CsvSource({"poison, good", "good, poison"})
    void a_poison_item_beside_one_good_item_is_not_given_up_and_a_fix_delivers_it(String first, String second) {
        start(InstanceSpec.of("worker"));
        queue.consume(ConsumerSpec.of(this::handle));
        append(fanout, first, second);
        time.pass(Duration.ofSeconds(130));

        assertThat(queue.dead("worker", 9)).isEmpty();
        assertThat(givenUp).isEmpty();
        fanout.close();
        build(time.another()).queue("jobs").consume(ConsumerSpec.of(item -> {
            handled.add(item.event().entity().id());
            return Outcome.applied();
        }));
        time.pass(MINUTE);
        assertThat(handled).containsExactlyInAnyOrder("good", "poison");
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "8, 1", "8, 3"})
    void items_that_kill_the_process_take_no_other_along(int concurrency, int killers) {
        start(InstanceSpec.of("worker").inFlight(50));
        append(fanout, ids("killer", killers));
        append(fanout, ids("good", 39));
        for (int restarts = 0; restarts < 20; restarts++) {
            VirtualPlatform process = time.another();
            build(process)
                    .queue("jobs")
                    .consume(ConsumerSpec.of(item -> {
                                if (item.event().entity().id().startsWith("killer")) {
                                    process.stop();
                                }
                                return Outcome.applied();
                            })
                            .concurrency(concurrency));
            time.pass(Duration.ofSeconds(40));
            process.stop();
        }

        assertThat(queue.dead("worker", 50))
                .extracting(dead -> dead.item().event().entity().id())
                .containsExactlyInAnyOrder(ids("killer", killers));
        assertThat(queue.depths(1).get(0).items()).isZero();
    }
}
