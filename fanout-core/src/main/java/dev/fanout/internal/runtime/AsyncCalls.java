// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/**
 * Runs blocking store calls on the platform's threads, so that the caller can wait with its own timeout. The call
 * itself continues until it returns or the store times out.
 */
public final class AsyncCalls {

    /** Half the range of a long, so that adding a clock reading does not overflow. */
    private static final Duration LONGEST = Duration.ofNanos(Long.MAX_VALUE / 2);

    private AsyncCalls() {}

    /** Starts a call. The future fails immediately if the platform has been shut down. */
    public static <R> CompletableFuture<R> begin(Platform platform, Supplier<R> call) {
        CompletableFuture<R> answer = new CompletableFuture<>();
        try {
            platform.execute(() -> answer(call, answer));
        } catch (RejectedExecutionException shutDown) {
            answer.completeExceptionally(shutDown);
        }
        return answer;
    }

    private static <R> void answer(Supplier<R> call, CompletableFuture<R> answer) {
        try {
            answer.complete(call.get());
        } catch (Throwable failure) {
            answer.completeExceptionally(failure);
        }
    }

    /**
     * Converts a duration to nanoseconds, clamped to between zero and about 146 years so that deadline arithmetic is
     * safe.
     */
    public static long nanos(Duration duration) {
        if (duration.isNegative()) {
            return 0;
        }
        return duration.compareTo(LONGEST) < 0 ? duration.toNanos() : LONGEST.toNanos();
    }
}
