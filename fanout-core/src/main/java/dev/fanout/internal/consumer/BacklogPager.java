// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.spi.Claims;
import dev.fanout.spi.Claims.Line;
import java.util.List;

/** Goes round the lines of a queue in which something waits, a page at a time. Threads that share it may get the same page. */
final class BacklogPager {

    private final String queue;
    private final Claims claims;
    private final int size;

    private volatile long after;
    private volatile boolean filled;

    BacklogPager(String queue, Claims claims, int size) {
        this.queue = queue;
        this.claims = claims;
        this.size = size;
    }

    /** Notes that something was put into lines. */
    void filled() {
        filled = true;
    }

    /** Whether a round is under way, or lines were filled since the last one began. */
    boolean hasMore() {
        return filled || after > 0;
    }

    List<Line> next() {
        long from = after;
        if (from == 0) {
            filled = false;
        }
        try {
            List<Line> found = claims.lines(queue, from, size);
            after = found.size() < size ? 0 : found.get(size - 1).no();
            return found;
        } catch (RuntimeException unread) {
            filled = true;
            throw unread;
        }
    }
}
