// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.Event;
import dev.fanout.Settings;
import dev.fanout.Subscriber.Gap;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Log.Snapshot;
import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state that a stream's reader shares with its subscribers: the buffer, and each subscriber's place in it. The feed's
 * monitor guards all of it, including the {@link SubscriberCursor}s. No method calls the store or application code.
 */
final class StreamFeed {

    private final String stream;
    private final Settings settings;
    private final Platform platform;
    private final Set<SubscriberCursor> cursors = new LinkedHashSet<>();

    private @Nullable Window window;
    private long currentAt;
    private long lastPageIndex;
    private boolean awaitsDemand;
    private Runnable wakeReader = () -> {};

    /** The buffer and its tokens. A gap that affects every subscriber replaces both. */
    record Window(EventBuffer buffer, ResumeTokens tokens) {}

    StreamFeed(String stream, Settings settings, Platform platform) {
        this.stream = stream;
        this.settings = settings;
        this.platform = platform;
        this.currentAt = platform.nanoTime();
    }

    String stream() {
        return stream;
    }

    synchronized void onDemand(Runnable wake) {
        wakeReader = wake;
    }

    /** Returns null until the reader has found the stream. */
    synchronized @Nullable Window window() {
        return window;
    }

    synchronized void add(SubscriberCursor cursor) {
        cursors.add(cursor);
        if (cursor.resumeToken() != null) {
            wakeReader.run();
        } else if (window == null) {
            cursor.skipToEnd(Gap.LATE_START);
        } else {
            cursor.startAt(window, window.buffer().end(), window.buffer().endIndex());
            reached(window.buffer().endIndex());
        }
    }

    /** Returns whether subscribers remain. */
    synchronized boolean remove(SubscriberCursor cursor) {
        cursors.remove(cursor);
        return !cursors.isEmpty();
    }

    synchronized List<SubscriberCursor> cursors() {
        return new ArrayList<>(cursors);
    }

    /** Returns the subscribers whose tokens the reader has yet to resolve. */
    synchronized List<SubscriberCursor> resuming() {
        return cursors.stream().filter(cursor -> cursor.resumeToken() != null).toList();
    }

    /** Starts again at the end of the stream, and announces a gap to the subscribers that had a position. */
    synchronized void restart(Snapshot snapshot, Gap gap) {
        window = new Window(new EventBuffer(settings, StreamPosition.atEnd(snapshot)), new ResumeTokens(snapshot));
        lastPageIndex = 0;
        announce(gap);
    }

    /** Like {@link #restart}, but subscribers also get the events that are read before they have handled the gap. */
    synchronized void restartWithoutSkipping(Snapshot snapshot, Gap gap) {
        restart(snapshot, gap);
        cursors.stream()
                .filter(cursor -> cursor.resumeToken() == null)
                .forEach(cursor -> cursor.startAt(Objects.requireNonNull(window), buffer().end(), buffer().endIndex()));
    }

    synchronized void announce(Gap gap) {
        cursors.stream().filter(cursor -> cursor.resumeToken() == null).forEach(cursor -> cursor.skipToEnd(gap));
    }

    synchronized void append(List<BufferedEvent> page, StreamPosition after) {
        EventBuffer buffer = buffer();
        if (page.isEmpty()) {
            buffer.append(page, after);
            return;
        }
        lastPageIndex = buffer.endIndex();
        buffer.append(page, after);
        for (SubscriberCursor cursor : cursors) {
            // MUST be marked now: a later prepend makes the evicted indexes valid again, with other events.
            if (cursor.index() < buffer.firstIndex()) {
                cursor.skipToEnd(Gap.TOO_SLOW);
            }
            cursor.schedule();
        }
    }

    /** Returns whether a subscriber has begun the last page. If not, the first that does wakes the reader. */
    synchronized boolean hasDemand() {
        awaitsDemand = cursors.stream().allMatch(cursor -> cursor.index() < lastPageIndex);
        return !awaitsDemand;
    }

    synchronized void reached(long index) {
        if (awaitsDemand && index >= lastPageIndex) {
            awaitsDemand = false;
            wakeReader.run();
        }
    }

    /** Records that the buffer holds everything that was published at one time, or committed before another. */
    synchronized void currentAt(long nanoTime, long watermark) {
        buffer().markEnd(watermark);
        currentAt = nanoTime;
    }

    /** Returns how long ago the buffer last held every published event. */
    synchronized Duration staleness() {
        return Duration.ofNanos(platform.nanoTime() - currentAt);
    }

    /** Evicts the events that every subscriber has passed, and returns the lowest version of each remaining entity. */
    synchronized Map<Long, Long> retainUndelivered() {
        EventBuffer buffer = buffer();
        buffer.evictBefore(cursors.stream().mapToLong(SubscriberCursor::index).reduce(buffer.endIndex(), Math::min));
        Map<Long, Long> lowest = new HashMap<>();
        for (long index = buffer.firstIndex(); index < buffer.endIndex(); index++) {
            Event stored = buffer.get(index).stored();
            if (stored != null && !stored.erased()) {
                lowest.putIfAbsent(buffer.get(index).entityNo(), stored.version());
            }
        }
        return lowest;
    }

    /** Replaces buffered events by tombstones, up to the given version of each entity. */
    synchronized void erase(Map<Long, Long> versions) {
        EventBuffer buffer = buffer();
        for (long index = buffer.firstIndex(); index < buffer.endIndex(); index++) {
            BufferedEvent event = buffer.get(index);
            Event stored = event.stored();
            if (stored != null && stored.version() <= versions.getOrDefault(event.entityNo(), 0L)) {
                buffer.replace(index, event.erasedTo(EngineAccess.tombstone(stored)));
            }
        }
    }

    private EventBuffer buffer() {
        return Objects.requireNonNull(window).buffer();
    }
}
