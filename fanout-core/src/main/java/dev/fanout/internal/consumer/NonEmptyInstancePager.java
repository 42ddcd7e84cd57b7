// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.spi.Claims;
import dev.fanout.spi.Claims.Line;
import java.util.List;

/**
 * Cycles through the instance queues that have items, one page at a time. Concurrent callers may get the same page.
 */
final class NonEmptyInstancePager {

    private final String queue;
    private final Claims claims;
    private final int size;

    private volatile long after;
    private volatile boolean enqueued;

    NonEmptyInstancePager(String queue, Claims claims, int size) {
        this.queue = queue;
        this.claims = claims;
        this.size = size;
    }

    /** Records that items were enqueued. */
    void enqueued() {
        enqueued = true;
    }

    /** Returns whether a cycle is in progress, or items were enqueued since the last one began. */
    boolean hasMore() {
        return enqueued || after > 0;
    }

    List<Line> next() {
        long from = after;
        if (from == 0) {
            enqueued = false;
        }
        try {
            List<Line> found = claims.lines(queue, from, size);
            after = found.size() < size ? 0 : found.get(size - 1).no();
            return found;
        } catch (RuntimeException unread) {
            enqueued = true;
            throw unread;
        }
    }
}
