// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sweep;

import java.time.Duration;

/**
 * Sizes and spaces the steps of a sweep. A batch takes about 400 ms and a dozen statements. By default one starts every 20
 * seconds, so the rate of statements does not depend on the number of documents. A token bucket charges all work.
 */
final class SweepBudget {

    /** When the next step should run, if the budget allows it. */
    enum Next {
        AT_ONCE,
        AFTER_BACKOFF,
        NEXT_INTERVAL
    }

    private static final long BATCH_TIME = Duration.ofMillis(400).toNanos();
    private static final long LONGEST_INTERVAL = Duration.ofSeconds(20).toNanos();
    private static final long FIRST_BACKOFF = Duration.ofMillis(50).toNanos();
    private static final long LONGEST_PAUSE = Duration.ofDays(1).toNanos();

    /** The unused time that the sweep can save, so that a repair follows its finding at once. */
    private static final long MAX_CREDIT = Duration.ofSeconds(2).toNanos();

    private static final int MAX_BATCH = 50_000;
    private static final int MAX_GROWTH = 8;

    private final double share;
    private final int pageSize;
    private final long interval;
    private int batchSize;
    private double credit = MAX_CREDIT;
    private long chargedAt;
    private long intervalStart;
    private long backoff = FIRST_BACKOFF;

    SweepBudget(double share, int pageSize, long now) {
        this.share = share;
        this.pageSize = pageSize;
        this.interval = Math.min(LONGEST_INTERVAL, (long) (BATCH_TIME / share));
        this.batchSize = 4 * pageSize;
        this.chargedAt = now;
        this.intervalStart = now;
    }

    int batchSize() {
        return batchSize;
    }

    /** Adapts the batch size to the time that a comparison took. Returns whether the batch was far too small. */
    boolean resize(int documents, long nanos) {
        int before = batchSize;
        if (documents >= batchSize || nanos > BATCH_TIME) {
            long fitting = documents * BATCH_TIME / Math.max(nanos, BATCH_TIME / MAX_GROWTH);
            batchSize = (int) Math.max(pageSize, Math.min(MAX_BATCH, fitting));
        }
        return batchSize >= 2 * before;
    }

    /** Charges the nanoseconds of a step that has just ended, and returns the pause before the next. */
    Duration charge(long work, Next next, long now) {
        credit = Math.min((double) MAX_CREDIT, credit + share * (double) (now - chargedAt) - (double) work);
        chargedAt = now;
        long wanted = switch (next) {
            case AT_ONCE -> 0;
            case AFTER_BACKOFF -> backoff;
            case NEXT_INTERVAL -> Math.max(0, intervalStart + interval - now);
        };
        long pause = Math.min(LONGEST_PAUSE, Math.max(wanted, (long) (-credit / share)));
        backoff = next == Next.AFTER_BACKOFF ? Math.min(interval, 2 * backoff) : FIRST_BACKOFF;
        if (next == Next.NEXT_INTERVAL) {
            intervalStart = now + pause;
        }
        return Duration.ofNanos(pause);
    }
}
