// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Generations;
import dev.fanout.InstanceSpec;
import dev.fanout.LagLimits;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Rate;
import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Target;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.UnknownChildException;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Measures rates in virtual time. */
@Tag("long")
class RateLimitTest extends VirtualScene {

    private static final Duration WINDOW = Duration.ofSeconds(10);
    private static final Target CHILD = Target.ofChild("partner");

    private record Call(long at, Event event) {}

    private final List<Call> calls = new ArrayList<>();
    private final List<VirtualPlatform> platforms = new ArrayList<>();
    private Function<Event, Outcome> handler = event -> Outcome.applied();
    private int partitions = 4;
    private int appended;

    private final class Partner implements Projection, Generations<Projection> {
        @Override
        public Outcome apply(Event event) {
            calls.add(new Call(time.nanoTime(), event));
            return handler.apply(event);
        }

        @Override
        public void reset() {}

        @Override
        public Projection open(int generation) {
            return this;
        }
    }

    @Test
    void the_rate_holds_while_a_node_joins_and_after_one_dies() {
        Fanout<MemoryTransaction> first = projection(Rate.perSecond(50));
        backlog(first, 3_000);
        time.pass(SECOND);
        assertThat(count(WINDOW)).isBetween(490L, 510L);

        projection(Rate.perSecond(50));
        assertThat(count(WINDOW)).isBetween(470L, 510L);
        assertThat(first.inspect().topology().children().get(0).owners().values().stream()
                        .distinct())
                .hasSize(2);

        platforms.get(1).stop();
        assertThat(count(WINDOW)).isBetween(470L, 510L);
        assertThat(count(WINDOW)).isBetween(490L, 510L);
    }

    @Test
    void one_busy_partition_gets_the_whole_rate_and_idle_time_builds_no_burst() {
        Fanout<MemoryTransaction> fanout = projection(Rate.perSecond(50));
        projection(Rate.perSecond(50));
        backlog(fanout, 3);
        time.pass(MINUTE);

        append(fanout, IntStream.range(0, 700).mapToObj(n -> "busy").toArray(String[]::new));
        time.passUntil(() -> calls.size() > 3, MINUTE);

        assertThat(calls.size() - 3 + count(Duration.ofMillis(100))).isEqualTo(10);
        assertThat(count(WINDOW)).isBetween(490L, 510L);
    }

    @Test
    void a_low_rate_is_spaced_evenly_across_nodes_and_restarts() {
        Fanout<MemoryTransaction> first = projection(Rate.perMinute(10));
        projection(Rate.perMinute(10));
        backlog(first, 100);
        assertThat(count(MINUTE.multipliedBy(2))).isBetween(20L, 21L);

        first.close();
        projection(Rate.perMinute(10));
        assertThat(count(MINUTE)).isBetween(8L, 10L);

        for (int i = 1; i < calls.size(); i++) {
            assertThat(Duration.ofNanos(calls.get(i).at() - calls.get(i - 1).at()))
                    .isGreaterThan(Duration.ofMillis(5_700));
        }
    }

    @Test
    void the_partitions_of_a_node_get_equal_shares() {
        Fanout<MemoryTransaction> fanout = projection(Rate.perSecond(3));
        backlog(fanout, 400);
        time.pass(Duration.ofSeconds(40));

        assertThat(fanout.status().children())
                .hasSize(4)
                .allSatisfy(partition -> assertThat(partition.applied()).isBetween(27L, 33L));
    }

    @Test
    void filtered_events_need_no_permits() {
        Fanout<MemoryTransaction> fanout =
                node(child -> child.projection(new Partner()).filter("wanted").rate(Rate.perSecond(1)));
        backlog(fanout, 2_000);
        append(fanout, "wanted-1", "wanted-2");
        time.pass(Duration.ofSeconds(4));

        assertThat(calls).hasSize(2);
        assertThat(fanout.status().isDrained()).isTrue();
    }

    @Test
    void retries_count_and_a_poison_event_is_parked_under_a_backlog() {
        partitions = 1;
        handler = event -> event.entity().id().equals("e3")
                ? Outcome.failed(new IllegalStateException("poison"))
                : Outcome.applied();
        Fanout<MemoryTransaction> fanout = projection(Rate.perSecond(2));
        backlog(fanout, 500);

        assertThat(count(MINUTE)).isBetween(110L, 121L);
        assertThat(fanout.children().parked("partner"))
                .singleElement()
                .satisfies(parked -> assertThat(parked.entity().id()).isEqualTo("e3"));
    }

