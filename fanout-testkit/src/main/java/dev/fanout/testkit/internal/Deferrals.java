// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import dev.fanout.internal.store.StoredCauses;
import java.time.Duration;
import java.time.Instant;

/**
 * Recognizes the queue items that a consumer has deferred or left to a newer release. While a test advances the time, they are
 * suspended by adding a hundred years to their due times. Otherwise a job that polls would run in every step, and could keep its
 * consumer from ever being idle. The statements {@code suspend-deferrals.sql} and {@code resume-deferrals.sql} repeat these rules.
 */
public final class Deferrals {

    /** Far more than any delay, which is at most a year. */
    public static final Duration SUSPENSION = Duration.ofDays(36_500);

    /** Starts the cause of an item whose outcome was unknown. */
    public static final String UNKNOWN = "unknown to this release: ";

    private static final int MANY_ATTEMPTS = 10;

    private Deferrals() {}

    /**
     * Returns whether a waiting item is deferred. A deferral may have no cause, like an item that was released without a call. That
     * item is due at once, and is not released many times in a row.
     */
    public static boolean isDeferred(String cause, int attempts, Instant due, Instant now) {
        return cause.equals(StoredCauses.DEFERRED)
                || cause.startsWith(UNKNOWN)
                || (cause.isEmpty() && (due.isAfter(now) || attempts >= MANY_ATTEMPTS));
    }

    /** Returns whether a due time includes the suspension. */
    public static boolean isSuspended(Instant due, Instant now) {
        return due.isAfter(now.plus(SUSPENSION.dividedBy(2)));
    }
}
