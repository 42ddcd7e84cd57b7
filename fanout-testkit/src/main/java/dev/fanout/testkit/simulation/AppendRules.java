// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.Payload;
import dev.fanout.StoreUnavailableException;
import dev.fanout.spi.Appends;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.WouldBlockException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that each append succeeds regardless of the children's state, takes no virtual time and needs no other task to
 * run. Tracks entity locks from the application's calls, independently of the store.
 */
final class AppendRules {

    private final World world;
    private final Appends<MemoryTransaction> stored;
    private final Map<EntityRef, Pending> locked = new LinkedHashMap<>();
    private final Map<EntityRef, State> committed = new HashMap<>();

    private record State(long version, String json) {}

    private record Pending(MemoryTransaction tx, State state) {}

    AppendRules(World world, Appends<MemoryTransaction> stored) {
        this.world = world;
        this.stored = stored;
    }

    /** Appends events with a state. Returns empty if the append was rejected. */
    Optional<Appended> append(Node node, MemoryTransaction tx, Append events, String state) {
        EntityRef entity = events.entity();
        long begun = world.now();
        long steps = world.steps();
        try {
            Appended appended = node.fanout().append(tx, events.stateJson(state));
            locked.put(entity, new Pending(tx, new State(appended.version(), state)));
            return Optional.of(appended);
        } catch (FanoutException refused) {
            boolean isHeld = refused instanceof WouldBlockException && isAnothers(entity, tx);
            if (!isHeld && !(refused instanceof StoreUnavailableException && hasNoDatabase(node, tx))) {
                world.broken(Invariant.APPEND, "an append to " + entity + " was refused: " + refused);
            }
            return Optional.empty();
        } finally {
            if (world.now() != begun || world.steps() != steps) {
                Duration took = Duration.ofNanos(world.now() - begun);
                world.broken(Invariant.APPEND, "an append to " + entity + " waited for " + took);
            }
        }
    }

    private boolean isAnothers(EntityRef entity, MemoryTransaction tx) {
        Pending pending = locked.get(entity);
        return pending != null && pending.tx() != tx;
    }

    /** Returns whether the process has died or faults have so far prevented schema creation. */
    private boolean hasNoDatabase(Node node, MemoryTransaction tx) {
        return !node.isAlive() || stored.layout(tx).isEmpty();
    }

    /** Records the end of a transaction, which committed either all of its writes or none. */
    void ended(MemoryTransaction tx, boolean isCommitted) {
        locked.forEach((entity, pending) -> {
            if (pending.tx() == tx && isCommitted) {
                committed.put(entity, pending.state());
            }
            if (pending.tx() == tx && world.isUp()) {
                checkState(entity);
            }
        });
        locked.values().removeIf(pending -> pending.tx() == tx);
    }

    private void checkState(EntityRef entity) {
        try (MemoryTransaction tx = world.database().beginWithoutWaiting()) {
            Optional<State> found = stored.find(tx, entity)
                    .map(one -> new State(
                            one.version(), one.state().map(Payload::json).orElse("")));
            Optional<State> expected = Optional.ofNullable(committed.get(entity));
            if (!found.equals(expected)) {
                world.broken(Invariant.NO_ORPHAN, entity + " is " + found + " and not " + expected);
            }
        }
    }
}
