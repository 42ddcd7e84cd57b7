// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.Timers;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** The timers that the application has committed. Compares them with the database after every firing transaction. */
final class TimerModel {

    /** The documented time after which the status shows a due timer. */
    static final Duration VISIBLE_AFTER = Duration.ofMinutes(1);

    /** A timer whose first event has a unique payload, with the number of its entity's deletions at scheduling. */
    record Expected(EntityRef entity, Instant dueAt, Instant scheduledAt, int payload, int deletions) {}

    private static final class EntityState {
        private long version;
        private int deletions;
        private boolean deleted;
    }

    private final SimulationContext context;
    private final Map<Timers.Key, Expected> waiting = new LinkedHashMap<>();
    private final Map<EntityRef, EntityState> entities = new LinkedHashMap<>();

    TimerModel(SimulationContext context) {
        this.context = context;
    }

    Expected expect(EntityRef entity, Instant dueAt, int payload) {
        return new Expected(entity, dueAt, context.clock().instant(), payload, state(entity).deletions);
    }

    void scheduled(Timers.Key key, Expected timer) {
        waiting.put(key, timer);
    }

    void cancelled(Timers.Key key) {
        waiting.remove(key);
    }

    Set<Timers.Key> waiting() {
        return waiting.keySet();
    }

    void appended(Appended appended, boolean deletes) {
        EntityState state = state(appended.entity());
        state.version = appended.version();
        state.deleted = deletes;
        state.deletions += deletes ? 1 : 0;
        context.model().committed(List.of(appended));
    }

    /** Explains every new event and every missing timer. */
    void checkFiring(Storage<?> store) {
        entities.forEach((entity, state) -> {
            boolean deletionFollows = false;
            for (Event event : context.database().history(entity)) {
                if (event.version() > state.version) {
                    if (!event.deleted() || !deletionFollows) {
                        checkFired(event);
                    }
                    deletionFollows = !event.deleted();
                    Set<String> streams = entity.type().equals(TimerWorkload.CART) ? Set.of() : Set.of(Child.ASSETS);
                    appended(
                            new Appended(entity, List.of(new Appended.Id(event.id(), event.version())), streams, false),
                            event.deleted());
                }
            }
        });
        for (Timers.Key key : List.copyOf(waiting.keySet())) {
            if (!isStored(key)) {
                Expected timer = Objects.requireNonNull(waiting.remove(key));
                require(isOutdated(timer), timer, "was lost");
                require(shows(store, "timer_dropped"), timer, "was dropped silently");
            }
        }
    }

    private void checkFired(Event event) {
        Timers.Key key = waiting.entrySet().stream()
                .filter(entry -> event.payload()
                        .json()
                        .equals(Integer.toString(entry.getValue().payload())))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null);
        if (key == null) {
            context.violated(Invariant.TIMERS, "no waiting timer explains " + event);
            return;
        }
        Expected timer = Objects.requireNonNull(waiting.remove(key));
        require(!isStored(key), timer, "has fired and is still stored");
        require(!timer.dueAt().isAfter(context.clock().instant()), timer, "fired early");
        require(!isOutdated(timer), timer, "fired although its entity was deleted");
        for (Expected other : waiting.values()) {
            boolean earlier =
                    other.entity().equals(timer.entity()) && other.dueAt().isBefore(timer.dueAt());
            require(!earlier || isOutdated(other), other, "was overtaken");
        }
    }

    /** Checks that the problem list shows a timer that has been due for too long. */
    void checkVisibility(Storage<?> store) {
        Instant limit = context.clock().instant().minus(VISIBLE_AFTER);
        for (Expected timer : waiting.values()) {
            if (timer.dueAt().isBefore(limit)
                    && timer.scheduledAt().isBefore(limit)
                    && !shows(store, "timers_overdue")) {
                context.violated(Invariant.VISIBILITY, timer + " is overdue, and no problem shows it");
            }
        }
    }

    private boolean isOutdated(Expected timer) {
        EntityState state = state(timer.entity());
        return state.deleted || state.deletions > timer.deletions();
    }

    private boolean isStored(Timers.Key key) {
        return context.database().timers(key.tenant()).containsKey(key.name());
    }

    private static boolean shows(Storage<?> store, String kind) {
        return store.lag().read().problems().stream()
                .anyMatch(problem -> problem.kind().equals(kind));
    }

    private EntityState state(EntityRef entity) {
        return entities.computeIfAbsent(entity, absent -> new EntityState());
    }

    private void require(boolean holds, Expected timer, String otherwise) {
        if (!holds) {
            context.violated(Invariant.TIMERS, timer + " " + otherwise);
        }
    }
}
