// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ClosedException;
import dev.fanout.CodecException;
import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Queue.Item;
import dev.fanout.UnknownChildException;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Consumers with real threads, from the line of an instance to its acknowledgement. */
@Timeout(120)
@Tag("long")
class ConsumerTest extends ThreadedScene {

    private static final String QUEUE = "reviews";
    private static final String TENANT = EntityRef.DEFAULT_TENANT;
    private static final Duration LEASE = Duration.ofMinutes(1);

    private final List<String> seen = new CopyOnWriteArrayList<>();
    private final Map<String, Integer> depths = new ConcurrentHashMap<>();
    private final List<String> dead = new CopyOnWriteArrayList<>();
    private Fanout<MemoryTransaction> fanout;
    private Queue queue;

    @BeforeEach
    void start() {
        fanout = started(builder -> builder.child(QUEUE, c -> c.of("assets").queue())
                .child("others", c -> c.of("assets").queue())
                .listener(new FanoutListener() {
                    @Override
                    public void depth(String queue, String tenant, String instance, int items) {
                        depths.put(instance, items);
                    }

                    @Override
                    public void itemDead(String queue, String tenant, String instance, String cause) {
                        dead.add(instance + ": " + cause);
                    }
                }));
        queue = fanout.queue(QUEUE);
    }

    /** Appends events of entities, and waits until they are in their lines. */
    private void change(String... entities) throws Exception {
        Appended last = null;
        for (String entity : entities) {
            last = append(fanout, Append.to("asset", entity).event("asset.changed", 1));
            assertThat(fanout.awaitApplied(QUEUE, last, LONG)).isEqualTo(Applied.APPLIED);
        }
    }

    private Outcome see(Item item) {
        seen.add(item.instance() + ":" + item.event().entity().id()
                + item.event().version());
        return Outcome.applied();
    }

