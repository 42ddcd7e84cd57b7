// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.Subscriber.Gap;
import dev.fanout.internal.store.Log.Snapshot;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.subscription.LogPager.Page;
import dev.fanout.internal.subscription.StreamFeed.Window;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Places resuming subscribers in the buffer. If a token precedes the buffer, the resolver prepends the missing records,
 * provided that they fit. Subscribers that reconnect together therefore share their reads, and no token costs more than
 * one buffer. For use by the reader only, which is the only writer of the buffer.
 */
final class TokenResolver {

    private static final long REFUSAL_NANOS = Duration.ofSeconds(10).toNanos();

    private final StreamFeed feed;
    private final LogPager pager;
    private final Platform platform;

    /** The number of records that recently did not fit. It keeps similar tokens from reading them again. */
    private long refusedDistance = Long.MAX_VALUE;

    private long refusedAt;

    TokenResolver(StreamFeed feed, LogPager pager, Platform platform) {
        this.feed = feed;
        this.pager = pager;
        this.platform = platform;
    }

    /**
     * Resolves tokens until one has caused a read, so that resumes do not hold up new events.
     *
     * @param snapshot MUST be newer than the tokens, which may come from a process that has read further
     * @return whether every token is resolved
     */
    boolean resolve(List<SubscriberCursor> resuming, Snapshot snapshot) {
        Window window = Objects.requireNonNull(feed.window());
        boolean hasRead = false;
        boolean all = true;
        for (SubscriberCursor cursor : resuming) {
            StreamPosition position = window.tokens().decode(Objects.requireNonNull(cursor.resumeToken()), snapshot);
            Gap gap = position == null ? Gap.INVALID_TOKEN : position.fits(snapshot) ? null : Gap.RESTORE;
            if (position != null && gap == null) {
                long missing = position.distanceTo(window.buffer().start(), snapshot);
                if (missing > window.buffer().freeRecords() || wasRefused(missing)) {
                    gap = Gap.EXPIRED_TOKEN;
                } else if (isUnverifiable(position, window.buffer().end(), snapshot) || (missing > 0 && hasRead)) {
                    all = false;
                    continue;
                } else if (missing > 0) {
                    hasRead = true;
                    gap = prepend(window.buffer(), position, missing, snapshot);
                }
            }
            synchronized (feed) {
                if (gap != null) {
                    cursor.skipToEnd(gap);
                } else {
                    place(cursor, window, Objects.requireNonNull(position));
                }
            }
        }
        return all;
    }

    private boolean wasRefused(long missing) {
        return missing >= refusedDistance && platform.nanoTime() - refusedAt < REFUSAL_NANOS;
    }

    /** Returns whether a record that follows the position is published but not yet read. */
    private static boolean isUnverifiable(StreamPosition position, StreamPosition end, Snapshot snapshot) {
        for (int partition = position.set().first(); partition < position.set().end(); partition++) {
            long next = position.next(partition);
            if (next < snapshot.heads().get(partition).position() && next >= end.next(partition, snapshot)) {
                return true;
            }
        }
        return false;
    }

    private @Nullable Gap prepend(EventBuffer buffer, StreamPosition position, long missing, Snapshot snapshot) {
        StreamPosition to = buffer.start();
        StreamPosition before = position.earliest(to);
        StreamPosition from = before.copy();
        List<BufferedEvent> events = new ArrayList<>();
        long bytes = 0;
        while (events.size() < missing) {
            Page page = pager.next(from, to, snapshot);
            if (page.gap() != null) {
                return page.gap();
            }
            events.addAll(page.events());
            bytes += page.events().stream().mapToLong(BufferedEvent::size).sum();
            if (bytes > buffer.freeBytes()) {
                refusedDistance = missing;
                refusedAt = platform.nanoTime();
                return Gap.EXPIRED_TOKEN;
            }
        }
        synchronized (feed) {
            buffer.prepend(events, before);
        }
        return null;
    }

    /** Attaches a cursor, unless a record that its token has passed was lost and its position used again. */
    private static void place(SubscriberCursor cursor, Window window, StreamPosition position) {
        EventBuffer buffer = window.buffer();
        long first = buffer.endIndex();
        for (long index = buffer.endIndex() - 1; index >= buffer.firstIndex(); index--) {
            BufferedEvent event = buffer.get(index);
            if (!position.hasPassed(event)) {
                first = index;
                if (event.set().index() == position.set().index()
                        && event.position() == position.next(event.partition())
                        && event.previousAt() > position.bound(event.partition())) {
                    cursor.skipToEnd(Gap.RESTORE);
                    return;
                }
            }
        }
        cursor.startAt(window, position, first);
    }
}
