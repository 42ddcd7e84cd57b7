// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;

/** A running queue consumer, created by {@link Queue#consume}. Thread-safe. */
public interface Consumer extends AutoCloseable {

    /**
     * Stops claiming items, releases those not yet started, and waits for running handlers. A repeated call waits
     * again, unless the engine is closed. Interrupts no handler. A released item counts no failure.
     *
     * @param timeout the maximum time to wait; zero or less does not wait
     * @return whether all items were settled in time. A remaining item is settled when its handler returns if the
     *     engine is still open, and is otherwise released by {@link Fanout#close(Duration)}
     * @throws IllegalStateException if called from an engine callback such as the handler, which would wait for itself
     */
    boolean stop(Duration timeout);

    /** Stops, waiting as long as {@link Fanout#close()} would. */
    @Override
    default void close() {
        stop(Fanout.CLOSE_TIMEOUT);
    }
}
