// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.spi.Claims;
import dev.fanout.spi.Claims.Line;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Finds the lines of a queue in which something waits, and tells the {@link Rota}. Safe for use by many threads.
 *
 * <p>It searches when it is asked to, and soon after this process has filled lines: what comes into one that was empty would otherwise
 * wait for the next poll wherever others keep the consumers busy.
 */
final class Search {

    /** How many lines a search brings: more than a round of claims needs, in a few milliseconds. */
    private static final int PAGE = 1_000;

    /** For how many times as long as a search for filled lines took the next one waits. */
    private static final int REST = 4;

    private final String queue;
    private final Claims claims;
    private final Rota rota;
    private final Platform platform;
    private final Pages forAll = new Pages();
    private final Pages forFilled = new Pages();
    private final AtomicBoolean filled = new AtomicBoolean();

    private volatile long searchedAt;
    private volatile long restsUntil;

    Search(String queue, Claims claims, Rota rota, Platform platform) {
        this.queue = queue;
        this.claims = claims;
        this.rota = rota;
        this.platform = platform;
        this.searchedAt = platform.nanoTime();
        this.restsUntil = searchedAt;
    }

    boolean isOlderThan(Duration poll) {
        return platform.nanoTime() - searchedAt >= poll.toNanos();
    }

    void now() {
        rota.found(forAll.next());
        searchedAt = platform.nanoTime();
    }

    /** Notes that something was put into lines. */
    void filled() {
        filled.set(true);
    }

    /** Searches if lines were filled, unless it has just done so. */
    void ifFilled() {
        if (dueIn() == 0 && filled.getAndSet(false)) {
            long begun = platform.nanoTime();
            rota.filled(forFilled.next());
            long done = platform.nanoTime();
            restsUntil = done + REST * (done - begun);
        }
    }

    /** In how many nanoseconds {@link #ifFilled()} will search; {@link Long#MAX_VALUE} if it has no reason to. */
    long dueIn() {
        return filled.get() ? Math.max(0, restsUntil - platform.nanoTime()) : Long.MAX_VALUE;
    }

    /** Goes round the lines. */
    private final class Pages {

        private volatile long after;

        List<Line> next() {
            List<Line> found = claims.lines(queue, after, PAGE);
            if (found.isEmpty() && after > 0) {
                found = claims.lines(queue, 0, PAGE);
            }
            after = found.size() < PAGE ? 0 : found.get(found.size() - 1).no();
            return found;
        }
    }
}
