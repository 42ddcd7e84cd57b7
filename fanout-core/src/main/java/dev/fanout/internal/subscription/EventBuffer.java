// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.Settings;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A ring buffer of a stream's latest events. Each event has an index, which rises along the buffer and is negative if
 * older events were prepended. Not thread-safe.
 */
final class EventBuffer {

    /** The capacity, in the pages that one step reads. */
    private static final int PAGES = 4;

    private static final int MAX_PAGE_RECORDS = 65_536;

    private final @Nullable BufferedEvent[] slots;
    private final long maxBytes;
    private final NavigableMap<Long, Long> watermarks = new TreeMap<>();
    private StreamPosition start;
    private StreamPosition end;
    private long first;
    private int size;
    private long bytes;

    EventBuffer(Settings settings, StreamPosition position) {
        this.slots = new BufferedEvent[PAGES * pageRecords(settings)];
        this.maxBytes = (long) PAGES * settings.slabBytes();
        this.start = position.copy();
        this.end = position.copy();
    }

    static int pageRecords(Settings settings) {
        return Math.min(settings.slabRecords(), MAX_PAGE_RECORDS);
    }

    /** Returns the position before the oldest event. */
    StreamPosition start() {
        return start.copy();
    }

    /** Returns the position after the newest event. */
    StreamPosition end() {
        return end.copy();
    }

    long firstIndex() {
        return first;
    }

    long endIndex() {
        return first + size;
    }

    int freeRecords() {
        return slots.length - size;
    }

    long freeBytes() {
        return maxBytes - bytes;
    }

    BufferedEvent get(long index) {
        return Objects.requireNonNull(slots[slot(index)]);
    }

    /** Replaces an event by one of the same size. */
    void replace(long index, BufferedEvent event) {
        slots[slot(index)] = event;
    }

    /** Appends a page, and evicts the oldest events to make room. Keeps the page even if it is too large. */
    void append(List<BufferedEvent> page, StreamPosition after) {
        long added = page.stream().mapToLong(BufferedEvent::size).sum();
        while (size > 0 && (page.size() > freeRecords() || added > freeBytes())) {
            evictBefore(first + 1);
        }
        for (BufferedEvent event : page) {
            slots[slot(first + size++)] = event;
        }
        bytes += added;
        end = after.copy();
    }

    /** Prepends the events between a position and the start. They MUST fit. */
    void prepend(List<BufferedEvent> events, StreamPosition before) {
        for (int i = events.size() - 1; i >= 0; i--) {
            slots[slot(--first)] = events.get(i);
            bytes += events.get(i).size();
            size++;
        }
        start = before.copy();
    }

    /** Records that no event that was committed before a time is still to be appended. */
    void markEnd(long watermark) {
        watermarks.put(endIndex(), watermark);
    }

    /** Returns the watermark of a subscriber that has handled the events before an index, or the fallback if none is known. */
    long watermarkAt(long index, long fallback) {
        Map.Entry<Long, Long> mark = watermarks.floorEntry(index);
        return mark == null ? fallback : mark.getValue();
    }

    void evictBefore(long index) {
        watermarks.headMap(index).clear();
        for (; first < index; first++, size--) {
            BufferedEvent oldest = get(first);
            start.pass(oldest);
            bytes -= oldest.size();
            slots[slot(first)] = null;
        }
    }

    private int slot(long index) {
        return Math.floorMod(index, slots.length);
    }
}