    @Test
    void a_poison_event_is_found_in_a_batch_that_fails_as_a_whole() {
        partitions = 1;
        Fanout<MemoryTransaction> fanout =
                node(child -> child.rate(Rate.perSecond(50)).transactional((event, tx) -> {
                    calls.add(new Call(time.nanoTime(), event));
                    if (event.entity().id().equals("e3")) {
                        throw new IllegalStateException("poison");
                    }
                    return Outcome.applied();
                }));
        backlog(fanout, 3_000);

        assertThat(count(Duration.ofSeconds(40))).isBetween(1_800L, 2_010L);
        assertThat(fanout.children().parked("partner")).hasSize(1);
    }

    @Test
    void an_outage_and_the_requeue_of_parked_events_stay_within_the_rate() {
        handler = event -> Outcome.failed(new IllegalStateException("down"));
        Fanout<MemoryTransaction> fanout = projection(Rate.perSecond(2));
        backlog(fanout, 60);
        assertThat(count(WINDOW)).isBetween(4L, 21L);

        handler = event -> Outcome.park("rejected");
        time.passUntil(() -> fanout.children().parked("partner").size() == 60, HOUR);
        handler = event -> Outcome.applied();
        fanout.children().requeue("partner");

        assertThat(count(WINDOW)).isBetween(18L, 22L);
        time.pass(MINUTE);
        assertThat(fanout.children().parked("partner")).isEmpty();
    }

    @Test
    void a_latest_only_child_does_not_starve_its_busiest_entity() {
        partitions = 1;
        Fanout<MemoryTransaction> fanout =
                node(child -> child.projection(new Partner()).latestOnly().rate(Rate.perSecond(1)));
        for (int i = 0; i < 20; i++) {
            append(fanout, "busy", "a" + i, "b" + i, "busy");
            time.pass(SECOND);
        }

        assertThat(calls)
                .filteredOn(call -> call.event().entity().id().equals("busy"))
                .hasSizeGreaterThan(2);
    }

    @Test
    void an_operator_overrides_the_rate_until_it_is_reset() {
        Fanout<MemoryTransaction> node = projection(Rate.perHour(1));
        Fanout<MemoryTransaction> operator = Fanout.builder(connect()).build();
        backlog(node, 1_000);
        assertThat(count(WINDOW)).isEqualTo(1);

        operator.rateLimits().set(CHILD, Rate.perSecond(20));
        time.pass(Duration.ofSeconds(3));
        assertThat(count(WINDOW)).isBetween(195L, 205L);

        node.close();
        projection(Rate.perHour(1));
        time.pass(SECOND);
        assertThat(count(WINDOW)).isBetween(195L, 205L);
        assertThat(operator.rateLimits().list())
                .containsExactly(new Limit(CHILD, Rate.perSecond(20), Optional.of(Rate.perHour(1)), true, true));

        assertThat(operator.rateLimits().reset(CHILD)).isTrue();
        assertThat(operator.rateLimits().reset(CHILD)).isFalse();
        time.pass(Duration.ofSeconds(3));
        assertThat(count(WINDOW)).isZero();
    }

    @Test
    void the_lowest_rate_that_a_live_node_declares_applies() {
        Fanout<MemoryTransaction> slow = projection(Rate.perSecond(10));
        Fanout<MemoryTransaction> fast = projection(Rate.perSecond(20));
        Fanout<MemoryTransaction> unlimited = node(child -> child.projection(new Partner()));
        time.pass(Duration.ofSeconds(3));
        backlog(unlimited, 1_000);
        assertThat(count(WINDOW)).isBetween(95L, 105L);

        // Only the node without a rate can react meanwhile, and it must keep the other node's limit.
        platforms.get(1).stop();
        slow.close();
        assertThat(count(Duration.ofSeconds(3))).isLessThan(70);
        platforms.get(1).resume();
        time.pass(Duration.ofSeconds(3));
        assertThat(count(WINDOW)).isBetween(190L, 210L);

        fast.close();
        time.pass(Duration.ofSeconds(4));
        assertThat(calls).hasSize(1_000);
        assertThat(unlimited.rateLimits().list()).isEmpty();
    }

    @Test
    void a_growing_backlog_is_throttled_and_not_stuck_until_it_holds_the_log() {
        Fanout<MemoryTransaction> node = projection(Rate.perMinute(2));
        Fanout<MemoryTransaction> observer = Fanout.builder(connect())
                .lagLimits(LagLimits.defaults().stuck(MINUTE))
                .build();
        for (int i = 0; i < 10; i++) {
            backlog(node, 20);
            time.pass(Duration.ofSeconds(30));
            assertThat(node.status().isHealthy()).isTrue();
            assertThat(observer.status().isHealthy()).isTrue();
        }
        assertThat(observer.inspect().problems(observer.status()))
                .singleElement()
                .satisfies(problem -> {
                    assertThat(problem.kind()).isEqualTo("throttled");
                    assertThat(problem.summary()).contains("partner is throttled to 2/min");
                    assertThat(problem.remedy()).contains("`fanout rate set partner 4/min`");
                });
        assertThat(node.status().children())
                .allMatch(partition -> partition.failure().isEmpty());

        time.pass(Duration.ofMinutes(45));
        assertThat(node.inspect().problems(node.status()))
                .extracting(Status.Problem::kind)
                .containsExactly("throttled");
        time.pass(Duration.ofMinutes(15));
        assertThat(node.inspect().problems(node.status()))
                .extracting(Status.Problem::kind)
                .containsExactly("log_held", "throttled");
    }

