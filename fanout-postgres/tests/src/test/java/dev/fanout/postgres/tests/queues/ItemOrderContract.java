// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Children.DiscardResult;
import dev.fanout.CodecException;
import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.ItemRetries;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.internal.Parts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Order 7 is placed and then cancelled, and the consumer fails for "placed". The store shortens the pauses, so that days pass quickly. */
abstract class ItemOrderContract<T> {

    private static final EntityRef ORDER = EntityRef.of("order", "7");
    private static final Duration HOUR = Duration.ofHours(1);

    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final List<Duration> pauses = new CopyOnWriteArrayList<>();
    private final AtomicInteger failures = new AtomicInteger();
    private volatile Callable<Outcome> placed = () -> Outcome.failed(new IllegalStateException("status 500"));

    /** Pauses of this length or more are not shortened. */
    private volatile Duration realFrom = Duration.ofDays(1);

    private Storage<T> store;
    private Fanout<T> fanout;
    private Queue queue;

    abstract Storage<T> store();

    @AfterEach
    void close() {
        if (fanout != null) {
            fanout.close();
        }
    }

    @Test
    @Tag("core")
    void after_three_days_a_dead_item_holds_back_its_entity_until_it_is_requeued() throws Exception {
        start(child -> child, InstanceSpec.of("partner"));
        consume();
        awaitDead();
        append("8", "placed");
        append("7", "refunded");
        append("8", "cancelled");
        await(() -> handled.size() >= 2);

        assertThat(handled).containsExactly("8 placed", "8 cancelled");
        assertThat(pauses.stream().reduce(Duration.ZERO, Duration::plus))
                .isBetween(Duration.ofHours(70), Duration.ofHours(75));
        assertThat(problems()).contains("dead_queue_items");
        placed = Outcome::applied;
        queue.requeue("partner");
        await(() -> handled.size() == 5);
        assertThat(handled).endsWith("7 placed", "7 cancelled", "7 refunded");
    }

