// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.spi.Claims;
import dev.fanout.spi.Claims.Line;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.List;

/**
 * Finds the lines of a queue in which something waits, and tells the {@link ClaimScheduler}. Safe for use by many threads.
 *
 * <p>It searches when it is asked to, and soon after this process has filled lines: what comes into one that was empty would otherwise
 * wait for the next poll wherever others keep the consumers busy.
 */
final class BacklogScanner {

    /** How many lines a search brings: more than a round of claims needs, in a few milliseconds. */
    private static final int PAGE = 1_000;

    /** For how many times as long as a search for filled lines took the next one waits. */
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

    /** Searches if there is reason to; returns whether that was the poll. */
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

    /** Notes that something was put into lines. */
    void filled() {
        forFilled.filled();
    }

    /** Searches if lines were filled, unless it has just done so. */
    private void ifFilled() {
        if (dueIn() == 0) {
            long begun = platform.nanoTime();
            claimScheduler.filled(forFilled.next());
            long done = platform.nanoTime();
            restsUntil = done + REST * (done - begun);
        }
    }

    /** In how many nanoseconds {@link #ifFilled()} will search; {@link Long#MAX_VALUE} if it has no reason to. */
    long dueIn() {
        return forFilled.hasMore() ? Math.max(0, restsUntil - platform.nanoTime()) : Long.MAX_VALUE;
    }
}