    @Test
    void a_paused_child_is_not_throttled() {
        Fanout<MemoryTransaction> node = projection(Rate.perHour(1));
        backlog(node, 20);
        time.pass(WINDOW);
        node.children().pause("partner");

        assertThat(node.rateLimits().list()).noneMatch(Limit::throttled);
    }

    @Test
    void a_rebuild_shares_the_rate_of_the_child_unless_it_has_its_own() {
        Fanout<MemoryTransaction> fanout = projection(Rate.perSecond(50));
        backlog(fanout, 1_000);
        time.pass(Duration.ofSeconds(25));
        fanout.rebuilds().start("partner");
        time.passUntil(() -> calls.size() > 1_000, MINUTE);
        assertThat(count(WINDOW)).isBetween(480L, 510L);

        fanout.rateLimits().set(Target.ofRebuild("partner"), Rate.perSecond(10));
        time.pass(Duration.ofSeconds(2));
        assertThat(count(WINDOW)).isBetween(95L, 105L);
        time.pass(Duration.ofSeconds(12));
        assertThat(fanout.inspect().problems(fanout.status()))
                .anySatisfy(problem -> assertThat(problem.summary()).contains("throttled to 10/s"));
        time.pass(MINUTE);
        assertThat(fanout.rebuilds().latest("partner").orElseThrow().state()).isEqualTo(Rebuild.State.DONE);
    }

    @Test
    void a_throttled_generation_catches_up_and_does_not_slow_the_serving_one() {
        Fanout<MemoryTransaction> fanout =
                node(child -> child.projection(new Partner()).rebuildRate(Rate.perSecond(20)));
        backlog(fanout, 400);
        time.pass(Duration.ofSeconds(3));
        fanout.rebuilds().start("partner", Rebuilds.Option.BESIDE);
        time.pass(Duration.ofSeconds(3));
        backlog(fanout, 200);

        assertThat(count(WINDOW, Event::replayed)).isBetween(190L, 210L);
        assertThat(calls).filteredOn(call -> !call.event().replayed()).hasSize(600);
        for (int i = 0; i < 60; i++) {
            backlog(fanout, 5);
            time.pass(SECOND);
        }
        assertThat(fanout.rebuilds().latest("partner").orElseThrow().state()).isEqualTo(Rebuild.State.DONE);
        assertThat(count(WINDOW)).isZero();
    }

    @Test
    void the_rate_holds_across_a_repartitioning() {
        Fanout<MemoryTransaction> fanout = projection(Rate.perSecond(20));
        backlog(fanout, 100);
        time.pass(SECOND);
        fanout.repartition("assets", 7);
        backlog(fanout, 500);

        assertThat(count(WINDOW)).isBetween(150L, 205L);
        assertThat(count(WINDOW)).isBetween(195L, 205L);
    }

    @Test
    void a_child_stream_is_limited() {
        Fanout<MemoryTransaction> fanout =
                Fanout.builder(connect()).stream("assets", stream -> stream.entities("asset")).stream(
                                "copy", stream -> stream)
                        .child(
                                "partner",
                                child -> child.of("assets").stream("copy").rate(Rate.perSecond(20)))
                        .child("reader", child -> child.of("copy").projection(new Partner()))
                        .build();
        fanout.start();
        backlog(fanout, 500);
        time.pass(SECOND);

        assertThat(count(WINDOW)).isBetween(195L, 205L);
    }

    @Test
    void each_instance_has_its_own_rate_for_all_consumers_together() {
        Fanout<MemoryTransaction> node = node(child ->
                child.queue().instanceRate(Rate.perSecond(10)).instanceRate("default", "slow", Rate.perMinute(30)));
        Fanout<MemoryTransaction> consumerOnly = Fanout.builder(connect()).build();
        Queue queue = node.queue("partner");
        queue.register(List.of(InstanceSpec.of("a").inFlight(8), InstanceSpec.of("b"), InstanceSpec.of("slow")));
        time.pass(SECOND);
        List<Queue.Item> items = new ArrayList<>();
        ConsumerSpec consumer = ConsumerSpec.of(item -> {
                    items.add(item);
                    return Outcome.applied();
                })
                .concurrency(4)
                .lease(SECOND);
        queue.consume(consumer);
        consumerOnly.queue("partner").consume(consumer);
        backlog(node, 600);
        time.pass(Duration.ofSeconds(3));

        items.clear();
        time.pass(WINDOW);
        assertThat(handled(items, "a")).isBetween(94L, 104L);
        assertThat(handled(items, "b")).isBetween(94L, 104L);
        assertThat(handled(items, "slow")).isEqualTo(5);
        assertThat(node.rateLimits().list()).hasSize(2).allMatch(Limit::throttled);

        node.rateLimits().set(Target.ofInstance("partner", "default", "slow"), Rate.perHour(2));
        node.close();
        time.pass(Duration.ofMinutes(10));
        assertThat(items).allMatch(item -> item.attempt() == 1);
        assertThat(handled(items, "slow")).isLessThan(10);
        assertThat(consumerOnly.inspect().queues().get(0).unclaimed()).isZero();
    }

