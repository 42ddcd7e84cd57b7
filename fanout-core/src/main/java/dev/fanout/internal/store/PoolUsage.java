// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

/** Observes the connection pool that a store shares with the application. No method blocks. Thread-safe. */
public interface PoolUsage {

    /** The maximum number of connections, those in use, and the waiting threads. */
    record State(int size, int active, int waiting) {}

    State state();

    /**
     * Runs {@code onBorrow} whenever the current thread asks the pool for a connection, and {@code onReturn} after it has
     * returned one. A return may go unreported, and the two may also run as a pair during a return. {@code onBorrow} may
     * block.
     *
     * @return what the same thread must run to stop watching
     */
    Runnable watch(Runnable onBorrow, Runnable onReturn);
}
