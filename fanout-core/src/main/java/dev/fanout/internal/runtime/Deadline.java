// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.time.Duration;

/** A deadline on the platform's monotonic clock. */
public record Deadline(long begun, Duration length) {

    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    /**
     * Returns the deadline for retrying the parts of a failed batch individually: one second, or the duration of the
     * failed attempt if that was longer. The worker then checkpoints what is settled, checks for shutdown, and retries
     * the rest as a batch.
     */
    public static Deadline forSplitRetry(long batchStart, long now) {
        return new Deadline(now, Duration.ofNanos(Math.max(SECOND, now - batchStart)));
    }

    public boolean isExpired(long now) {
        return remaining(now).isZero();
    }

    public Duration remaining(long now) {
        Duration left = length.minusNanos(now - begun);
        return left.isNegative() ? Duration.ZERO : left;
    }
}
