// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

/** Observes the connection pool that a store shares with the application. No method blocks. Thread-safe. */
public interface PoolUsage {

    /** The maximum number of connections, those in use, those of them that watched threads hold, and the waiting threads. */
    record State(int size, int active, int watched, int waiting) {}

    State state();

    /**
     * Runs {@code onBorrow} whenever the current thread asks the pool for a connection.
     *
     * @return what the same thread must run to stop watching
     */
    Runnable watch(Runnable onBorrow);
}
