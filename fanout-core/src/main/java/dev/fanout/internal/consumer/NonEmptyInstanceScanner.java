// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.spi.Claims;
import dev.fanout.spi.Claims.Line;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.List;

/**
 * Finds the instance queues that have items, and passes them to the {@link RoundRobinInstanceSelector}. Thread-safe.
 * <p>It scans on request, and soon after this process has enqueued items. Otherwise an item in a previously empty
 * instance queue would wait for the next poll while other instances keep the consumers busy.
 */
final class NonEmptyInstanceScanner {

    /** Instances per scan: more than a round of claims needs, and read in a few milliseconds. */
    private static final int PAGE = 1_000;

    /** After a scan triggered by an enqueue, the next waits this multiple of its duration. */
    private static final int PAUSE_FACTOR = 4;

    private final RoundRobinInstanceSelector instanceSelector;
    private final Platform platform;
    private final NonEmptyInstancePager pollPager;
    private final NonEmptyInstancePager enqueuePager;

    private volatile long scannedAt;
    private volatile long pausedUntil;

    NonEmptyInstanceScanner(
            String queue, Claims claims, RoundRobinInstanceSelector instanceSelector, Platform platform) {
        this.pollPager = new NonEmptyInstancePager(queue, claims, PAGE);
        this.enqueuePager = new NonEmptyInstancePager(queue, claims, PAGE);
        this.instanceSelector = instanceSelector;
        this.platform = platform;
        this.scannedAt = platform.nanoTime();
        this.pausedUntil = scannedAt;
    }

    /** Scans if the poll interval has passed or items were enqueued. Returns true in the first case. */
    boolean scanIfDue(Duration poll) {
        boolean overdue = platform.nanoTime() - scannedAt >= poll.toNanos();
        if (overdue) {
            scan();
        } else {
            scanIfEnqueued();
        }
        return overdue;
    }

    void scan() {
        boolean isMidway = pollPager.hasMore();
        List<Line> found = pollPager.next();
        instanceSelector.found(found.isEmpty() && isMidway ? pollPager.next() : found);
        scannedAt = platform.nanoTime();
    }

    /** Records that items were enqueued. */
    void enqueued() {
        enqueuePager.enqueued();
    }

    /** Scans if items were enqueued and the pause after the last scan is over. */
    private void scanIfEnqueued() {
        if (dueIn() == 0) {
            long begun = platform.nanoTime();
            instanceSelector.enqueued(enqueuePager.next());
            long done = platform.nanoTime();
            pausedUntil = done + PAUSE_FACTOR * (done - begun);
        }
    }

    /** Returns the nanoseconds until {@link #scanIfEnqueued()} scans; {@link Long#MAX_VALUE} if nothing was enqueued. */
    long dueIn() {
        return enqueuePager.hasMore() ? Math.max(0, pausedUntil - platform.nanoTime()) : Long.MAX_VALUE;
    }
}
