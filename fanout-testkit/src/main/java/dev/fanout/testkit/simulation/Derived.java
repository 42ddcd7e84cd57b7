// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Simulates external derived stores: the versions applied since the last reset, per generation and entity. */
final class Derived {

    private final Map<Copy, Map<EntityRef, NavigableSet<Long>>> copies = new HashMap<>();

    private record Copy(String child, int generation) {}

    void apply(Child child, int generation, Event event) {
        copies.computeIfAbsent(new Copy(child.name(), generation), fresh -> new HashMap<>())
                .computeIfAbsent(event.entity(), unknown -> new TreeSet<>())
                .add(event.version());
    }

    /** Resets or drops a generation. */
    void clear(Child child, int generation) {
        copies.remove(new Copy(child.name(), generation));
    }

    NavigableSet<Long> versions(Child child, int generation, EntityRef entity) {
        return copies.getOrDefault(new Copy(child.name(), generation), Map.of()).getOrDefault(entity, new TreeSet<>());
    }
}
