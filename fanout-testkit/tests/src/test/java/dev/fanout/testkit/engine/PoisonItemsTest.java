// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Policy;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Queue.Item;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Poison items and outages of a queue's handler, with default settings, on virtual time. */
@Tag("long")
class PoisonItemsTest {

    private static final String QUEUE = "reviews";
    private static final int GOOD = 20;

    private final VirtualPlatform time = VirtualPlatform.seeded(42);
    private final MemoryDatabase database =
            MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z")));
    private final List<Integer> depths = new ArrayList<>();
    private Fanout<MemoryTransaction> fanout;
    private Queue queue;
    private Duration timeToFail = Duration.ZERO;
    private boolean down;
    private int calls;
    private int handled;

    @BeforeEach
    void start() {
        fanout = build(time.another());
        queue = fanout.queue(QUEUE);
        fanout.start();
        time.pass(Duration.ofSeconds(3));
    }

    private Fanout<MemoryTransaction> build(VirtualPlatform platform) {
        return Fanout.builder(database.connect(platform)).stream("assets", s -> s.entities("asset"))
                .child(QUEUE, c -> c.of("assets").queue())
                .listener(new FanoutListener() {
                    @Override
                    public void depth(String queue, String tenant, String instance, int depth) {
                        depths.add(depth);
                    }
                })
                .build();
    }

    private Outcome handle(Item item) {
        calls++;
        if (down || item.event().entity().id().startsWith("poison")) {
            if (!timeToFail.isZero()) {
                time.pass(timeToFail);
            }
            throw new IllegalStateException("refused");
        }
        handled++;
        return Outcome.applied();
    }

    private void register(int instances, Policy policy) {
        queue.register(IntStream.range(0, instances)
                .mapToObj(i -> InstanceSpec.of("x" + i).policy(policy))
                .toList());
    }

    private void append(String prefix, int entities) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < entities; i++) {
                fanout.append(tx, Append.to("asset", prefix + i).event("changed", null));
            }
            tx.commit();
        }
        time.pass(Duration.ofSeconds(1));
    }

    private void assertHandledWithin(int items, Duration limit) {
        time.passUntil(() -> handled == items, limit);
        assertThat(handled).isEqualTo(items);
    }

    @ParameterizedTest
    @CsvSource({
        "2, 1, FIFO, 1, 1",
        "3, 1, LIFO, 1, 1",
        "50, 1, FIFO, 1, 5",
        "50, 1, FIFO, 8, 5",
        "50, 1, LIFO, 1, 5",
        "50, 1, RANDOM, 1, 5",
        "2, 30, FIFO, 1, 3",
        "50, 30, FIFO, 1, 20",
        "50, 30, LIFO, 8, 20",
        "200, 1, FIFO, 1, 90"
    })
    void good_items_flow_past_poison_items(int poison, int instances, Policy policy, int concurrency, int seconds) {
        register(instances, policy);
        append("poison", policy == Policy.LIFO ? 0 : poison);
        append("good", GOOD);
        append("poison", policy == Policy.LIFO ? poison : 0);
        queue.consume(ConsumerSpec.of(this::handle).concurrency(concurrency));

        assertHandledWithin(GOOD * instances, Duration.ofSeconds(seconds));
    }

    @Test
    void good_items_flow_past_poison_items_that_are_slow_to_fail() {
        timeToFail = Duration.ofSeconds(3);
        register(1, Policy.FIFO);
        append("poison", 30);
        append("good", GOOD);
        queue.consume(ConsumerSpec.of(this::handle));

        assertHandledWithin(GOOD, Duration.ofMinutes(3));
    }

    @Test
    void a_consumer_of_one_instance_gets_past_poison_entities_with_several_events() {
        register(1, Policy.FIFO);
        append("poison", 3);
        append("poison", 3);
        queue.consume(ConsumerSpec.of(this::handle).instance("x0"));
        time.pass(Duration.ofMinutes(5));
        append("good", GOOD);

        assertHandledWithin(GOOD, Duration.ofSeconds(2));
    }

    @Test
    void poison_items_are_retried_ever_more_rarely_on_a_queue_that_has_become_quiet_and_it_stays_healthy() {
        register(1, Policy.FIFO);
        append("poison", 3);
        append("good", GOOD);
        queue.consume(ConsumerSpec.of(this::handle));
        time.pass(Duration.ofMinutes(2));
        assertThat(fanout.status().isHealthy()).isTrue();

        time.pass(Duration.ofMinutes(20));
        int before = calls;
        time.pass(Duration.ofMinutes(20));
        assertThat(calls - before).isBetween(3, 9);
        assertThat(queue.dead("x0", 10)).isEmpty();
        assertThat(fanout.status().isHealthy()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"3, 1", "600, 1", "100, 20"})
    void an_outage_kills_nothing_is_probed_ever_more_rarely_and_ends_by_itself(int entities, int instances) {
        register(instances, Policy.FIFO);
        down = true;
        append("good", entities);
        queue.consume(ConsumerSpec.of(this::handle));
        time.pass(Duration.ofMinutes(1));
        assertThat(calls).isLessThan(300);
        time.pass(Duration.ofMinutes(20));
        assertThat(calls).isLessThan(1_300);

        down = false;
        assertHandledWithin(entities * instances, Duration.ofMinutes(3));
    }

    @Test
    void a_starved_queue_is_unhealthy_in_every_process_until_an_item_succeeds() {
        starve(build(time.another()));
        assertThat(fanout.status().children().get(0).failure().orElseThrow().cause())
                .contains("starved", "refused");

        append("good", 1);
        time.pass(Duration.ofSeconds(2));
        assertThat(fanout.status().isHealthy()).isTrue();
    }

    @Test
    void a_consumer_that_stops_withdraws_its_report() {
        starve(fanout).stop(Duration.ofSeconds(1));
        assertThat(fanout.status().isHealthy()).isTrue();
    }

    @Test
    void the_report_of_a_consumer_that_was_killed_expires() {
        VirtualPlatform process = time.another();
        starve(build(process));
        process.shutdown(Duration.ZERO);
        time.pass(Duration.ofSeconds(90));
        assertThat(build(time.another()).status().isHealthy()).isTrue();
    }

    private Consumer starve(Fanout<MemoryTransaction> consuming) {
        register(1, Policy.FIFO);
        append("poison", 2);
        Consumer consumer = consuming.queue(QUEUE).consume(ConsumerSpec.of(this::handle));
        time.pass(Duration.ofSeconds(25));
        assertThat(fanout.status().isHealthy()).isTrue();
        for (int i = 0; i < 20; i++) {
            time.pass(Duration.ofSeconds(10));
            assertThat(fanout.status().isHealthy()).isFalse();
        }
        return consumer;
    }

    @Test
    void depth_is_reported_by_a_process_that_has_never_claimed() {
        register(1, Policy.FIFO);
        append("good", 3);
        time.pass(Duration.ofSeconds(2));
        assertThat(depths).endsWith(3);
    }
}
