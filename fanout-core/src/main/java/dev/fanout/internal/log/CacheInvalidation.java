// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Reason to think that a cursor, and the memory that it shares with others, may hold more than the store does. Safe for use by
 * many threads.
 */
public final class CacheInvalidation {

    private static final long NONE = -1;

    private final LogCache logCache;
    private final AtomicLong asOf = new AtomicLong(NONE);

    public CacheInvalidation(LogCache logCache) {
        this.logCache = logCache;
    }

    public void raise() {
        asOf.set(logCache.clearings());
    }

    public boolean isRaised() {
        return asOf.get() != NONE;
    }

    /** Empties the shared memory, unless that was done since there was reason to. */
    public void settle() {
        logCache.clearOnce(asOf.getAndSet(NONE));
    }
}