    private void awaitEmpty() {
        await().atMost(LONG)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> queue.depths(TENANT, 100).stream().allMatch(one -> one.items() == 0));
    }

    @Test
    void a_consumer_works_off_every_instance_and_what_comes_later() throws Exception {
        queue.register(List.of(InstanceSpec.of("x"), InstanceSpec.of("y")));
        change("a", "a");
        try (Consumer consumer = queue.consume(ConsumerSpec.of(this::see).concurrency(4))) {
            awaitEmpty();
            change("a", "b");
            awaitEmpty();
            assertThat(consumer.stop(LONG)).isTrue();
        }
        assertThat(seen.stream().filter(one -> one.startsWith("x:a"))).containsExactly("x:a1", "x:a2", "x:a3");
        assertThat(seen).hasSize(8).doesNotHaveDuplicates();
    }

    @Test
    void one_that_is_rejected_dies_and_comes_again_when_asked_to() throws Exception {
        queue.register(InstanceSpec.of("x").inFlight(10));
        Map<String, Boolean> broken = new ConcurrentHashMap<>(Map.of("a", true));
        queue.consume(ConsumerSpec.of(item -> {
            if (broken.containsKey(item.event().entity().id())) {
                return Outcome.park("no such reviewer");
            }
            return see(item);
        }));
        change("a");
        while (queue.dead(TENANT, "x", 10).isEmpty()) {
            change("b");
        }

        assertThat(queue.dead(TENANT, "x", 10)).singleElement().satisfies(dead -> {
            assertThat(dead.item().event().entity().id()).isEqualTo("a");
            assertThat(dead.cause()).contains("no such reviewer");
        });
        broken.clear();
        assertThat(queue.requeue(TENANT, "x")).isEqualTo(1);
        awaitEmpty();
        assertThat(seen).contains("x:a1");
    }

    @Test
    void an_item_whose_payload_the_handler_can_not_read_is_retried_and_holds_up_no_other_entity() throws Exception {
        queue.register(InstanceSpec.of("x"));
        queue.consume(ConsumerSpec.of(item -> {
            if (item.event().entity().id().startsWith("odd")) {
                throw new IllegalStateException(new CodecException("not a number", new ArithmeticException()));
            }
            return see(item);
        }));
        change("odd1", "odd2", "b");
        await().atMost(LONG)
                .until(() -> !seen.isEmpty() && queue.status("x").orElseThrow().retrying() == 2);
        assertThat(seen).containsExactly("x:b1");
        assertThat(queue.status("x").orElseThrow().lastFailure()).contains("not a number");
        assertThat(queue.dead("x", 10)).isEmpty();
    }

    @Test
    void what_a_release_does_not_know_is_left_to_a_consumer_of_another() throws Exception {
        queue.register(InstanceSpec.of("x"));
        CountDownLatch met = new CountDownLatch(1);
        Consumer old = queue.consume(ConsumerSpec.of(item -> {
            met.countDown();
            return Outcome.unknown(item.event().type());
        }));
        change("a");
        assertThat(met.await(60, TimeUnit.SECONDS)).isTrue();
        assertThat(old.stop(LONG)).isTrue();
        assertThat(queue.dead(TENANT, "x", 10)).isEmpty();

        queue.consume(ConsumerSpec.of(this::see));
        awaitEmpty();
        assertThat(seen).containsExactly("x:a1");
    }

    @Test
    void the_listener_is_told_once_that_items_of_an_instance_are_dead_and_again_when_others_die_later()
            throws Exception {
        queue.register(InstanceSpec.of("x").inFlight(10));
        change("a", "b", "c");
        queue.consume(
                ConsumerSpec.of(item -> Outcome.park("no such " + item.event().entity())));
        await().atMost(LONG).until(() -> queue.dead("x", 10).size() == 3);
        await().atMost(LONG).until(() -> !dead.isEmpty());
        change("d");
        await().atMost(LONG).until(() -> queue.depths(1).get(0).dead() == 4 && depths.getOrDefault("x", 0) == 0);
        assertThat(dead).singleElement().asString().startsWith("x: no such");

        assertThat(queue.requeue("x")).isEqualTo(4);
        await().atMost(LONG).until(() -> dead.size() == 2);
    }

    @Test
    void whatever_a_handler_says_of_an_item_others_are_handled() throws Exception {
        queue.register(InstanceSpec.of("x").inFlight(10));
        queue.consume(ConsumerSpec.of(item -> switch (item.event().entity().id()) {
            case "endless" -> Outcome.retry(ChronoUnit.FOREVER.getDuration());
            case "mute" ->
                throw new IllegalStateException() {
                    private static final long serialVersionUID = 1;

                    @Override
                    public String getMessage() {
                        throw new NoClassDefFoundError("no message either");
                    }
                };
            default -> see(item);
        }));
        change("endless");
        await().atMost(LONG).until(() -> queue.status("x").orElseThrow().retrying() == 1);
        assertThat(queue.status("x").orElseThrow().lastFailure()).contains("use at most 365 days");
        change("mute", "b");
        await().atMost(LONG)
                .until(() -> !seen.isEmpty() && queue.status("x").orElseThrow().retrying() == 2);
        assertThat(seen).contains("x:b1");
    }

    @Test
    void in_an_outage_nothing_dies() throws Exception {
        queue.register(InstanceSpec.of("x").inFlight(10));
        change("a", "b", "c");
        CountDownLatch attempts = new CountDownLatch(30);
        Map<String, Boolean> down = new ConcurrentHashMap<>(Map.of("down", true));
        queue.consume(ConsumerSpec.of(item -> {
                    attempts.countDown();
                    return down.isEmpty() ? see(item) : Outcome.failed(new IllegalStateException("down"));
                })
                .concurrency(3));
        assertThat(attempts.await(60, TimeUnit.SECONDS)).isTrue();
        assertThat(queue.dead(TENANT, "x", 10)).isEmpty();
        down.clear();
        awaitEmpty();
        assertThat(seen).containsExactlyInAnyOrder("x:a1", "x:b1", "x:c1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a b c", "a a a"})
    void a_consumer_that_is_stopped_settles_what_it_handles_and_gives_back_the_rest(String entities) throws Exception {
        queue.register(InstanceSpec.of("x").inFlight(10));
        change(entities.split(" "));
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        Consumer consumer = queue.consume(ConsumerSpec.of(item -> {
            begun.countDown();
            go.await();
            return see(item);
        }));
        begun.await();
        assertThat(consumer.stop(Duration.ZERO)).isFalse();
        go.countDown();
        assertThat(consumer.stop(LONG)).isTrue();
        assertThat(seen).containsExactly("x:a1");
        assertThat(queue.claim(10, LEASE)).hasSize(2);
    }

    @Test
    void a_hand_that_is_free_looks_for_more_while_another_is_at_work() throws Exception {
        queue.register(InstanceSpec.of("x").inFlight(10));
        change("b");
        queue.release(queue.claim(1, LEASE), Duration.ofMillis(500));
        CountDownLatch other = new CountDownLatch(1);
        queue.consume(ConsumerSpec.of(item -> {
                    if (item.event().entity().id().equals("a")) {
                        assertThat(other.await(20, TimeUnit.SECONDS)).isTrue();
                    }
                    other.countDown();
                    return see(item);
                })
                .concurrency(2));
        change("a");
        awaitEmpty();
        assertThat(seen).containsExactlyInAnyOrder("x:a1", "x:b1");
    }

    @Test
    void what_a_detached_queue_has_left_can_be_worked_off_by_a_new_process() throws Exception {
        queue.register(InstanceSpec.of("x"));
        change("a", "b");
        fanout.children().detach(QUEUE);
        Queue left = started(builder -> builder).queue(QUEUE);
        left.consume(ConsumerSpec.of(this::see));
        awaitEmpty();
        assertThat(seen).containsExactly("x:a1", "x:b1");
    }

    @Test
    void a_closed_engine_has_no_consumers() throws Exception {
        queue.register(InstanceSpec.of("x"));
        change("a", "b", "c");
        queue.consume(ConsumerSpec.of(this::see));
        assertThat(fanout.close(LONG)).isTrue();
        assertThatThrownBy(() -> queue.claim(1, LEASE)).isInstanceOf(ClosedException.class);
    }

    @Test
    void what_is_claimed_by_hand_is_settled_by_hand() throws Exception {
        queue.register(List.of(InstanceSpec.of("x"), InstanceSpec.of("y")));
        change("a", "b");
        List<Item> both = queue.claim(10, LEASE);
        assertThat(both).extracting(Item::instance).containsExactlyInAnyOrder("x", "y");
        assertThat(queue.claim(10, LEASE)).isEmpty();
        assertThat(queue.extend(both, LEASE).complete()).isTrue();
        assertThat(queue.acknowledge(both).done()).isEqualTo(both);
        assertThat(queue.acknowledge(both).lost()).isEqualTo(both);

        List<Item> next = queue.claim(TENANT, "x", 10, LEASE);
        assertThat(next)
                .singleElement()
                .satisfies(item -> assertThat(item.event().entity().id()).isEqualTo("b"));
        assertThat(queue.release(next, Duration.ZERO).complete()).isTrue();
        assertThat(queue.claim(TENANT, "x", 10, LEASE))
                .extracting(Item::attempt)
                .containsExactly(2);
    }

    @Test
    void an_item_is_settled_with_the_queue_that_handed_it_out() throws Exception {
        Queue others = fanout.queue("others");
        queue.register(InstanceSpec.of("x"));
        others.register(InstanceSpec.of("x"));
        change("a");
        List<Item> mine = queue.claim("x", 1, LEASE);
        await().atMost(LONG).until(() -> others.depths(1).get(0).items() == 1);
        List<Item> both = List.of(others.claim("x", 1, LEASE).get(0), mine.get(0));

        assertThatThrownBy(() -> others.acknowledge(both))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("'others'", "'reviews'", "default/x");
        assertThatThrownBy(() -> others.release(both, Duration.ZERO)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> others.fail(both, "no")).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> others.extend(both, LEASE)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> others.acknowledge(Arrays.asList(both.get(0), null)))
                .isInstanceOf(NullPointerException.class)
                .hasMessage("items[1]");
        assertThat(others.acknowledge(both.subList(0, 1)).complete()).isTrue();
        assertThat(queue.acknowledge(mine).complete()).isTrue();
    }

    @Test
    void the_listener_is_told_when_a_depth_changes() throws Exception {
        queue.register(InstanceSpec.of("x"));
        assertThat(queue.claim(1, LEASE)).isEmpty();
        change("a");
        await().atMost(LONG).until(() -> depths.getOrDefault("x", 0) == 1);
        queue.acknowledge(queue.claim(1, LEASE));
        await().atMost(LONG).until(() -> depths.get("x") == 0);
    }

    @Test
    void the_listener_is_told_of_more_lines_than_are_counted_at_once() throws Exception {
        queue.register(
                IntStream.range(0, 150).mapToObj(i -> InstanceSpec.of("i" + i)).toList());
        assertThat(queue.claim(1, LEASE)).isEmpty();
        change("a");
        await().atMost(LONG).until(() -> depths.size() == 150);
    }

    @Test
    void a_consumer_may_be_waited_for_without_end() {
        Consumer consumer = queue.consume(ConsumerSpec.of(this::see));
        assertThatThrownBy(() -> consumer.stop(null))
                .isInstanceOf(NullPointerException.class)
                .hasMessage("timeout");
        assertThat(consumer.stop(ChronoUnit.FOREVER.getDuration())).isTrue();
    }

    @Test
    void what_can_not_be_meant_is_refused() {
        assertThatThrownBy(() -> queue.claim(1, Duration.ofSeconds(-1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("lease PT-1S");
        assertThatThrownBy(() -> queue.claim(0, LEASE)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> queue.release(List.of(), Duration.ofSeconds(-1)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> ConsumerSpec.of(this::see).lease(Duration.ZERO))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> ConsumerSpec.of(this::see).concurrency(0))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> ConsumerSpec.of(this::see).instance("x\0"))
                .isInstanceOf(IllegalArgumentException.class);
        Queue none = fanout.queue("nobody");
        assertThatThrownBy(() -> none.claim(1, LEASE))
                .isInstanceOf(UnknownChildException.class)
                .hasMessageContaining(QUEUE);
        assertThatThrownBy(() -> none.consume(ConsumerSpec.of(this::see))).isInstanceOf(UnknownChildException.class);
    }
}
