// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Forward;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.DeliveryTransaction;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.GateCommits;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.StaleStateException;
import dev.fanout.internal.store.StreamPartition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** Implements {@link Cursors} in memory. */
final class MemoryCursors implements Cursors<MemoryTransaction> {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final StoreConfig storeConfig;

    MemoryCursors(MemoryDatabase database, NodeConnection nodeConnection, StoreConfig storeConfig) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.storeConfig = storeConfig;
    }

    @Override
    public Cursor cursor(Layout.Attachment attachment, int partition) {
        return nodeConnection.read(() -> database.cursors.cursor(attachment, partition));
    }

    @Override
    public Map<Long, Gate> gates(Layout.Attachment attachment, Collection<Long> entities) {
        return nodeConnection.read(() -> {
            Map<Long, Gate> found = new HashMap<>();
            for (long entity : entities) {
                Gate gate = gate(attachment, entity);
                if (!gate.equals(Gate.OPEN)) {
                    found.put(entity, gate);
                }
            }
            return found;
        });
    }

    @Override
    public long gateBound(Layout.Attachment attachment) {
        return nodeConnection.read(() -> {
            SortedMap<Long, Long> gates = database.cursors.gates(attachment, 0);
            return Math.max(gates.isEmpty() ? 0 : gates.lastKey(), database.parked.highestEntity(attachment));
        });
    }

    @Override
    public Earlier earlier(Layout.Attachment attachment, int partition, Collection<Long> entities) {
        return nodeConnection.read(() -> database.predecessors.earlier(attachment, partition, entities));
    }

    @Override
    public void delivered(Layout.Attachment attachment, Map<Long, Long> versions) {
        nodeConnection.write(() -> {
            if (database.predecessors.isNeeded(attachment.no())) {
                database.cursors.recordApplied(attachment, versions);
            }
            return true;
        });
    }

    private Gate gate(Layout.Attachment attachment, long entity) {
        return new Gate(
                database.cursors.gate(attachment, entity).orElse(0), database.parked.isParked(attachment, entity));
    }

    @Override
    public void advance(Checkpoint advance) {
        nodeConnection.writeAsync(() -> {
            write(advance);
            return true;
        });
    }

    private void write(Checkpoint advance) {
        database.leases.fence(advance.lease());
        if (!database.layout.attached(advance.attachment())) {
            throw new FencedException(advance.lease());
        }
        requireDelivered(advance);
        if (GateCommits.isGateCommit(advance)) {
            writeGate(advance);
            recordOutcomes(advance);
            return;
        }
        GateCommits.confirmed(advance).forEach((entity, version) -> require(hasReached(advance, entity, version)));
        database.cursors.check(advance.attachment().no(), advance.partition(), advance.from());
        List<OutboxTable.OutboxRow> forwarded = forwarded(advance);
        database.cursors.advance(GateCommits.withoutConfirmed(advance));
        database.progress.advanced(advance, database.clock.instant());
        if (advance.to().counts().lost() > advance.from().counts().lost()) {
            database.layout.markLoss(advance.attachment());
        }
        recordOutcomes(advance);
        database.parked.advance(advance, database.clock.instant(), database.entities, database.log);
        database.queues.advance(advance, database.clock.instant(), database.entities, database.log);
        publish(forwarded);
    }

    private void recordOutcomes(Checkpoint advance) {
        for (GivenUp event : advance.parking().givenUp()) {
            boolean erased = database.erasures.version(event.entityNo()) >= event.version();
            database.outcomes.add(
                    new OutcomeTable.Key(
                            event.entityNo(),
                            event.version(),
                            advance.attachment().no(),
                            0),
                    database.parked.outcome(advance.attachment(), event, erased, database.clock.instant()));
        }
    }

    private void writeGate(Checkpoint advance) {
        Layout.Attachment attachment = advance.attachment();
        require(database.cursors.cursor(attachment, advance.partition()).step()
                >= advance.from().step());
        for (long entity : advance.gates().keySet()) {
            long passed = advance.passed().getOrDefault(entity, 0L);
            long stored = gate(attachment, entity).version();
            require(stored <= passed && hasReached(advance, entity, passed));
            database.cursors.removeGate(attachment, entity, stored);
        }
        database.cursors.recordApplied(attachment, advance.gates());
    }

    private boolean hasReached(Checkpoint advance, long entity, long version) {
        return gate(advance.attachment(), entity).version() >= version
                || database.entities.event(entity, version).isEmpty();
    }

    private static void require(boolean isAsAssumed) {
        if (!isAsAssumed) {
            throw new StaleStateException("a gate or the cursor is not as the delivery assumed; nothing was written");
        }
    }

    /** Allocates outbox ids for forwarded events in position order, in a transaction that commits immediately. */
    private List<OutboxTable.OutboxRow> forwarded(Checkpoint advance) {
        List<Forward> inOrder = advance.forwarded().stream()
                .sorted(Comparator.comparingLong(Forward::position))
                .toList();
        List<OutboxTable.OutboxRow> rows = new ArrayList<>();
        for (Forward forward : inOrder) {
            LogTable.LogRow record = database.log
                    .at(advance.attachment().stream(), advance.partition(), forward.position())
                    .or(() -> database.parked.event(advance.attachment(), forward.entityNo(), forward.version()))
                    .orElseThrow(() -> new StaleStateException(
                            "child " + advance.attachment().child()
                                    + " was to forward position " + forward.position()
                                    + ", which the log no longer holds; nothing was written"));
            rows.add(database.outbox.allocateIds(record.event(), forward.route()));
        }
        return rows;
    }

    private void publish(List<OutboxTable.OutboxRow> rows) {
        rows.forEach(database.outbox::commit);
        rows.stream()
                .map(OutboxTable.OutboxRow::lane)
                .distinct()
                .filter(lane ->
                        database.wakes.needsWake(lane, storeConfig.settings().wakeMode()))
                .forEach(database.wakes::appended);
    }

    private void requireDelivered(Checkpoint advance) {
        StreamPartition at = new StreamPartition(advance.attachment().stream(), advance.partition());
        advance.last().ifPresent(last -> {
            if (!database.log.holds(at, last)) {
                throw new StaleStateException("the log of " + at + " does not hold event "
                        + last.event().id() + " at " + last.position() + " any more; nothing was written");
            }
        });
    }

    /**
     * Runs the projection in an ordinary transaction outside the monitor, then checkpoints and commits atomically under
     * it.
     */
    @Override
    public boolean advance(String child, Delivery<MemoryTransaction> delivery) throws Exception {
        try (MemoryTransaction tx = nodeConnection.read(database::begin)) {
            Checkpoint checkpoint = delivery.in(tx);
            if (checkpoint == null) {
                return false;
            }
            return nodeConnection.read(() -> {
                tx.commit(false, () -> {
                    write(checkpoint);
                    storeWarning(DeliveryTransaction.of(delivery).warning());
                });
                return true;
            });
        }
    }

    private void storeWarning(@Nullable Problem warning) {
        if (warning != null
                && database.problems.cause(warning.kind(), warning.subject()).isEmpty()) {
            database.problems.report(warning, database.clock.instant().plus(ProblemKind.UNTIL_RESOLVED));
        }
    }

    @Override
    public List<Long> appliedVersions(Layout.Attachment attachment, List<EntityRef> entities) {
        return entities.stream()
                .map(entity -> gate(attachment, entity).version())
                .toList();
    }

    @Override
    public Gate gate(Layout.Attachment attachment, EntityRef entity) {
        return nodeConnection.read(() -> database.entities
                .row(entity)
                .filter(entityRow -> database.layout.attached(attachment))
                .map(entityRow -> gate(attachment, entityRow.no()))
                .orElse(Gate.OPEN));
    }
}
