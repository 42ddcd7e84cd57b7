// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.retention;

import dev.fanout.internal.store.Platform;
import java.time.Duration;

/**
 * Decides when a scan of the history restarts, to find events that it had to keep at first: after ten pauses for each full
 * batch that it has examined, or after a day if that is sooner.
 */
final class ScanSchedule {

    private static final int PAUSES_PER_FULL_BATCH = 10;
    private static final Duration LONGEST_SCAN = Duration.ofDays(1);

    private final Platform platform;
    private final Duration pause;
    private long fullBatches;
    private long startedAt;

    ScanSchedule(Platform platform, Duration pause) {
        this.platform = platform;
        this.pause = pause;
    }

    void restart() {
        fullBatches = 0;
        startedAt = platform.nanoTime();
    }

    void countFullBatch() {
        fullBatches++;
    }

    boolean isRestartDue() {
        Duration age = Duration.ofNanos(platform.nanoTime() - startedAt);
        return fullBatches == 0
                || age.compareTo(LONGEST_SCAN) >= 0
                || age.compareTo(pause.multipliedBy(fullBatches * PAUSES_PER_FULL_BATCH)) >= 0;
    }
}
