// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Queue;
import dev.fanout.internal.bridge.EngineAccess;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator's process, which declares nothing, reads what follows for a failing event and retries it. */
abstract class RetryNowScenarios<T> extends MaxAttemptsFixture<T> {

    private Fanout<T> tool() {
        return Fanout.builder(connect().store().asStore()).build();
    }

    @Test
    void the_outlook_follows_the_stored_limit_and_schedule() throws Exception {
        start(withFallback(false, 3).retrySchedule(NEVER, NEVER.multipliedBy(2)));
        append("7");
        ParkedEntity parked = awaitParked("7", 1);
        try (Fanout<T> tool = tool()) {
            awaitOutlook(tool, "attempt 1 of 3, next retry in 1h, then the fallback");
            assertThat(tool.children().nextRetry(CHILD, order("7")))
                    .contains(parked.lastTriedAt().plus(NEVER));

            tool.children().retryNow(CHILD, order("7"));
            awaitOutlook(tool, "attempt 2 of 3, next retry in 2h, then the fallback");
            assertThat(EngineAccess.of(tool.children()).requeueWarning(CHILD, order("7")))
                    .contains("attempt 3 of 3", "goes to the fallback");

            tool.children().retryNow(CHILD, order("7"));
            awaitFallbacks("7/1");
            assertThat(attempts("7/1")).containsExactly(1, 2, 3);
            assertThat(tool.children().nextRetry(CHILD, order("7"))).isEmpty();
        }
    }

    @Test
    void a_release_without_the_schedule_ends_the_announced_retries() throws Exception {
        settings = settings.undecidedFor(SOON).attempts(1);
        start(child(false).retrySchedule(NEVER));
        append("7");
        try (Fanout<T> tool = tool()) {
            await().until(() -> tool.children().nextRetry(CHILD, order("7")).isPresent());

            start(child(false));

            await().untilAsserted(() ->
                    assertThat(outlook(tool)).singleElement().asString().startsWith("fanout has given up"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"backoff", "strict", "outage", "requested pause"})
    void an_event_that_is_not_parked_is_retried_at_once(String wait) throws Exception {
        settings = settings.retryBackoffCap(NEVER).retryBackoff(NEVER);
        AtomicBoolean broken = new AtomicBoolean(true);
        handler = event -> !broken.get()
                ? Outcome.applied()
                : switch (wait) {
                    case "outage" -> throw new OutageException("the gateway is down", null);
                    case "requested pause" -> Outcome.retry(NEVER);
                    default -> decline(event);
                };
        start(wait.equals("strict") ? child(false).strictOrder() : child(false));
        append("7");
        await().until(() -> node.status().allChildren().get(0).failure().isPresent());
        try (Fanout<T> tool = tool()) {
            tool.children().retryNow(CHILD, order("7"));
            await().until(() -> attempts("7/1").size() == 2);
            await().until(() -> link.store().leases().survey().asked().isEmpty());

            broken.set(false);
            tool.children().retryNow(CHILD, order("7"));

            awaitSettled();
            assertThat(attempts("7/1")).hasSize(3);
        }
    }

    @Test
    void a_queue_requeues_exactly_the_given_dead_items() throws Exception {
        start(ChildSpec.<T>named(CHILD).of("orders").queue());
        Queue queue = node.queue(CHILD);
        queue.register(List.of(InstanceSpec.of("erp"), InstanceSpec.of("crm")));
        append("7", "8");
        var consumer = queue.consume(ConsumerSpec.of(item -> Outcome.park("HTTP 503")));
        List<Queue.Dead> dead = await().until(() -> queue.allDead(9), items -> items.size() == 4);
        consumer.close();
        List<Queue.Dead> chosen = dead.stream()
                .filter(item -> item.item().event().entity().equals(order("7")))
                .toList();

        assertThat(queue.requeue(chosen)).isEqualTo(2);
        assertThat(queue.requeue(chosen)).isZero();
        assertThat(queue.claim("erp", 9, Duration.ofMinutes(1)))
                .extracting(item -> name(item.event()))
                .containsExactly("7/1");
        assertThat(queue.requeueAllUntil(Instant.EPOCH)).isZero();
        assertThat(queue.requeueUntil(EntityRef.DEFAULT_TENANT, "erp", Instant.MAX))
                .isOne();
        assertThat(queue.requeueAllUntil(Instant.MAX)).isOne();
    }

    private void awaitOutlook(Fanout<T> tool, String expected) {
        await().untilAsserted(() -> assertThat(outlook(tool)).containsExactly(expected));
    }

    private List<String> outlook(Fanout<T> tool) {
        return EngineAccess.of(tool.children()).outlooks(CHILD, null, List.of(order("7"))).values().stream()
                .map(outlook -> outlook.describe())
                .toList();
    }
}
