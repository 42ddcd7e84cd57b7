// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.spi.Claims;
import dev.fanout.spi.Claims.Line;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.List;

/**
 * Finds the instance queues that have items, and passes them to the {@link ClaimScheduler}. Thread-safe.
 * <p>It scans on request, and soon after this process has enqueued items. Otherwise an item in a previously empty
 * instance queue would wait for the next poll while other instances keep the consumers busy.
 */
final class BacklogScanner {

    /** Instances per scan: more than a round of claims needs, and read in a few milliseconds. */
    private static final int PAGE = 1_000;

    /** After a scan triggered by an enqueue, the next waits this multiple of its duration. */
    private static final int REST = 4;

    private final ClaimScheduler claimScheduler;
    private final Platform platform;
    private final BacklogPager forAll;
    private final BacklogPager forFilled;

    private volatile long searchedAt;
    private volatile long restsUntil;

    BacklogScanner(String queue, Claims claims, ClaimScheduler claimScheduler, Platform platform) {
        this.forAll = new BacklogPager(queue, claims, PAGE);
        this.forFilled = new BacklogPager(queue, claims, PAGE);
        this.claimScheduler = claimScheduler;
        this.platform = platform;
        this.searchedAt = platform.nanoTime();
        this.restsUntil = searchedAt;
    }

    /** Scans if the poll interval has passed or items were enqueued. Returns true in the first case. */
    boolean ifDue(Duration poll) {
        boolean overdue = platform.nanoTime() - searchedAt >= poll.toNanos();
        if (overdue) {
            now();
        } else {
            ifFilled();
        }
        return overdue;
    }

    void now() {
        boolean isMidway = forAll.hasMore();
        List<Line> found = forAll.next();
        claimScheduler.found(found.isEmpty() && isMidway ? forAll.next() : found);
        searchedAt = platform.nanoTime();
    }

    /** Records that items were enqueued. */
    void filled() {
        forFilled.filled();
    }

    /** Scans if items were enqueued and the pause after the last scan is over. */
    private void ifFilled() {
        if (dueIn() == 0) {
            long begun = platform.nanoTime();
            claimScheduler.filled(forFilled.next());
            long done = platform.nanoTime();
            restsUntil = done + REST * (done - begun);
        }
    }

    /** Returns the nanoseconds until {@link #ifFilled()} scans; {@link Long#MAX_VALUE} if nothing was enqueued. */
    long dueIn() {
        return forFilled.hasMore() ? Math.max(0, restsUntil - platform.nanoTime()) : Long.MAX_VALUE;
    }
}
