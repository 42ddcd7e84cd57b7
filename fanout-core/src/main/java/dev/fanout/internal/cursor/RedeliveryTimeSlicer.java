// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.internal.runtime.Deadline;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Divides a worker's steps between {@link ParkedRedelivery} and the cursor. Redelivery has priority, but yields a step to the
 * cursor after each second, so that a long requeue does not block new events.
 *
 * <p>Only {@link #request} may be called from other threads.
 */
final class RedeliveryTimeSlicer {

    private static final Duration SLICE = Duration.ofSeconds(1);

    private final Platform platform;

    /** Initially true, because requests may have been stored before this worker started. */
    private final AtomicBoolean requested = new AtomicBoolean(true);

    private @Nullable Deadline slice;

    RedeliveryTimeSlicer(Platform platform) {
        this.platform = platform;
    }

    /** Records that the store may hold a requeue or discard request. */
    void request() {
        requested.set(true);
    }

    boolean isRequested() {
        return requested.get();
    }

    /**
     * Returns whether this step belongs to redelivery, and if so clears the request. The caller MUST call {@link #request} again
     * unless it finds no work.
     */
    boolean tryClaimStep() {
        Deadline current = slice;
        if ((current == null || !current.isExpired(platform.nanoTime())) && requested.getAndSet(false)) {
            if (current == null) {
                slice = new Deadline(platform.nanoTime(), SLICE);
            }
            return true;
        }
        slice = null;
        return false;
    }
}
