// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

/**
 * Limits retries to a quarter of the rate permits and of scarce connections while first attempts wait. Their share of the
 * threads does not ensure that: quick retries on one thread can use every permit, and slow ones every connection. The
 * {@link Window} guards all fields.
 */
final class RetryShare {

    private static final int FIRST_ATTEMPTS_PER_RETRY = 3;

    private int owedPermits;
    private int running;
    private long endedAt;
    private long owedNanos;

    void started(Call call) {
        int events = call.slots.size();
        owedPermits = call.isRetry() ? FIRST_ATTEMPTS_PER_RETRY * events : Math.max(0, owedPermits - events);
        running += call.isRetry() ? 1 : 0;
    }

    void ended(Call call, boolean poolLimited, long now) {
        if (call.isRetry()) {
            running--;
            endedAt = now;
            owedNanos = poolLimited ? FIRST_ATTEMPTS_PER_RETRY * (now - call.begun) : 0;
        }
    }

    /** Returns whether a first attempt goes before the next retry. */
    boolean isUsedUp(boolean rateLimited, boolean poolLimited, long now) {
        return (rateLimited && owedPermits > 0)
                || (poolLimited && running > 0)
                || (owedNanos > 0 && now - endedAt < owedNanos);
    }
}
