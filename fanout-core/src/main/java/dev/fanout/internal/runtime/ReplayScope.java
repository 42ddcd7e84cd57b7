// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.util.concurrent.Callable;

/** Marks the thread on which a projection applies replayed events, so that it neither schedules nor cancels timers. */
public final class ReplayScope {

    private static final ThreadLocal<Boolean> ACTIVE = new ThreadLocal<>();

    private ReplayScope() {}

    /** Runs code that applies replayed events. */
    public static <R> R call(Callable<R> code) throws Exception {
        ACTIVE.set(true);
        try {
            return code.call();
        } finally {
            ACTIVE.remove();
        }
    }

    /** Returns whether the calling thread is applying replayed events. */
    public static boolean isActive() {
        return ACTIVE.get() != null;
    }
}