    @ParameterizedTest
    @ValueSource(strings = {"discard", "discardEvent", "erase"})
    void an_operator_releases_the_entity_of_a_dead_item(String action) throws Exception {
        start(child -> child.retrySchedule(Duration.ofHours(20)), InstanceSpec.of("partner"));
        consume();
        awaitDead();
        assertThat(handled).isEmpty();

        switch (action) {
            case "discard" ->
                assertThat(queue.discard(queue.dead("partner", 9))).isOne();
            case "discardEvent" -> assertThat(discardEvent(1)).isEqualTo(DiscardResult.DISCARDED);
            default -> fanout.erase(ORDER);
        }

        List<String> expected = action.equals("erase")
                ? List.of("7 order.deleted", "7 order.deleted", "7 order.deleted")
                : List.of("7 cancelled");
        await(() -> handled.equals(expected));
        assertThat(queue.dead("partner", 9)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_restart_retries_an_item_that_waits_for_hours(boolean undecodable) throws Exception {
        if (undecodable) {
            placed = () -> Outcome.failed(new CodecException("unknown constant", null));
        }
        // A payload that does not decode uses up no attempt.
        start(child -> undecodable ? child.maxAttempts(2) : child, InstanceSpec.of("partner"));
        Consumer old = awaitLongPause();
        placed = Outcome::applied;

        consume();

        await(() -> handled.size() == 2);
        assertThat(handled).containsExactly("7 placed", "7 cancelled");
        old.close();
    }

    @Test
    void a_consumer_that_stops_leaves_no_item_waiting_for_hours() throws Exception {
        start(child -> child, InstanceSpec.of("partner"));

        awaitLongPause().close();

        assertThat(queue.claim(9, HOUR)).extracting(item -> item.event().type()).containsExactly("placed");
    }

    @Test
    void an_item_that_is_being_retried_is_named_by_the_status_and_can_be_discarded() throws Exception {
        start(child -> child, InstanceSpec.of("partner"));
        awaitLongPause();
        assertThat(discardEvent(2)).isEqualTo(DiscardResult.NOT_FAILING);
        assertThat(store.itemRetries().stalled(1, Duration.ZERO, HOUR))
                .singleElement()
                .extracting(ItemRetries.Stalled::entity, ItemRetries.Stalled::version)
                .containsExactly(ORDER, 1L);

        assertThat(discardEvent(1)).isEqualTo(DiscardResult.DISCARDED);

        await(() -> handled.equals(List.of("7 cancelled")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void later_items_pass_one_that_the_application_has_rejected(boolean listed) throws Exception {
        placed = () -> listed ? Outcome.failed(new IllegalArgumentException("invalid")) : Outcome.park("invalid");
        start(child -> child.noRetryOn(IllegalArgumentException.class), InstanceSpec.of("partner"));
        consume();

        await(() -> handled.equals(List.of("7 cancelled")));
        assertThat(failures).hasValue(1);
        assertThat(queue.dead("partner", 9)).hasSize(1);
    }

    @Test
    void later_items_pass_one_that_has_used_up_max_attempts_and_an_outage_uses_none() throws Exception {
        placed = () -> Outcome.failed(
                failures.get() == 1 ? new OutageException("down", null) : new IllegalStateException("declined"));
        start(child -> child.maxAttempts(3), InstanceSpec.of("partner"));
        consume();

        await(() -> handled.equals(List.of("7 cancelled")));
        assertThat(failures).hasValue(4);
        assertThat(pauses).containsExactly(Duration.ofSeconds(5), Duration.ofSeconds(10));
        assertThat(queue.dead("partner", 9)).hasSize(1);
    }

    @Test
    void later_items_pass_one_that_was_failed_manually() throws Exception {
        start(child -> child, InstanceSpec.of("partner"));
        await(() -> {
            List<Queue.Item> items = queue.claim(1, HOUR);
            items.forEach(item -> handled.add(item.event().type()));
            queue.fail(items, "refused");
            return handled.contains("cancelled");
        });

        assertThat(queue.dead("partner", 9)).hasSize(1);
    }

    @Test
    void an_unordered_instance_retries_for_three_days_and_holds_nothing_back() throws Exception {
        start(child -> child, InstanceSpec.of("partner").policy(InstanceSpec.Policy.LIFO));
        consume();
        awaitDead();
        append("7", "refunded");

        await(() -> handled.contains("7 refunded"));
        assertThat(failures).hasValueGreaterThan(55);
    }

    @Test
    void a_fallback_is_refused() {
        assertThatThrownBy(() ->
                        start(child -> child.maxAttempts(3).fallback((event, cause) -> {}), InstanceSpec.of("partner")))
                .hasMessageContaining("remove the fallback");
    }

    private void start(UnaryOperator<ChildSpec<T>> options, InstanceSpec instance) throws Exception {
        store = store();
        Storage<T> hurried = Parts.intercept(store, Claims.class, "hold", call -> {
            Holding how = call.argument(1);
            if (how.inFlight() || how.after().toSeconds() < 5) {
                return call.proceed();
            }
            Duration after = how.after().compareTo(realFrom) < 0 ? Duration.ZERO : how.after();
            List<Claims.Claim> lost = store.claims()
                    .hold(
                            call.argument(0),
                            new Holding(false, after, how.failed(), how.attempts(), how.cause(), how.mark()));
            pauses.add(how.after());
            return lost;
        });
        fanout = Fanout.builder(hurried.asStore())
                .settings(Engines.BRISK
                        .leaseLength(Duration.ofSeconds(20))
                        .pollInterval(Duration.ofMillis(20))
                        .retryBackoff(Duration.ofMillis(2))
                        .retryBackoffCap(Duration.ofMillis(10))
                        .undecidedFor(Duration.ofSeconds(1)))
                .stream("orders", s -> s.entities("order"))
                .child("hooks", c -> options.apply(c.of("orders").queue()))
                .build();
        queue = fanout.queue("hooks");
        queue.register(instance);
        append("7", "placed");
        append("7", "cancelled");
        fanout.start();
    }

    private Consumer consume() {
        return queue.consume(ConsumerSpec.of(item -> {
            String event = item.event().entity().id() + " " + item.event().type();
            Outcome outcome = event.equals("7 placed") ? placed.call() : Outcome.applied();
            if (outcome.acknowledged()) {
                handled.add(event);
            } else {
                failures.incrementAndGet();
            }
            return outcome;
        }));
    }

    private Consumer awaitLongPause() {
        realFrom = HOUR;
        Consumer consumer = consume();
        await(() -> pauses.contains(HOUR));
        assertThat(handled).isEmpty();
        return consumer;
    }

    private void awaitDead() {
        await(() -> !queue.dead("partner", 9).isEmpty());
    }

    private DiscardResult discardEvent(long version) {
        return fanout.children().discardEvent("hooks", ORDER, version, Engines.PATIENCE);
    }

    private List<String> problems() {
        return fanout.inspect().problems(fanout.status()).stream()
                .map(problem -> problem.kind())
                .toList();
    }

    private void append(String order, String type) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", order).eventJson(type, "{}")));
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .pollInterval(Duration.ofMillis(20))
                .atMost(Engines.PATIENCE)
                .until(condition);
    }
}
