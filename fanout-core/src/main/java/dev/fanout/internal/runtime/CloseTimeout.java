// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * How long {@code close()} waits for running calls. A framework that shuts down in several steps starts one timeout for all of them.
 * Thread-safe.
 */
public final class CloseTimeout {

    /** An idle engine needs some time to store its last results, however long the earlier steps took. */
    private static final Duration MINIMUM = Duration.ofSeconds(1);

    private final Platform platform;
    private volatile @Nullable Long deadline;

    public CloseTimeout(Platform platform) {
        this.platform = platform;
    }

    public void start(Duration timeout) {
        deadline = platform.nanoTime() + AsyncCalls.nanos(timeout);
    }

    /** Returns whether a timeout was started and has passed, so that {@link #left} is only the minimum. */
    public boolean hasPassed() {
        Long end = deadline;
        return end != null && end - platform.nanoTime() <= 0;
    }

    /** Returns the rest of the timeout, if one was started. */
    public Optional<Duration> left() {
        return Optional.ofNullable(deadline)
                .map(end -> Duration.ofNanos(Math.max(MINIMUM.toNanos(), end - platform.nanoTime())));
    }
}
