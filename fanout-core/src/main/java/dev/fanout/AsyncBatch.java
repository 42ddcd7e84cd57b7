// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Sends one batch of an {@link AsyncSink}. The client's threads only add to {@link #answers}; the calling thread does
 * everything else.
 *
 * <p>The engine accepts only the outcomes of a prefix, and later acknowledgements survive only in memory. To keep them few,
 * nothing is sent behind a failure, or behind an unacknowledged event that has failed before. When time runs short, the
 * batch first completes the prefix up to the last event sent, and then only waits.
 */
final class AsyncBatch {

    private record Answer(int index, Outcome outcome) {}

    private final AsyncSink sink;
    private final List<Event> events;
    private final Duration timeout;
    private final int window;
    private final @Nullable Outcome[] outcomes;

    /** The index of the same entity's next event, or 0 if there is none. */
    private final int[] successors;

    /** The unsent events whose predecessors are acknowledged. */
    private final PriorityQueue<Integer> ready = new PriorityQueue<>();

    /** The events that have failed before and are not in the acknowledged prefix, in order. */
    private final ArrayDeque<Integer> retried = new ArrayDeque<>();

    private final Map<Integer, CompletionStage<?>> inFlight = new HashMap<>();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition answered = lock.newCondition();
    private final ArrayDeque<Answer> answers = new ArrayDeque<>();

    private int acknowledgedPrefix;
    private int firstFailure = Integer.MAX_VALUE;
    private int highestSent;
    private long nanosLeft;

    AsyncBatch(AsyncSink sink, List<Event> events, Duration timeout, int window) {
        this.sink = sink;
        this.events = events;
        this.timeout = timeout;
        this.window = window;
        this.nanosLeft = timeout.toNanos();
        this.outcomes = new Outcome[events.size()];
        this.successors = new int[events.size()];
        Map<EntityRef, Integer> latest = new HashMap<>();
        for (int i = 0; i < events.size(); i++) {
            Integer predecessor = latest.put(events.get(i).entity(), i);
            if (predecessor == null) {
                ready.add(i);
            } else {
                successors[predecessor] = i;
            }
            if (sink.hasFailed(events.get(i))) {
                retried.add(i);
            }
        }
    }

    /** Returns the outcomes by index. Behind the first that is no acknowledgement, an unanswered event has null. */
    List<@Nullable Outcome> run() {
        try {
            // Waits for the sends behind a failure too: otherwise they could arrive after the events that follow them.
            for (boolean sends = maySend(); sends || !inFlight.isEmpty(); sends = maySend()) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                if (sends) {
                    send(ready.remove());
                } else if (!awaitAnswer()) {
                    return abandon(new TimeoutException("the broker did not acknowledge the event within the batch's "
                            + timeout.toMillis() + " ms: check that it is reachable, or raise the sink's timeout"));
                }
                settleAnswers();
            }
            return outcomes(Outcome.retry(Duration.ZERO));
        } catch (InterruptedException interrupted) {
            List<@Nullable Outcome> known = abandon(interrupted);
            Thread.currentThread().interrupt();
            return known;
        }
    }

    private boolean maySend() {
        Integer next = ready.peek();
        Integer firstRetried = retried.peek();
        long total = timeout.toNanos();
        return next != null
                && next < firstFailure
                && next - acknowledgedPrefix < window
                && (firstRetried == null || next <= firstRetried)
                && nanosLeft > (next < highestSent ? total / 2 : total / 4 * 3)
                && Fanout.maySend(next <= highestSent);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback receives the result.
    private void send(int index) throws InterruptedException {
        highestSent = Math.max(highestSent, index);
        try {
            CompletionStage<?> stage = Objects.requireNonNull(
                    sink.send(events.get(index).withoutLocalHeaders()),
                    "the sink's sender returned null instead of a CompletionStage");
            inFlight.put(index, stage);
            if (Fanout.hasNoticedInterrupt()) {
                throw new InterruptedException("the sender returned after the interrupt");
            }
            stage.whenComplete((value, failure) -> answer(index, outcomeOf(value, failure)));
        } catch (InterruptedException interrupted) {
            throw interrupted;
        } catch (Throwable failure) {
            // Includes Error: rethrowing would discard the outcomes of the earlier events.
            settle(index, outcomeOf(null, failure));
        }
    }

    private static Outcome outcomeOf(@Nullable Object value, @Nullable Throwable failure) {
        if (failure == null) {
            return value instanceof Outcome outcome ? outcome : Outcome.applied();
        }
        // The engine takes an OutageException at its word only if it is not wrapped.
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return Outcome.failed(cause);
    }

    private void answer(int index, Outcome outcome) {
        lock.lock();
        try {
            answers.add(new Answer(index, outcome));
            answered.signal();
        } finally {
            lock.unlock();
        }
    }

    /** Returns false if the time is up. Only waiting counts, because the core reads no clock. */
    private boolean awaitAnswer() throws InterruptedException {
        lock.lock();
        try {
            while (answers.isEmpty() && nanosLeft > 0) {
                nanosLeft = answered.awaitNanos(nanosLeft);
            }
            return !answers.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    private void settleAnswers() {
        lock.lock();
        try {
            answers.forEach(answer -> settle(answer.index(), answer.outcome()));
            answers.clear();
        } finally {
            lock.unlock();
        }
    }

    private void settle(int index, Outcome outcome) {
        inFlight.remove(index);
        outcomes[index] = outcome;
        if (!outcome.acknowledged()) {
            firstFailure = Math.min(firstFailure, index);
        } else if (successors[index] != 0) {
            ready.add(successors[index]);
        }
        while (acknowledgedPrefix < Math.min(firstFailure, outcomes.length) && outcomes[acknowledgedPrefix] != null) {
            if (Objects.equals(retried.peek(), acknowledgedPrefix)) {
                retried.remove();
            }
            acknowledgedPrefix++;
        }
    }

    /** Cancels the unanswered sends. A timeout does not count against an event that was never sent. */
    private List<@Nullable Outcome> abandon(Exception cause) {
        settleAnswers();
        for (CompletionStage<?> stage : inFlight.values()) {
            try {
                if (stage instanceof Future<?> future) {
                    future.cancel(false);
                }
            } catch (UnsupportedOperationException minimalStage) {
                // The send goes on, like that of any other stage that is no Future.
            }
        }
        boolean wasSent = inFlight.containsKey(acknowledgedPrefix);
        return outcomes(
                wasSent || cause instanceof InterruptedException
                        ? Outcome.failed(cause)
                        : Outcome.retry(Duration.ZERO));
    }

    private List<@Nullable Outcome> outcomes(Outcome ifUnanswered) {
        if (acknowledgedPrefix < outcomes.length && outcomes[acknowledgedPrefix] == null) {
            outcomes[acknowledgedPrefix] = ifUnanswered;
        }
        return Arrays.<@Nullable Outcome>asList(outcomes);
    }
}
