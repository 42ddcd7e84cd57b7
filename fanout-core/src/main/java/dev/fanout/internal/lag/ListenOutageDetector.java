// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/**
 * Detects that the LISTEN connection stays down although the database responds. Time during a database outage does not
 * count, because an outage has its own warning. Thread-safe.
 */
final class ListenOutageDetector {

    private final BooleanSupplier connectionLost;
    private final long gracePeriod;
    private OptionalLong since = OptionalLong.empty();
    private boolean reported;

    ListenOutageDetector(BooleanSupplier connectionLost, Duration gracePeriod) {
        this.connectionLost = connectionLost;
        this.gracePeriod = gracePeriod.toNanos();
    }

    /** Returns whether the LISTEN connection has been down too long. Called after a successful query. */
    synchronized boolean check(long now) {
        if (!connectionLost.getAsBoolean()) {
            since = OptionalLong.empty();
            reported = false;
        } else if (since.isEmpty()) {
            since = OptionalLong.of(now);
        } else if (!reported && now - since.getAsLong() >= gracePeriod) {
            reported = true;
        }
        return reported;
    }

    /** Restarts the timer after a failed query. */
    synchronized void outage() {
        since = OptionalLong.empty();
    }
}
