// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import java.util.concurrent.atomic.AtomicLong;

/**
 * A pending invalidation of a cursor's state and of the shared {@link LogCache}, which may be ahead of the store.
 * Thread-safe.
 */
public final class PendingCacheInvalidation {

    private static final long NONE = -1;

    private final LogCache logCache;
    private final AtomicLong asOf = new AtomicLong(NONE);

    public PendingCacheInvalidation(LogCache logCache) {
        this.logCache = logCache;
    }

    public void request() {
        asOf.set(logCache.clearCount());
    }

    public boolean isRequested() {
        return asOf.get() != NONE;
    }

    /** Clears the shared cache, unless it was cleared since the invalidation was requested. */
    public void apply() {
        logCache.clearOnce(asOf.getAndSet(NONE));
    }
}
