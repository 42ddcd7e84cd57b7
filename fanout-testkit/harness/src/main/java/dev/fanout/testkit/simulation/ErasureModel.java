// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** The committed erasures, and the events whose content has reached a derived store. */
final class ErasureModel {

    private final Map<EntityRef, Long> tombstones = new TreeMap<>();
    private final Map<EntityRef, NavigableMap<Long, Long>> times = new HashMap<>();
    private final Set<Content> delivered = new HashSet<>();

    private record Content(String child, int generation, EntityRef entity, long version) {}

    void erased(EntityRef entity, long tombstone, long now) {
        tombstones.put(entity, tombstone);
        times.computeIfAbsent(entity, first -> new TreeMap<>()).put(tombstone, now);
    }

    /** Returns the version of the tombstone that ended each entity's last erasure. */
    Map<EntityRef, Long> tombstones() {
        return tombstones;
    }

    /** Returns whether a version is a tombstone of an erasure by now. */
    boolean covers(EntityRef entity, long version) {
        return version <= tombstones.getOrDefault(entity, 0L);
    }

    /** Returns the virtual time at which an event was erased. */
    Optional<Long> erasedAt(Event event) {
        return Optional.ofNullable(times.get(event.entity()))
                .map(all -> all.ceilingEntry(event.version()))
                .map(Map.Entry::getValue);
    }

    /** Records a projection call. A tombstone replaces the content of the same version. */
    void delivered(Child child, int generation, Event event) {
        Content content = new Content(child.name(), generation, event.entity(), event.version());
        if (event.erased()) {
            delivered.remove(content);
        } else {
            delivered.add(content);
        }
    }

    boolean receivedContent(AttachmentModel target, EntityRef entity, long version) {
        return delivered.contains(new Content(target.child.name(), target.attachment.generation(), entity, version));
    }
}
