// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.notify;

import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * Computes the delay before the listener reconnects. It is at least one second, grows while connections fail or are
 * short-lived, and has jitter so that nodes do not all reconnect at once.
 */
final class ReconnectBackoff {

    /** The minimum delay. */
    static final Duration MIN_DELAY = Duration.ofSeconds(1);

    /** The maximum delay before jitter. Polling continues meanwhile, with higher latency. */
    static final Duration MAX_DELAY = Duration.ofSeconds(8);

    private final RandomGenerator random;
    private int failures;

    ReconnectBackoff(RandomGenerator random) {
        this.random = random;
    }

    /** Records the end of an attempt. A connection that outlasted {@link #MAX_DELAY} resets the backoff. */
    void ended(Duration lasted) {
        failures = lasted.compareTo(MAX_DELAY) > 0 ? 0 : failures + 1;
    }

    /** Returns the delay from the end of the last attempt to the start of the next. */
    Duration next() {
        long exponential = MIN_DELAY.toNanos() << Math.clamp(failures - 1L, 0, 3);
        long capped = Math.min(exponential, MAX_DELAY.toNanos());
        return Duration.ofNanos(Math.max(MIN_DELAY.toNanos(), capped / 2 + random.nextLong(capped)));
    }
}
