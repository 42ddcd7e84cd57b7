// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.await;

import dev.fanout.internal.store.Platform;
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

    static final int MAX_CONCURRENT = 16;

    private final Platform platform;
    private final Deque<PendingQuery<?>> waiting = new ArrayDeque<>();
    private int active;

    public ProbeLimiter(Platform platform) {
        this.platform = platform;
    }

    /**
     * Runs a query, or queues it if the limit is reached. A caller that no longer needs the result cancels the future.
     */
    public <R> CompletableFuture<R> execute(Supplier<R> query) {
        PendingQuery<R> pending = new PendingQuery<>(query, new CompletableFuture<>());
        if (enqueue(pending)) {
            try {
                platform.execute(this::work);
            } catch (RejectedExecutionException | OutOfMemoryError refused) {
                // The platform is shut down or out of threads.
                giveUp(pending).forEach(one -> one.answer().completeExceptionally(refused));
            }
        }
        return pending.answer();
    }

    private synchronized boolean enqueue(PendingQuery<?> query) {
        waiting.add(query);
        if (active == MAX_CONCURRENT) {
            return false;
        }
        active++;
        return true;
    }

    /** Returns the queries that no thread is left to run. */
    private synchronized List<PendingQuery<?>> giveUp(PendingQuery<?> query) {
        waiting.remove(query);
        active--;
        List<PendingQuery<?>> left = new ArrayList<>(List.of(query));
        if (active == 0) {
            left.addAll(waiting);
            waiting.clear();
        }
        return left;
    }

    private void work() {
        for (PendingQuery<?> query = next(); query != null; query = next()) {
            query.ask();
        }
    }

    private synchronized @Nullable PendingQuery<?> next() {
        PendingQuery<?> next = waiting.poll();
        if (next == null) {
            active--;
        }
        return next;
    }

    private record PendingQuery<R>(Supplier<R> query, CompletableFuture<R> answer) {

        void ask() {
            if (!answer.isDone()) {
                try {
                    answer.complete(query.get());
                } catch (Throwable failure) {
                    answer.completeExceptionally(failure);
                }
            }
        }
    }
}
