// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.internal.runtime.SafeLogger;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/**
 * Judges a process that has no connection to listen on although the database answers. The time of an outage does not count: that has
 * a warning of its own. Safe for use by many threads.
 */
final class ListenOutageDetector {

    private static final SafeLogger LOG = SafeLogger.of(ListenOutageDetector.class);

    private final BooleanSupplier cutOff;
    private final long patience;
    private OptionalLong since = OptionalLong.empty();
    private boolean deaf;

    ListenOutageDetector(BooleanSupplier cutOff, Duration patience) {
        this.cutOff = cutOff;
        this.patience = patience.toNanos();
    }

    /** Whether the process is deaf, at a moment when the database has answered. */
    synchronized boolean judge(long now) {
        if (!cutOff.getAsBoolean()) {
            since = OptionalLong.empty();
            deaf = false;
        } else if (since.isEmpty()) {
            since = OptionalLong.of(now);
        } else if (!deaf && now - since.getAsLong() >= patience) {
            deaf = true;
            LOG.warn("the database answers, but the listener can't connect, so events are found by polling only:"
                    + " check the server's connection limits and the way to it beside the pool");
        }
        return deaf;
    }

    /** The database has not answered. */
    synchronized void outage() {
        since = OptionalLong.empty();
    }
}
