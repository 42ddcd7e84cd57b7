// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.internal.store.Cursors.Gate;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache of the gates that a partition's owner has read or written under its lease. Only the owner writes them,
 * so the cache matches the store. Between steps, the caches of a node share an eighth of the heap, so a node with a
 * thousand cursors rereads gates instead of running out of memory.
 *
 * <p>A new entity needs no read. An entity has a gate only if it had one when the cache read the store's bound, or if
 * it has entered the cache since. So an uncached entity above both that bound and every evicted entity has none. The
 * event's version would not prove this: version 1 can be applied or parked ahead of the cursor.
 */
final class GateCache {

    private static final int MIN_CAPACITY = 8_192;

    /** Approximate size of an entry. */
    private static final int ENTRY_BYTES = 100;

    private static final long ENTRIES_PER_NODE = Runtime.getRuntime().maxMemory() / 8 / ENTRY_BYTES;

    /** Minimum number of entries to retain between steps; enough for a quiet cursor. */
    private static final int MIN_RETAINED = 64;

    private final int capacity;
    private final LongSupplier readBound;

    private @Nullable Long storedBound;
    private long highestEvicted = Long.MIN_VALUE;

    private final Map<Long, Gate> gates = new LinkedHashMap<>(1_024, 0.75f, true);

    /**
     * Creates an empty cache that fits two batches.
     *
     * @param batchSize the maximum number of entities in a batch
     * @param readBound reads {@link dev.fanout.internal.store.Cursors#gateBound}
     */
    GateCache(int batchSize, LongSupplier readBound) {
        this.readBound = readBound;
        this.capacity = Math.clamp(2L * batchSize, MIN_CAPACITY, Integer.MAX_VALUE);
    }

    /** Returns the cached gates of the given entities. */
    Map<Long, Gate> known(Collection<Long> entities) {
        Map<Long, Gate> known = new LinkedHashMap<>();
        for (Long entity : entities) {
            Gate gate = gates.get(entity);
            if (gate != null) {
                known.put(entity, gate);
            }
        }
        return known;
    }

    /** Returns the gates of the given entities, loading the missing ones in one call. */
    Map<Long, Gate> of(Collection<Long> entities, Function<Collection<Long>, Map<Long, Gate>> read) {
        Map<Long, Gate> known = known(entities);
        List<Long> unknown =
                entities.stream().filter(entity -> !known.containsKey(entity)).toList();
        if (!unknown.isEmpty()) {
            long bound = bound();
            List<Long> seen = unknown.stream().filter(entity -> entity <= bound).toList();
            Map<Long, Gate> stored = seen.isEmpty() ? Map.of() : read.apply(seen);
            for (Long entity : unknown) {
                Gate gate = stored.getOrDefault(entity, Gate.OPEN);
                gates.put(entity, gate);
                known.put(entity, gate);
            }
            evictDownTo(capacity);
        }
        return known;
    }

    /** Returns the highest number that an uncached entity with a gate can have. */
    private long bound() {
        if (storedBound == null) {
            storedBound = readBound.getAsLong();
        }
        return Math.max(storedBound, highestEvicted);
    }

    /** Caches versions that were just written. None of these entities is parked. */
    void applied(Map<Long, Long> newer) {
        newer.forEach((entity, version) -> gates.put(entity, new Gate(version, false)));
        evictDownTo(capacity);
    }

    /** Evicts entities that were parked or released. */
    void evict(Collection<Long> entities) {
        entities.forEach(gates::remove);
        entities.forEach(entity -> highestEvicted = Math.max(highestEvicted, entity));
    }

    /** Trims the cache to this cursor's share of the node's memory. */
    void trim(int cursors) {
        evictDownTo(Math.max(MIN_RETAINED, ENTRIES_PER_NODE / Math.max(1, cursors)));
    }

    private void evictDownTo(long size) {
        Iterator<Long> oldest = gates.keySet().iterator();
        for (long tooMany = gates.size() - size; tooMany > 0; tooMany--) {
            highestEvicted = Math.max(highestEvicted, oldest.next());
            oldest.remove();
        }
    }

    void clear() {
        gates.clear();
        storedBound = null;
        highestEvicted = Long.MIN_VALUE;
    }
}
