// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Rate;
import dev.fanout.RateLimits;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks both bounds of a rate through restarts, changed rates and failures. */
@Tag("long")
class RateLimitRecoveryTest extends VirtualScene {
    private final List<Long> calls = new ArrayList<>();
    private final List<VirtualPlatform> platforms = new ArrayList<>();

    private final class Partner implements Projection {
        @Override
        public Outcome apply(Event event) {
            calls.add(time.nanoTime());
            return event.entity().id().startsWith("poison") ? Outcome.park("poison") : Outcome.applied();
        }

        @Override
        public void reset() {}
    }

    @ParameterizedTest
    @CsvSource({"1/min, 10, false", "1/min, 25, true", "20/min, 2, false", "10/s, 3, false"})
    void a_projection_keeps_its_rate_in_a_restart_loop(String text, int lifetime, boolean killed) {
        Rate rate = Rate.parse(text);
        Fanout<MemoryTransaction> node = projection(rate);
        backlog(node, 500);
        for (int i = 0; i < 15; i++) {
            time.pass(Duration.ofSeconds(lifetime));
            if (killed) {
                platforms.get(i).stop();
            } else {
                node.close();
            }
            node = projection(rate);
        }

        double permitted = 15 * lifetime * rate.eventsPerSecond();
        assertThat((double) calls.size()).isBetween(0.8 * permitted, permitted + 2);
    }

    @Test
    void a_rebuild_keeps_its_rate_in_a_restart_loop() {
        UnaryOperator<ChildSpec<MemoryTransaction>> spec =
                child -> child.projection(new Partner()).rebuildRate(Rate.perMinute(2));
        Fanout<MemoryTransaction> node = node(spec);
        backlog(node, 20);
        time.pass(Duration.ofSeconds(3));
        calls.clear();
        node.rebuilds().start("partner");
        for (int i = 0; i < 14; i++) {
            time.pass(Duration.ofSeconds(10));
            node.close();
            node = node(spec);
        }

        assertCalls(5, Duration.ofSeconds(30));
    }

    @Test
    void a_consumer_keeps_its_rate_in_a_restart_loop() {
        backlog(queue(Rate.perMinute(2)), 20);
        for (int i = 0; i < 14; i++) {
            try (Fanout<MemoryTransaction> consumer = Fanout.builder(connect()).build()) {
                consumer.queue("partner").consume(ConsumerSpec.of(item -> new Partner().apply(item.event())));
                time.pass(Duration.ofSeconds(10));
            }
        }

        assertCalls(5, Duration.ofSeconds(30));
    }

    @Test
    void handovers_lose_no_permit_and_the_nodes_take_turns() {
        Rate rate = Rate.perMinute(6);
        Fanout<MemoryTransaction> first = projection(rate);
        backlog(first, 100);
        for (int i = 0; i < 8; i++) {
            Fanout<MemoryTransaction> second = projection(rate);
            time.pass(Duration.ofSeconds(7));
            second.close();
        }
        assertCalls(6, Duration.ofSeconds(10));

        projection(rate);
        projection(rate);
        time.pass(MINUTE.multipliedBy(3));
        assertCalls(24, Duration.ofSeconds(10));
        assertThat(first.status().children()).allMatch(partition -> partition.applied() >= 3);
    }

    @Test
    void changing_the_rate_grants_no_extra_permit() {
        Fanout<MemoryTransaction> node = projection(Rate.perMinute(1));
        backlog(node, 50);
        for (int i = 0; i < 20; i++) {
            time.pass(Duration.ofSeconds(4));
            node.rateLimits().set(RateLimits.Target.ofChild("partner"), Rate.perMinute(2 - i % 2));
        }

        assertCalls(3, Duration.ofSeconds(30));
    }

    @Test
    void a_consumer_that_returns_late_holds_no_old_permit() {
        Fanout<MemoryTransaction> node = queue(Rate.perMinute(6));
        Queue own = node.queue("partner");
        backlog(node, 10);
        time.pass(SECOND);
        own.acknowledge(own.claim("a", 1, MINUTE));
        assertThat(own.claim("a", 1, MINUTE)).isEmpty();
        time.pass(MINUTE);

        assertThat(own.acknowledge(own.claim("a", 1, MINUTE)).lost()).isEmpty();
        assertThat(own.claim("a", 1, MINUTE)).isEmpty();
    }

    @Test
    void a_claim_that_finds_nothing_does_not_use_up_the_permit() {
        Fanout<MemoryTransaction> node = queue(Rate.perMinute(1));
        node.queue("partner").consume(ConsumerSpec.of(item -> {
            calls.add(time.nanoTime());
            return Outcome.retry(Duration.ofSeconds(70));
        }));
        backlog(node, 1);
        time.pass(Duration.ofSeconds(160));

        assertCalls(3, MINUTE);
    }

    @Test
    void the_events_behind_a_poison_event_count_once() {
        Fanout<MemoryTransaction> node = projection(Rate.perSecond(200));
        append(
                node,
                IntStream.range(0, 1_500)
                        .mapToObj(n -> (n % 5 == 0 ? "poison" : "e") + n)
                        .toArray(String[]::new));
        time.passUntil(() -> !calls.isEmpty(), MINUTE);
        time.pass(Duration.ofSeconds(5));

        assertThat(calls.size()).isBetween(950, 1_040);
    }

    private void assertCalls(int count, Duration interval) {
        assertThat(calls).hasSize(count);
        for (int i = 1; i < count; i++) {
            assertThat(Duration.ofNanos(calls.get(i) - calls.get(i - 1))).isGreaterThan(interval.minusMillis(300));
        }
    }

    private void backlog(Fanout<MemoryTransaction> node, int events) {
        append(node, IntStream.range(0, events).mapToObj(n -> "e" + n).toArray(String[]::new));
    }

    private Fanout<MemoryTransaction> queue(Rate rate) {
        Fanout<MemoryTransaction> node = node(child -> child.queue().instanceRate(rate));
        node.queue("partner").register(InstanceSpec.of("a"));
        time.pass(Duration.ofSeconds(2));
        return node;
    }

    private Fanout<MemoryTransaction> projection(Rate rate) {
        return node(child -> child.projection(new Partner()).rate(rate));
    }

    private Fanout<MemoryTransaction> node(UnaryOperator<ChildSpec<MemoryTransaction>> child) {
        VirtualPlatform platform = time.another();
        platforms.add(platform);
        Fanout<MemoryTransaction> node =
                Fanout.builder(database.connect(platform)).nodeName("node-" + platforms.size()).stream(
                                "assets", stream -> stream.entities("asset").partitions(4))
                        .child("partner", spec -> child.apply(spec.of("assets")))
                        .build();
        node.start();
        return node;
    }
}
