// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.spi.Cursors.Gate;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * The owner's memory of the gates that it has read or written under its lease: the least recently used are forgotten first.
 * The owner alone writes them, so what is remembered is what is stored. Between steps all cursors of a node together remember what
 * fits into a part of its memory: a thousand of them read some of it again, and do not run out.
 */
final class GateCache {

    private static final int LEAST = 8_192;

    /** What an entry takes, roughly. */
    private static final int BYTES = 100;

    private static final long OF_A_NODE = Runtime.getRuntime().maxMemory() / 8 / BYTES;

    /** Enough for a quiet cursor. */
    private static final int FEWEST = 64;

    private final int capacity;

    private final Map<Long, Gate> gates = new LinkedHashMap<>(1_024, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Gate> eldest) {
            return size() > capacity;
        }
    };

    /**
     * Remembers nothing yet.
     *
     * @param slab how many entities a slab may have: it MUST fit, since a step reads no gate; and the one before, too
     */
    GateCache(int slab) {
        this.capacity = (int) Math.max(LEAST, Math.min(2L * slab, Integer.MAX_VALUE));
    }

    /** Returns where entities stand that are remembered. */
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

    /** Returns where entities stand; those that are not remembered are read, all at once. */
    Map<Long, Gate> of(Collection<Long> entities, Function<Collection<Long>, Map<Long, Gate>> read) {
        Map<Long, Gate> known = known(entities);
        List<Long> unknown =
                entities.stream().filter(entity -> !known.containsKey(entity)).toList();
        if (!unknown.isEmpty()) {
            Map<Long, Gate> stored = read.apply(unknown);
            for (Long entity : unknown) {
                Gate gate = stored.getOrDefault(entity, Gate.OPEN);
                gates.put(entity, gate);
                known.put(entity, gate);
            }
        }
        return known;
    }

    /** Takes in versions that were just written; none of these entities is parked. */
    void applied(Map<Long, Long> newer) {
        newer.forEach((entity, version) -> gates.put(entity, new Gate(version, false)));
    }

    /** Forgets entities that were parked, or are no longer. */
    void changed(Collection<Long> entities) {
        entities.forEach(gates::remove);
    }

    /** Keeps no more than this cursor's share until the next step. */
    void rest(int cursors) {
        long share = Math.max(FEWEST, OF_A_NODE / Math.max(1, cursors));
        Iterator<Long> oldest = gates.keySet().iterator();
        for (long tooMany = gates.size() - share; tooMany > 0; tooMany--) {
            oldest.next();
            oldest.remove();
        }
    }

    void clear() {
        gates.clear();
    }
}
