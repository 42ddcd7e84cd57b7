// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import java.time.Duration;

/** Classifies an instance by the duration of its last call, so that {@link Bulkhead} can share the threads. */
enum LatencyClass {
    /** The call took less than a second, even if it failed. Also the class of an unknown instance. */
    QUICK,
    /** The call took a second or more, and did not fail. */
    SLOW,
    /** The call was slow and failed, or the instance has not been called yet and is failing according to the store. */
    FAILING;

    private static final long SLOW_CALL = Duration.ofSeconds(1).toNanos();

    static LatencyClass of(long callNanos, boolean failed) {
        return callNanos < SLOW_CALL ? QUICK : failed ? FAILING : SLOW;
    }
}
