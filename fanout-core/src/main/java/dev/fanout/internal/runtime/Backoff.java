// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.internal.store.Platform;
import java.time.Duration;

/**
 * Exponential backoff with jitter. Each delay is reduced by a random amount of up to half, so that nodes do not retry
 * in step.
 */
public record Backoff(Platform platform, Duration initialDelay, Duration maxDelay) {

    /** Returns the delay after a number of consecutive failures, which must be at least 1. */
    public Duration delay(int failures) {
        int doublings = Math.min(failures - 1, 20);
        long full = initialDelay.toNanos() < maxDelay.toNanos() >> doublings
                ? initialDelay.toNanos() << doublings
                : maxDelay.toNanos();
        long half = Math.max(1, full / 2);
        return Duration.ofNanos(full - Math.floorMod(platform.random(), half));
    }
}
