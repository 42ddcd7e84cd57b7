// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.internal.store.Platform;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * A store call that runs on another thread while a worker continues. If no thread has started the call when the worker
 * needs its result, the worker runs it. A step may therefore wait for it even on a platform with one thread.
 *
 * @param <R> the result
 */
public final class BackgroundCall<R> {

    private final Supplier<R> call;
    private final AtomicBoolean claimed = new AtomicBoolean();
    private final CompletableFuture<R> result = new CompletableFuture<>();

    private BackgroundCall(Supplier<R> call) {
        this.call = call;
    }

    /** Starts a call. */
    public static <R> BackgroundCall<R> start(Platform platform, Supplier<R> call) {
        BackgroundCall<R> started = new BackgroundCall<>(call);
        try {
            platform.execute(started::runOnce);
        } catch (RejectedExecutionException shutDown) {
            started.runOnce();
        }
        return started;
    }

    private void runOnce() {
        if (claimed.getAndSet(true)) {
            return;
        }
        try {
            result.complete(call.get());
        } catch (RuntimeException | Error failure) {
            result.completeExceptionally(failure);
        }
    }

    public boolean isDone() {
        return result.isDone();
    }

    /**
     * Waits for the call, even if the thread is interrupted.
     *
     * @throws RuntimeException what the call threw
     */
    public R join() {
        runOnce();
        Throwable failure = result.handle((value, thrown) -> thrown).join();
        if (failure instanceof Error error) {
            throw error;
        }
        if (failure instanceof RuntimeException exception) {
            throw exception;
        }
        return result.join();
    }

    /** Prevents the call if it has not started. The caller must not join it afterwards. */
    public void cancel() {
        claimed.set(true);
    }
}
