// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.AttachmentModel.CommittedEffect;
import dev.fanout.testkit.simulation.AttachmentModel.EntityModel;
import dev.fanout.testkit.simulation.AttachmentModel.PartitionModel;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Rolls the model back to the database state after a crash. Undoes only the lost asynchronous commits, latest first.
 * External stores keep their contents.
 */
final class CrashRecovery {

    private final Storage<MemoryTransaction> store;
    private final ViolationReporter violations;
    private final PendingPublications pending;
    private final OrderChecker order;

    CrashRecovery(
            Storage<MemoryTransaction> store,
            ViolationReporter violations,
            PendingPublications pending,
            OrderChecker order) {
        this.store = store;
        this.violations = violations;
        this.pending = pending;
        this.order = order;
    }

    void restoreLeases(LeaseModel leaseModel) {
        leaseModel.restored(store.leases().survey().leases());
    }

    /** Undoes lost publications and returns their rows to the front of the outbox. */
    void rollBackLog(StreamPartition at, PartitionLog log) {
        Map<Long, UUID> kept =
                store.log().read(at, 0, Integer.MAX_VALUE, Long.MAX_VALUE, Duration.ZERO).records().stream()
                        .collect(Collectors.toMap(
                                LogRecord::position, record -> record.event().id()));
        long head =
                kept.keySet().stream().mapToLong(position -> position + 1).max().orElse(0);
        List<Entry> truncated = log.truncate(head);
        Collections.reverse(truncated);
        truncated.forEach(entry -> pending.unpublished(at.stream(), entry));
        log.keepOnly(kept.keySet());
        kept.forEach((position, id) -> {
            if (!log.get(position).id().equals(id)) {
                violations.violated(Invariant.DENSE_LOG, at + ": a crash changed the record at " + position);
            }
        });
    }

    /** Undoes lost checkpoints, with their forwarded events and transactional effects. */
    void rollBackAttachment(AttachmentModel attached) {
        Map<Long, Gate> gates =
                store.cursors().gates(attached.attachment, attached.entities().keySet());
        Predicate<Entry> hasGate =
                entry -> gates.getOrDefault(entry.entityNo(), Gate.OPEN).version() >= entry.version();
        for (Map.Entry<Integer, PartitionModel> partition :
                attached.partitions().entrySet()) {
            Cursor cursor = store.cursors().cursor(attached.attachment, partition.getKey());
            partition.getValue().cursor = cursor;
            partition.getValue().mayBeStale = true;
            for (CommittedEffect undone : attached.undo(partition.getKey(), cursor.step(), hasGate)) {
                attached.entityModel(undone.entry().entityNo())
                        .acknowledged
                        .remove(undone.entry().version());
                order.undone(attached, undone.entry().id());
                undone.forwardedTo().ifPresent(stream -> pending.uncommitted(stream, undone.entry()));
            }
        }

        attached.entities().forEach((entity, entityModel) -> {
            entityModel.gate = gates.getOrDefault(entity, Gate.OPEN).version();
            entityModel.blocked = gates.getOrDefault(entity, Gate.OPEN).parked();
            restoreParked(attached, entity, entityModel);
        });
    }

    private void restoreParked(AttachmentModel attached, long entity, EntityModel entityModel) {
        Map<Long, LogRecord> stored =
                store.parked().events(attached.attachment, entity, Integer.MAX_VALUE, Long.MAX_VALUE).stream()
                        .collect(Collectors.toMap(record -> record.event().version(), Function.identity()));
        entityModel.parked.clear();
        stored.forEach((version, record) -> entityModel.parked.put(version, record.position()));
        entityModel.discarded.removeAll(stored.keySet());
    }
}
