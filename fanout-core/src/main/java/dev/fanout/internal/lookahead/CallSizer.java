// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lookahead;

import java.time.Duration;

/**
 * How many events a child is handed at once where others may come meanwhile: as many as take no more than twice as long as one by
 * itself. So one that takes its time for each event gets them one by one, and one that takes it for each call (a bulk request, a
 * transaction) gets so many that at least half of the time is spent on events.
 *
 * <p>It learns that from the calls, of which any may happen to take long. So what one event takes is never thought to be more than twice
 * what it was, and MUST be tried again and again where many are handed over, as must two where single ones are: else one such call would
 * decide on all that follow.
 */
public final class CallSizer {

    /** Nobody notices whether a call takes less than that. */
    private static final long SHORT = Duration.ofNanos(100_000).toNanos();

    /** After so many calls without a single event one gets no more. */
    private static final int FORGETTING = 16;

    private int size = 1;
    private int calls;
    private long alone;
    private long another;

    int size() {
        return calls < FORGETTING ? size : 1;
    }

    /** How many nanoseconds a call takes with a single event. */
    long alone() {
        return alone;
    }

    /** Notes how long a call took that was handed {@code count} events. */
    void took(int count, long nanos) {
        calls = count == 1 ? 0 : calls + 1;
        if (count == 1 || 2 * count <= size) {
            long one = Math.max(1, nanos - (count - 1) * another);
            alone = alone == 0 ? one : Math.min(one, 2 * alone);
        } else {
            another = Math.min(alone, Math.max(0, nanos - alone) / (count - 1));
        }
        if (size == 1) {
            another -= another / FORGETTING;
        }
        long most = Math.max(SHORT, alone * 3 / 4) / Math.max(1, another);
        size = (int) Math.max(1, Math.min(most, Math.max(size, 2L * count)));
    }
}
