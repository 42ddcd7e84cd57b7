// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.await;

import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.append.PartitionFunction;
import dev.fanout.spi.Wakes.Awaited;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Who waits for a child to apply an event, here or in another process. Safe for use by many threads.
 *
 * <p>Entities are known by their hashes, since those who wait elsewhere tell no more. Should two have the same, somebody looks in
 * vain.
 */
public final class WaiterRegistry {

    private record Key(String child, long entity) {}

    /**
     * One who waits.
     *
     * @param child for which child
     * @param entity the entity's hash
     * @param version the version waited for
     * @param event the event waited for; null where another process knows it
     * @param done completed with what became of the event; or with nothing, where the store has the answer by now
     */
    public record Wait(
            String child,
            long entity,
            long version,
            @Nullable UUID event,
            CompletableFuture<Optional<Applied>> done) {

        private Key key() {
            return new Key(child, entity);
        }

        /** A newer event, or another one of the same version, tells that the store knows more, and not what. */
        private void applied(Event other) {
            if (version <= other.version()) {
                done.complete(other.id().equals(event) ? Optional.of(Applied.APPLIED) : Optional.empty());
            }
        }
    }

    private final Map<Key, List<Wait>> waits = new HashMap<>();

    private volatile Consumer<String> hearer = child -> {};

    /** Nobody waits yet. */
    public WaiterRegistry() {}

    /**
     * Tells somebody whenever a child has applied something.
     *
     * @param told given the child's name; quick, and safe for use by many threads
     */
    public void tell(Consumer<String> told) {
        hearer = told;
    }

    /**
     * Begins to wait here.
     *
     * @param child for which child
     * @param appended for the last event of which append
     * @return the wait, to be ended with {@link #end}
     */
    public Wait begin(String child, Appended appended) {
        return begin(
                child,
                PartitionFunction.hash(appended.entity()),
                appended.version(),
                appended.last().event());
    }

    /**
     * Begins to wait for another process.
     *
     * @param awaited what it waits for
     * @return the wait, to be ended with {@link #end}
     */
    public Wait begin(Awaited awaited) {
        return begin(awaited.child(), awaited.entity(), awaited.version(), null);
    }

    private synchronized Wait begin(String child, long entity, long version, @Nullable UUID event) {
        Wait wait = new Wait(child, entity, version, event, new CompletableFuture<>());
        waits.computeIfAbsent(wait.key(), key -> new ArrayList<>()).add(wait);
        return wait;
    }

    /**
     * Ends a wait, come what may.
     *
     * @param wait the wait
     */
    public synchronized void end(Wait wait) {
        List<Wait> all = waits.getOrDefault(wait.key(), List.of());
        all.remove(wait);
        if (all.isEmpty()) {
            waits.remove(wait.key());
        }
    }

    /**
     * Tells that a child has applied events, durably as far as this process knows.
     *
     * @param child which child
     * @param events the events
     */
    public void applied(String child, List<Event> events) {
        hearer.accept(child);
        settle(child, events);
    }

    private synchronized void settle(String child, List<Event> events) {
        if (waits.isEmpty()) {
            return;
        }
        for (Event event : events) {
            of(child, PartitionFunction.hash(event.entity())).forEach(wait -> wait.applied(event));
        }
    }

    /**
     * Tells that a child has set an entity aside.
     *
     * @param child which child
     * @param entity which entity
     */
    public synchronized void parked(String child, EntityRef entity) {
        of(child, PartitionFunction.hash(entity)).forEach(wait -> wait.done().complete(Optional.empty()));
    }

    /**
     * Tells that an owner has answered. MUST not end what is watched for others: an owner hears its own answers, and the first of
     * them comes before the event.
     *
     * @param awaited what was waited for
     */
    public synchronized void answered(Awaited awaited) {
        of(awaited.child(), awaited.entity()).stream()
                .filter(wait -> wait.event() != null && wait.version() <= awaited.version())
                .forEach(wait -> wait.done().complete(Optional.empty()));
    }

    private List<Wait> of(String child, long entity) {
        return waits.getOrDefault(new Key(child, entity), List.of());
    }
}
