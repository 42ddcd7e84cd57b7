// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.Inspector.Delivery;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.internal.bridge.DeliveryTrace;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.EventOutcome;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that an entity's trace tells a fallback, a discard and a queue's item from a success. */
abstract class EventOutcomeScenarios<T> extends MaxAttemptsFixture<T> {

    private UnaryOperator<Storage<T>> interception = store -> store;

    abstract Storage<T> newStore();

    @Override
    Link<T> connect() {
        return new Link<>(interception.apply(newStore()), () -> {});
    }

    @Override
    void write(T tx, String id, String line) {}

    @Override
    List<String> journal(String id) {
        throw new UnsupportedOperationException("these tests keep no journal");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_fallback_shows_with_its_attempts_and_its_cause_until_an_erasure(boolean transactional) throws Exception {
        start(withFallback(transactional, 3).retrySchedule(SOON));
        append("7");
        awaitFallbacks("7/1");

        assertThat(node.inspect().deliveries(order("7")))
                .containsExactly(new Delivery(CHILD, 1, Delivery.State.FELL_BACK));
        EventOutcome outcome = trace().summary().orElseThrow();
        assertThat(outcome.label()).isEqualTo("fell back after 3 attempts");
        assertThat(outcome.cause()).isEqualTo(declined("7/1", 3));
        assertThat(outcome.at()).isNotNull();

        append("7");
        await().until(() -> trace().delivery().equals(new Delivery(CHILD, 2, Delivery.State.APPLIED)));
        assertThat(trace().summary()).isEmpty();
        assertThat(trace().outcomes()).containsExactly(outcome);

        node.erase(order("7"));
        assertThat(trace().outcomes())
                .containsExactly(new EventOutcome(null, 1, outcome.state(), 3, outcome.at(), null));
    }

    @Test
    void the_transaction_of_the_fallback_stores_its_outcome() throws Exception {
        CountDownLatch checked = new CountDownLatch(1);
        interception = store -> Parts.intercept(store, Cursors.class, "advance", call -> {
            if (call.argument(0) instanceof Cursors.Checkpoint && !fallbacks.isEmpty()) {
                checked.await();
            }
            return call.proceed();
        });
        start(withFallback(true, 1));
        append("7");

        try {
            await().until(() -> trace().delivery().appliedVersion() == 1);
            assertThat(labels()).containsExactly("1 fell back after 1 attempt");
        } finally {
            checked.countDown();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_failing_fallback_has_no_outcome_and_adds_no_attempt(boolean transactional) throws Exception {
        handler = event -> Outcome.park("the card is stolen");
        breakFallback();
        start(withFallback(transactional, 3).retrySchedule(NEVER));
        append("7");
        awaitParked("7", 2);
        assertThat(labels()).isEmpty();

        fixFallback();
        requeue("7");

        awaitFallbacks("7/1");
        assertThat(labels()).containsExactly("1 fell back after 1 attempt");
        assertThat(trace().outcomes().get(0).cause()).contains("the card is stolen");
    }

    @Test
    void a_rebuild_replaces_the_outcomes() throws Exception {
        handler = event -> event.entity().id().equals("7") ? decline(event) : Outcome.applied();
        start(withFallback(true, 2).retrySchedule(SOON));
        append("7");
        awaitFallbacks("7/1");

        node.rebuilds().start(CHILD);
        awaitFallbacks("7/1", "7/1");
        assertThat(trace().outcomes()).extracting(EventOutcome::cause).containsExactly(declined("7/1", 4));
        await().until(() -> node.rebuilds().latest(CHILD).orElseThrow().state().isOver());

        handler = event -> Outcome.applied();
        node.rebuilds().start(CHILD);
        await().until(() -> trace().delivery().state() == Delivery.State.APPLIED);
        assertThat(labels()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "transactional", "concurrent", "latestOnly"})
    void the_events_of_a_discarded_entity_stay_discarded_after_a_success_and_a_restart(String kind) throws Exception {
        handler = event -> event.version() < 3 ? Outcome.park("no such product") : Outcome.applied();
        ChildSpec<T> child = switch (kind) {
            case "transactional" -> child(true);
            case "concurrent" -> child(true).concurrency(4);
            case "latestOnly" -> child(false).latestOnly();
            default -> child(false);
        };
        start(child);
        append("7");
        awaitParked("7", 1);
        append("7");
        await().until(() -> node.children()
                .parked(CHILD, order("7"))
                .filter(one -> one.waiting() == 2 && one.version() == (child.isLatestOnly() ? 2 : 1))
                .isPresent());

        node.children().discard(CHILD, order("7"));
        awaitSettled();
        assertThat(trace().summary()).map(EventOutcome::label).contains("discarded");
        start(child);
        append("7");

        await().until(() -> trace().delivery().appliedVersion() == 3);
        assertThat(labels()).containsExactly("1 discarded", "2 discarded");
        assertThat(trace().outcomes())
                .anyMatch(one -> String.valueOf(one.cause()).contains("no such product"));
        assertThat(trace().summary()).isEmpty();
    }

    @Test
    void a_queue_shows_the_most_urgent_state_of_its_instances() throws Exception {
        start(ChildSpec.<T>named(CHILD).of("orders").queue());
        append("8");
        await().until(() ->
                DeliveryTrace.read(node.inspect(), order("8")).get(0).hasNoItem());
        Queue queue = node.queue(CHILD);
        queue.register(List.of(
                InstanceSpec.of("billing").fromBeginning(),
                InstanceSpec.of("mail").fromBeginning()));
        append("7");
        await().untilAsserted(() -> assertThat(labels()).containsExactly("billing 1 waiting", "mail 1 waiting"));

        for (int i = 0; i < 2; i++) {
            queue.acknowledge(queue.claim("billing", 1, Duration.ofMinutes(1)));
        }
        await().until(() ->
                trace().summary().map(EventOutcome::label).orElse("").equals("waiting"));
        await().until(() -> {
            queue.fail(queue.claim("mail", 1, Duration.ofMinutes(1)), "HTTP 410");
            return queue.dead("mail", 2).size() == 2;
        });
        assertThat(labels()).containsExactly("billing 1 done", "mail 1 dead");
        assertThat(trace().summary()).map(EventOutcome::cause).contains("HTTP 410");

        queue.discard(queue.dead("mail", 2));
        assertThat(trace().summary()).map(EventOutcome::label).contains("discarded");
        queue.remove("mail");
        assertThat(trace().summary()).map(EventOutcome::label).contains("done");
    }

    DeliveryTrace trace() {
        return DeliveryTrace.read(node.inspect(), order("7")).get(0);
    }

    List<String> labels() {
        return trace().outcomes().stream()
                .map(one -> (one.instance() == null ? "" : one.instance() + " ") + one.version() + " " + one.label())
                .toList();
    }
}