    @Test
    void an_empty_instance_is_not_throttled_and_an_unlimited_one_is_not_delayed() {
        Fanout<MemoryTransaction> node = node(ChildSpec::queue);
        Queue queue = node.queue("partner");
        queue.register(List.of(
                InstanceSpec.of("limited").inFlight(50), InstanceSpec.of("free").inFlight(50)));
        node.rateLimits().set(Target.ofInstance("partner", "default", "limited"), Rate.perMinute(1));
        backlog(node, 1);
        time.pass(Duration.ofSeconds(2));
        queue.acknowledge(queue.claim(100, MINUTE));
        assertThat(queue.claim("limited", 100, MINUTE)).isEmpty();
        assertThat(node.rateLimits().list()).noneMatch(Limit::throttled);

        backlog(node, 30);
        time.pass(Duration.ofSeconds(2));
        assertThat(queue.claim(100, HOUR))
                .hasSize(30)
                .allMatch(item -> item.instance().equals("free"));
        time.pass(MINUTE.multipliedBy(2));
        assertThat(queue.claim("limited", 100, MINUTE)).hasSize(1);

        queue.remove("limited");
        assertThat(node.rateLimits().list()).isEmpty();
    }

    @Test
    void limits_that_cannot_apply_are_refused() {
        assertThatThrownBy(() -> node(child -> child.queue().rate(Rate.perSecond(1))))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("instanceRate");
        Fanout<MemoryTransaction> fanout = node(ChildSpec::queue);
        Rate rate = Rate.perSecond(1);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> fanout.rateLimits().set(CHILD, rate))
                .withMessageContaining("is a queue");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> fanout.rateLimits().set(Target.ofInstance("partner", "default", "x"), rate))
                .withMessageContaining("not registered");
        assertThatThrownBy(() -> fanout.rateLimits().set(Target.ofChild("typo"), rate))
                .isInstanceOf(UnknownChildException.class);
    }

    @Test
    void a_rate_is_parsed_from_its_text() {
        for (String text : List.of("50/s", "100/min", "1000/h", "5000/d", "300/15min", "7/90s")) {
            assertThat(Rate.parse(text)).hasToString(text);
        }
        assertThat(Rate.parse(" 100 / m ")).isEqualTo(Rate.perMinute(100));
        for (String text : List.of("", "50", "0/s", "-1/s", "1.5/s", "1/0s", "1/2d", "1/ms", "9999999999/s")) {
            assertThatIllegalArgumentException().as(text).isThrownBy(() -> Rate.parse(text));
        }
    }

    private static long handled(List<Queue.Item> items, String instance) {
        return items.stream().filter(item -> item.instance().equals(instance)).count();
    }

    private long count(Duration window) {
        return count(window, event -> true);
    }

    private long count(Duration window, Predicate<Event> counted) {
        int before = calls.size();
        time.pass(window);
        return calls.stream().skip(before).map(Call::event).filter(counted).count();
    }

    private void backlog(Fanout<MemoryTransaction> fanout, int events) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < events; i++) {
                fanout.append(tx, Append.to("asset", "e" + appended++).event("changed", null));
            }
            tx.commit();
        }
    }

    private Fanout<MemoryTransaction> projection(Rate rate) {
        return node(child -> child.projection(new Partner()).rate(rate));
    }

    private Fanout<MemoryTransaction> node(UnaryOperator<ChildSpec<MemoryTransaction>> child) {
        VirtualPlatform platform = time.another();
        platforms.add(platform);
        Fanout<MemoryTransaction> fanout =
                Fanout.builder(database.connect(platform)).nodeName("node-" + platforms.size()).stream(
                                "assets",
                                stream -> stream.entities("asset")
                                        .partitions(partitions)
                                        .retention(HOUR))
                        .filter("wanted", event -> event.entity().id().startsWith("wanted"))
                        .child("partner", spec -> child.apply(spec.of("assets")))
                        .build();
        fanout.start();
        return fanout;
    }
}
