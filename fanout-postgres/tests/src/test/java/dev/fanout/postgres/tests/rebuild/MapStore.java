// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import dev.fanout.Event;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** One generation of a derived store. Emptying it changes its id. */
final class MapStore implements Projection, Generations<Projection> {

    final Map<String, Long> versions = new ConcurrentHashMap<>();
    /** The ids of the entities whose events are parked. */
    final Set<String> rejected = ConcurrentHashMap.newKeySet();

    volatile boolean dropped;
    volatile boolean unreadable;

    private final Map<Integer, MapStore> generations = new ConcurrentHashMap<>();
    private volatile UUID id = UUID.randomUUID();

    @Override
    public Outcome apply(Event event) {
        if (rejected.contains(event.entity().id())) {
            return Outcome.park("unmapped field");
        }
        versions.put(event.entity().id(), event.version());
        return Outcome.applied();
    }

    @Override
    public void reset() {
        versions.clear();
        id = UUID.randomUUID();
    }

    @Override
    public Optional<String> storeId() {
        if (unreadable) {
            throw new IllegalStateException("no permission");
        }
        return Optional.of(id.toString());
    }

    @Override
    public MapStore open(int generation) {
        return generation == 0 ? this : generations.computeIfAbsent(generation, number -> new MapStore());
    }

    @Override
    public void drop(int generation) {
        open(generation).dropped = true;
    }
}
