// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.await;

import dev.fanout.spi.Platform;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs at most 16 store queries at once for waiting callers. While the store is unresponsive or the pool is exhausted,
 * each query holds a thread, long after its caller has timed out. Thread-safe.
 */
public final class ProbeLimiter {

    static final int AT_ONCE = 16;

    private final Platform platform;
    private final Deque<Asked<?>> waiting = new ArrayDeque<>();
    private int asking;

    public ProbeLimiter(Platform platform) {
        this.platform = platform;
    }

    /**
     * Runs a query, or queues it if the limit is reached. A caller that no longer needs the result cancels the future.
     */
    public <R> CompletableFuture<R> ask(Supplier<R> question) {
        Asked<R> asked = new Asked<>(question, new CompletableFuture<>());
        if (isAskedNow(asked)) {
            try {
                platform.execute(this::work);
            } catch (RejectedExecutionException | OutOfMemoryError refused) {
                // The platform is shut down or out of threads.
                giveUp(asked).forEach(one -> one.answer().completeExceptionally(refused));
            }
        }
        return asked.answer();
    }

    private synchronized boolean isAskedNow(Asked<?> question) {
        waiting.add(question);
        if (asking == AT_ONCE) {
            return false;
        }
        asking++;
        return true;
    }

    /** Returns the queries that no thread is left to run. */
    private synchronized List<Asked<?>> giveUp(Asked<?> question) {
        waiting.remove(question);
        asking--;
        List<Asked<?>> left = new ArrayList<>(List.of(question));
        if (asking == 0) {
            left.addAll(waiting);
            waiting.clear();
        }
        return left;
    }

    private void work() {
        for (Asked<?> question = next(); question != null; question = next()) {
            question.ask();
        }
    }

    private synchronized @Nullable Asked<?> next() {
        Asked<?> next = waiting.poll();
        if (next == null) {
            asking--;
        }
        return next;
    }

    private record Asked<R>(Supplier<R> question, CompletableFuture<R> answer) {

        void ask() {
            if (!answer.isDone()) {
                try {
                    answer.complete(question.get());
                } catch (Throwable failure) {
                    answer.completeExceptionally(failure);
                }
            }
        }
    }
}
