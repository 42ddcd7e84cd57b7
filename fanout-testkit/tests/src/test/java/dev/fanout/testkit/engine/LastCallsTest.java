// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ClosedException;
import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The only node stops while a consumer's call runs. The call then appends, and waits for a projection. */
@Timeout(120)
class LastCallsTest extends ThreadedScene {

    private final CountDownLatch inCall = new CountDownLatch(1);
    private final CountDownLatch release = new CountDownLatch(1);
    private final List<Applied> results = new CopyOnWriteArrayList<>();
    private final AtomicInteger slowCalls = new AtomicInteger();
    private Fanout<MemoryTransaction> fanout;
    private Consumer consumer;

    @BeforeEach
    void startACall() throws Exception {
        fanout =
                started(builder -> builder.child("payments", c -> c.of("assets").queue())
                        .child(
                                "slow",
                                c -> c.of("assets").filter(Filter.type("slow")).projection(event -> {
                                    slowCalls.incrementAndGet();
                                    Thread.sleep(2_000); // simulated work
                                    return Outcome.applied();
                                })));
        fanout.queue("payments").register(InstanceSpec.of("all"));
        consumer = fanout.queue("payments").consume(ConsumerSpec.of(item -> {
            inCall.countDown();
            release.await();
            Appended paid = append(fanout, Append.to("asset", "a").event("paid", null));
            results.add(fanout.awaitApplied("search", paid, LONG));
            return Outcome.applied();
        }));
        append(fanout, Append.to("asset", "a").event("ordered", null));
        assertThat(inCall.await(LONG.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }

    @AfterEach
    void endTheCall() {
        release.countDown();
    }

    @Test
    void closeKeepsDeliveringUntilTheCallReturns() throws Exception {
        assertThat(releaseDuring(() -> fanout.close(LONG.multipliedBy(2)))).isTrue();

        assertThat(results).containsExactly(Applied.APPLIED);
        assertThatThrownBy(fanout::status).isInstanceOf(ClosedException.class);
        assertThat(started(builder -> builder).queue("payments").claim(10, LONG))
                .noneMatch(item -> item.event().type().equals("ordered"));
    }

    @Test
    void stopKeepsDeliveringForAConsumerThatIsStopping() throws Exception {
        assertThat(consumer.stop(Duration.ZERO)).isFalse();

        assertThat(releaseDuring(() -> fanout.stop(LONG.multipliedBy(2)))).isTrue();

        assertThat(results).containsExactly(Applied.APPLIED);
    }

    @Test
    void stopDoesNotWaitForAConsumerThatKeepsRunning() {
        assertThat(fanout.stop(Duration.ofDays(1))).isTrue();

        assertThat(fanout.close(Duration.ZERO)).isFalse();
    }

    @Test
    @Tag("long")
    void theNodeStillLeavesIfTheCallHangs() {
        assertThat(fanout.close(Duration.ofSeconds(2))).isFalse();

        assertThat(Storage.of(database.connect()).leases().survey().nodes()).isEmpty();
    }

    @Test
    @Tag("long")
    void noProjectionStartsACallThatTheTimeoutWouldInterrupt() throws Exception {
        Appended slow = append(fanout, Append.to("asset", "a").event("slow", null));
        assertThat(fanout.awaitApplied("slow", slow, LONG)).isEqualTo(Applied.APPLIED);
        Fanout<MemoryTransaction> writer = built(builder -> builder);
        Thread closing = new Thread(() -> fanout.close(Duration.ofMillis(2_400)), "shutdown");

        closing.start();
        await().atMost(LONG).until(() -> !closing.isAlive() || closing.getState() == Thread.State.TIMED_WAITING);
        append(writer, Append.to("asset", "a").event("slow", null));
        closing.join();

        assertThat(slowCalls).hasValue(1);
    }

    private boolean releaseDuring(Callable<Boolean> shutdown) throws Exception {
        FutureTask<Boolean> inTime = new FutureTask<>(shutdown);
        Thread thread = new Thread(inTime, "shutdown");
        thread.start();
        await().atMost(LONG).until(() -> inTime.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
        release.countDown();
        return inTime.get();
    }
}
