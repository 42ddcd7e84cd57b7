// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.Payload;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Appends;
import dev.fanout.testkit.internal.WouldBlockException;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that each append succeeds regardless of the children's state, takes no virtual time and needs no other task to
 * run. Tracks entity locks from the application's calls, independently of the store.
 */
final class AppendChecker {

    private final SimulationContext context;
    private final Appends<MemoryTransaction> appends;
    private final Map<EntityRef, PendingAppend> locked = new LinkedHashMap<>();
    private final Map<EntityRef, EntityState> committed = new HashMap<>();

    private record EntityState(long version, String json) {}

    private record PendingAppend(MemoryTransaction tx, EntityState state) {}

    AppendChecker(SimulationContext context, Appends<MemoryTransaction> appends) {
        this.context = context;
        this.appends = appends;
    }

    /** Appends a batch, with one state for all its entities. Returns an empty list if the batch was rejected. */
    List<Appended> append(Node node, MemoryTransaction tx, List<Append> batch, String state) {
        List<EntityRef> entities = batch.stream().map(Append::entity).toList();
        long startedAt = context.now();
        long steps = context.steps();
        try {
            List<Appended> results = node.fanout()
                    .append(
                            tx,
                            batch.stream()
                                    .map(append -> append.stateJson(state))
                                    .toList());
            for (Appended appended : results) {
                locked.put(appended.entity(), new PendingAppend(tx, new EntityState(appended.version(), state)));
                context.model().appendOrder.appended(appended);
            }
            return results;
        } catch (FanoutException refused) {
            boolean isLocked = refused instanceof WouldBlockException
                    && entities.stream().anyMatch(entity -> isLockedByOther(entity, tx));
            if (!isLocked && !(refused instanceof StoreUnavailableException && hasNoDatabase(node, tx))) {
                context.violated(Invariant.APPEND, "an append to " + entities + " was refused: " + refused);
            }
            return List.of();
        } finally {
            if (context.now() != startedAt || context.steps() != steps) {
                Duration took = Duration.ofNanos(context.now() - startedAt);
                context.violated(Invariant.APPEND, "an append to " + entities + " waited for " + took);
            }
        }
    }

    private boolean isLockedByOther(EntityRef entity, MemoryTransaction tx) {
        PendingAppend pendingAppend = locked.get(entity);
        return pendingAppend != null && pendingAppend.tx() != tx;
    }

    /** Returns whether the process has died or faults have so far prevented schema creation. */
    private boolean hasNoDatabase(Node node, MemoryTransaction tx) {
        return !node.isAlive() || appends.layout(tx).isEmpty();
    }

    /** Records the end of a transaction, which committed either all of its writes or none. */
    void ended(MemoryTransaction tx, boolean isCommitted) {
        locked.forEach((entity, pendingAppend) -> {
            if (pendingAppend.tx() == tx && isCommitted) {
                committed.put(entity, pendingAppend.state());
            }
            if (pendingAppend.tx() == tx && context.isDatabaseUp()) {
                checkState(entity);
            }
        });
        locked.values().removeIf(pendingAppend -> pendingAppend.tx() == tx);
    }

    private void checkState(EntityRef entity) {
        try (MemoryTransaction tx = context.database().beginWithoutWaiting()) {
            Optional<EntityState> found = appends.find(tx, entity)
                    .map(row -> new EntityState(
                            row.version(), row.state().map(Payload::json).orElse("")));
            long tombstone = context.model().erasures.tombstones().getOrDefault(entity, 0L);
            committed.computeIfPresent(
                    entity, (same, state) -> state.version() < tombstone ? new EntityState(tombstone, "") : state);
            Optional<EntityState> expected = Optional.ofNullable(committed.get(entity));
            if (!found.equals(expected)) {
                context.violated(Invariant.NO_ORPHAN, entity + " is " + found + " instead of " + expected);
            }
        }
    }
}
