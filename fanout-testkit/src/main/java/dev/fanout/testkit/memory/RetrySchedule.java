// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** A retry schedule, evaluated at one moment. */
record RetrySchedule(List<Duration> intervals, Instant now) {

    boolean isDue(Instant failedAt, int retries) {
        return !failedAt.plus(intervals.get(Math.min(retries, intervals.size() - 1)))
                .isAfter(now);
    }
}
