// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.Fanout;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.testkit.TestTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Waits for deliveries in a test. {@link AutoConfigureFanout} provides it as a bean. */
public final class FanoutTester {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL = Duration.ofMillis(20);

    private final Supplier<Fanout<?>> fanout;
    private final ConsumedQueues queues;

    FanoutTester(Supplier<Fanout<?>> fanout, ConsumedQueues queues) {
        this.queues = queues;
        this.fanout = fanout;
    }

    /**
     * Calls {@link #awaitCaughtUp(Duration)} with a timeout of 30 seconds.
     *
     * @return the status afterwards
     */
    public Status awaitCaughtUp() {
        return awaitCaughtUp(TIMEOUT);
    }

    /**
     * Waits until every child of this application has processed every committed event that is due. It does not wait for a delay to
     * pass. A parked event counts as processed and shows in the returned status. A queue has caught up when its items are enqueued;
     * use {@link #awaitQueueEmpty} to wait for its consumers.
     *
     * @param timeout the maximum time to wait
     * @return the status afterwards
     * @throws AssertionError on timeout, with each lagging child and its last failure
     * @throws IllegalStateException if the calling thread is in a transaction
     */
    public Status awaitCaughtUp(Duration timeout) {
        return await("fanout has not caught up", timeout, fanout.get()::status, FanoutTester::backlog);
    }

    /**
     * Waits until all children have caught up and a queue has no waiting or claimed item, for the default tenant and for the tenants
     * that a {@code @FanoutConsumer} serves. Dead items do not count.
     *
     * @param queue the name of the queue
     * @param timeout the maximum time for each of the two waits
     * @throws AssertionError on timeout, with what still waits
     * @throws IllegalStateException if the calling thread is in a transaction
     */
    public void awaitQueueEmpty(String queue, Duration timeout) {
        awaitCaughtUp(timeout);
        Queue items = fanout.get().queue(queue);
        await(
                "queue '" + queue + "' is not empty",
                timeout,
                () -> queues.depths(items),
                depths -> depths.stream()
                        .filter(depth -> depth.items() > 0)
                        .map(depth -> "instance '" + depth.instance() + "' has " + depth.items() + " item(s)")
                        .toList());
    }

    /**
     * Makes all waiting timers and delayed events due earlier, and waits until those that are then due have been processed. No clock
     * changes. See {@link TestTime#advance}.
     *
     * @param by how much earlier
     * @return the status afterwards
     * @throws AssertionError if fanout does not catch up within 30 seconds, before or afterwards
     * @throws IllegalStateException if the calling thread is in a transaction
     */
    public Status advanceTime(Duration by) {
        awaitCaughtUp();
        return TestTime.advance(by, fanout.get());
    }

    private static <T> T await(String failure, Duration timeout, Supplier<T> read, Function<T, List<String>> backlog) {
        if (TransactionSynchronizationManager.isActualTransactionActive()) {
            throw new IllegalStateException("the test is in a transaction, and fanout delivers only committed events:"
                    + " remove @Transactional from the test, or commit with TestTransaction before waiting");
        }
        try {
            return Awaitility.await()
                    .pollInSameThread()
                    .dontCatchUncaughtExceptions()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(POLL)
                    .atMost(timeout)
                    .until(read::get, state -> backlog.apply(state).isEmpty());
        } catch (ConditionTimeoutException late) {
            T state = read.get();
            List<String> reasons = backlog.apply(state);
            if (reasons.isEmpty()) {
                return state;
            }
            throw new AssertionError(
                    failure + " after " + timeout.toMillis() + " ms:\n  " + String.join("\n  ", reasons), late);
        }
    }

    static List<String> backlog(Status status) {
        List<String> reasons = new ArrayList<>();
        if (status.waiting() > 0) {
            reasons.add(status.waiting()
                    + " event(s) wait in the outbox; is the context stopped, or fanout.append-only set?");
        }
        for (Status.Child child : status.children()) {
            if (child.lag().events() > 0) {
                reasons.add(
                        "child '" + child.child() + "' is " + child.lag().events() + " event(s) behind in partition "
                                + child.partition()
                                + child.failure()
                                        .map(last -> "; last failure: " + last.cause())
                                        .orElse(""));
            }
        }
        return reasons;
    }
}
