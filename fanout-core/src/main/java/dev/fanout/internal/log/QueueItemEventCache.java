// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.Event;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.UnreadableException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Caches the events of queue items, so that an event that a thousand instances claim is read once. An event changes
 * only with the {@link #generation()}, which empties the cache. Thread-safe.
 */
public final class QueueItemEventCache {

    /** The capacity: a few thousand typical events, and a small part of any heap. */
    private static final long MAX_BYTES = 8L << 20;

    /** Estimated bytes per event, excluding the payload. */
    private static final int OVERHEAD = 512;

    private final Claims claims;
    private final Map<Entry, LogRecord> cache = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;
    private long invalidations;
    private long cachedGeneration;

    /** The tenant sequence of an event depends on the stream, so queues do not share entries. */
    private record Entry(String queue, EventKey eventKey) {}

    /** Identifies an event by entity and version. */
    public record EventKey(long entityNo, long version) {

        public static EventKey of(Claim claim) {
            return new EventKey(claim.entityNo(), claim.version());
        }
    }

    public QueueItemEventCache(Claims claims) {
        this.claims = claims;
    }

    /**
     * The result of a lookup.
     *
     * @param events the events found; those that no longer exist are absent
     * @param unreadable the events that exist but could not be read
     * @param others whether the store returned any event
     */
    public record Found(Map<EventKey, Event> events, Set<EventKey> unreadable, boolean others) {}

    /** Drops all cached events, including those that are being read. */
    public synchronized void invalidate() {
        invalidations++;
        generation();
    }

    /** Empties the cache if the store has seen a restore or an erasure, so that an idle consumer keeps no erased event. */
    public void dropIfStale() {
        generation();
    }

    /** Returns a counter that rises whenever data read earlier may be stale, and empties the cache if it has risen. */
    public synchronized long generation() {
        long now = invalidations + claims.generation();
        if (now != cachedGeneration) {
            cachedGeneration = now;
            cache.clear();
            bytes = 0;
        }
        return now;
    }

    /** Returns the events of items that were just claimed or listed. */
    public Found of(String queue, List<Claim> items) {
        return of(queue, items, Long.MAX_VALUE);
    }

    /** As above, but the later events are absent too once {@code maxBytes} have been read. */
    public Found of(String queue, List<Claim> items, long maxBytes) {
        long generation;
        Set<EventKey> unreadable = new HashSet<>();
        boolean others = false;
        Map<EventKey, Event> events = new HashMap<>();
        Map<EventKey, Claim> missing = new LinkedHashMap<>();
        synchronized (this) {
            generation = generation();
            for (Claim item : items) {
                EventKey eventKey = EventKey.of(item);
                LogRecord known = cache.get(new Entry(queue, eventKey));
                if (known == null) {
                    missing.put(eventKey, item);
                } else {
                    events.put(eventKey, known.event());
                }
            }
        }
        if (!missing.isEmpty()) {
            List<LogRecord> read = read(List.copyOf(missing.values()), maxBytes, unreadable);
            read.forEach(record -> events.put(put(queue, record, generation), record.event()));
            others = !read.isEmpty();
        }
        return new Found(events, unreadable, others);
    }

    /** Reads events, halving the request whenever it is too large. */
    private List<LogRecord> read(List<Claim> items, long maxBytes, Set<EventKey> unreadable) {
        try {
            return claims.events(items, maxBytes);
        } catch (UnreadableException tooLarge) {
            if (items.size() == 1) {
                unreadable.add(EventKey.of(items.getFirst()));
                return new ArrayList<>();
            }
            int half = items.size() / 2;
            List<LogRecord> records = new ArrayList<>(read(items.subList(0, half), maxBytes / 2, unreadable));
            records.addAll(read(items.subList(half, items.size()), maxBytes / 2, unreadable));
            return records;
        }
    }

    private synchronized EventKey put(String queue, LogRecord record, long readIn) {
        EventKey eventKey = new EventKey(record.entityNo(), record.event().version());
        if (readIn == generation()
                && weight(record) <= MAX_BYTES / 4
                && cache.put(new Entry(queue, eventKey), record) == null) {
            bytes += weight(record);
        }
        Iterator<LogRecord> eldest = cache.values().iterator();
        while (bytes > MAX_BYTES) {
            bytes -= weight(eldest.next());
            eldest.remove();
        }
        return eventKey;
    }

    private static long weight(LogRecord record) {
        return OVERHEAD + 2L * record.size();
    }
}
