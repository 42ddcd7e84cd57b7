// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Simulates external derived stores: the versions applied since the last reset, per generation and entity. */
final class ExternalStores {

    private final Map<GenerationKey, Map<EntityRef, NavigableSet<Long>>> generations = new HashMap<>();

    private record GenerationKey(String child, int generation) {}

    void apply(Child child, int generation, Event event) {
        generations
                .computeIfAbsent(new GenerationKey(child.name(), generation), fresh -> new HashMap<>())
                .computeIfAbsent(event.entity(), unknown -> new TreeSet<>())
                .add(event.version());
    }

    /** Resets or drops a generation. */
    void clear(Child child, int generation) {
        generations.remove(new GenerationKey(child.name(), generation));
    }

    NavigableSet<Long> versions(Child child, int generation, EntityRef entity) {
        return generations
                .getOrDefault(new GenerationKey(child.name(), generation), Map.of())
                .getOrDefault(entity, new TreeSet<>());
    }
}
