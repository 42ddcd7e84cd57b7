// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs blocking store calls on the platform's threads, so that the caller can wait with its own timeout. The call
 * itself continues until it returns or the store times out.
 */
public final class AsyncCalls {

    /** Half the range of a long, so that adding a clock reading does not overflow. */
    private static final long LONGEST_NANOS = Long.MAX_VALUE / 2;

    private AsyncCalls() {}

    /** Starts a call. The future fails immediately if the platform has been shut down. */
    public static <R> CompletableFuture<R> submit(Platform platform, Supplier<R> call) {
        CompletableFuture<R> future = new CompletableFuture<>();
        try {
            platform.execute(() -> complete(call, future));
        } catch (RejectedExecutionException shutDown) {
            future.completeExceptionally(shutDown);
        }
        return future;
    }

    /** Runs an action as {@link #submit} runs a call. */
    public static CompletableFuture<Boolean> run(Platform platform, Runnable action) {
        return submit(platform, () -> {
            action.run();
            return true;
        });
    }

    private static <R> void complete(Supplier<R> call, CompletableFuture<R> future) {
        try {
            future.complete(call.get());
        } catch (Throwable failure) {
            future.completeExceptionally(failure);
        }
    }

    /**
     * Converts a duration to nanoseconds, clamped to between zero and about 146 years so that deadline arithmetic is
     * safe.
     */
    public static long nanos(Duration duration) {
        return Math.clamp(TimeUnit.NANOSECONDS.convert(duration), 0, LONGEST_NANOS);
    }
}
