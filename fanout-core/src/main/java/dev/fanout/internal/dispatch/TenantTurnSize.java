// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import java.time.Duration;

/**
 * Chooses the number of events per call for a slow child that tenants share: as many as take at most twice as long as a single
 * event. A child whose cost is per event receives events singly. A child whose cost is per call (a bulk request, a
 * transaction) receives enough to amortize that cost.
 *
 * <p>The estimate comes from measured calls, and any call can be an outlier. The estimated cost of a single event
 * therefore at most doubles per measurement. The sizer also MUST keep probing, with one event when calls are large and
 * with two when they are single; otherwise one outlier would determine all later sizes.
 */
final class TenantTurnSize {

    /** A call shorter than this causes no noticeable delay. */
    private static final long NEGLIGIBLE_NANOS = Duration.ofNanos(100_000).toNanos();

    /** After this many calls with several events, the next call probes with one. */
    private static final int PROBE_INTERVAL = 16;

    private int size = 1;
    private int calls;
    private long singleEventNanos;
    private long extraEventNanos;

    int size() {
        return calls < PROBE_INTERVAL ? size : 1;
    }

    /** Records the duration of a call that got {@code offered} events, and had time for {@code count}. */
    void recordDuration(int offered, int count, long nanos) {
        calls = count == 1 ? 0 : calls + 1;
        if (count == 1 || 2 * offered <= size) {
            long one = Math.max(1, nanos - (count - 1) * extraEventNanos);
            singleEventNanos = singleEventNanos == 0 ? one : Math.min(one, 2 * singleEventNanos);
        } else {
            extraEventNanos = Math.min(singleEventNanos, Math.max(0, nanos - singleEventNanos) / (count - 1));
        }
        if (size == 1) {
            extraEventNanos -= extraEventNanos / PROBE_INTERVAL;
        }
        long most = Math.max(NEGLIGIBLE_NANOS, singleEventNanos * 3 / 4) / Math.max(1, extraEventNanos);
        size = (int) Math.max(1, Math.min(most, Math.max(size, 2L * count)));
    }
}
