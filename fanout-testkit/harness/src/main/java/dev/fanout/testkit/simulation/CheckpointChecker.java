// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Cursors.Blocked;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Freed;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.testkit.simulation.AttachmentModel.EntityModel;
import dev.fanout.testkit.simulation.AttachmentModel.PartitionModel;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.Predicate;

/** Checks the invariants of a committed cursor checkpoint. */
final class CheckpointChecker {

    private final ViolationReporter violations;
    private final Predicate<Child> mayLose;

    CheckpointChecker(ViolationReporter violations, Predicate<Child> mayLose) {
        this.mayLose = mayLose;
        this.violations = violations;
    }

    /** Checks and records a checkpoint. Its forwarded events are already recorded as acknowledged. */
    void advanced(AttachmentModel attached, Checkpoint checkpoint) {
        PartitionModel partitionModel = attached.partition(checkpoint.partition());
        String label = attached + "/" + checkpoint.partition();
        if (attached.isEnded()
                || !attached.attachment.epoch().equals(checkpoint.attachment().epoch())) {
            violations.violated(Invariant.EPOCH, label + " moved its cursor after the attachment ended");
        }
        if (!checkpoint.from().equals(partitionModel.cursor)
                || checkpoint.to().position() < checkpoint.from().position()) {
            violations.violated(
                    Invariant.CURSOR,
                    label + " moved from " + checkpoint.from() + " to " + checkpoint.to() + ", but was at "
                            + partitionModel.cursor);
        }
        checkGates(attached, checkpoint, label);
        checkParking(attached, checkpoint, label);
        long missing = checkPassedRecords(attached, checkpoint, partitionModel);
        partitionModel.cursor = checkpoint.to();
        partitionModel.mayBeStale = false;
        checkCounts(attached, checkpoint, label, missing);
    }

    /** Checks and records a transaction that has stored only a gate. */
    void gateCommitted(AttachmentModel attached, Checkpoint commit) {
        if (attached.isEnded()) {
            violations.violated(Invariant.EPOCH, attached + " raised a gate after the attachment ended");
        }
        checkGates(attached, commit, attached + "/" + commit.partition());
    }

    private void checkGates(AttachmentModel attached, Checkpoint checkpoint, String label) {
        checkpoint.gates().forEach((entity, version) -> {
            EntityModel entityModel = attached.entityModel(entity);
            if (version <= entityModel.gate) {
                violations.violated(
                        Invariant.VERSIONS_GROW,
                        label + ": the gate of entity " + entity + " went from v" + entityModel.gate + " to v"
                                + version);
            }
            if (!entityModel.acknowledged.containsKey(version)) {
                violations.violated(
                        Invariant.CURSOR,
                        label + ": v" + version + " of entity " + entity
                                + " passed the gate without an acknowledgement");
            }
            entityModel.gate = version;
        });
    }

    private void checkParking(AttachmentModel attached, Checkpoint checkpoint, String label) {
        for (ParkedRecord parkedEvent : checkpoint.parking().parked()) {
            EntityModel entityModel = attached.entityModel(parkedEvent.entityNo());
            entityModel.partition = checkpoint.partition();
            if (!parkedEvent.replayed() && !entityModel.parked.containsKey(parkedEvent.version())) {
                entityModel.parkedAsNew.add(parkedEvent.version());
            }
            entityModel.parked.merge(parkedEvent.version(), parkedEvent.position(), Math::min);
            entityModel.wasParked = true;
        }
        for (Blocked blocked : checkpoint.parking().blocked()) {
            attached.entityModel(blocked.entityNo()).blocked = true;
            boolean awaits = blocked.rejectedBy() != null
                    && checkpoint.attachment().declared().equals(Child.REFILTERED.name());
            if (!awaits && !attached.entityModel(blocked.entityNo()).failed.contains(blocked.version())) {
                violations.violated(
                        Invariant.PARKING,
                        label + ": v" + blocked.version() + " of entity " + blocked.entityNo()
                                + " was parked but never failed");
            }
        }
        for (Freed freed : checkpoint.parking().freed()) {
            checkUnparked(attached, checkpoint, freed, label);
        }
    }

    private void checkUnparked(AttachmentModel attached, Checkpoint checkpoint, Freed freed, String label) {
        EntityModel entityModel = attached.entityModel(freed.entityNo());
        PartitionModel partitionModel = attached.partition(checkpoint.partition());
        NavigableMap<Long, Long> unparked = entityModel.parked.headMap(freed.version(), true);
        for (Map.Entry<Long, Long> parked : unparked.entrySet()) {
            Entry entry = partitionModel.parked(entityModel.entity, parked.getKey(), parked.getValue());
            if (attached.isSettled(entry)) {
                continue;
            }
            if (parked.getKey() > entityModel.discardUpTo) {
                violations.violated(
                        Invariant.PARKING, label + ": " + entry + " was unparked without being settled or discarded");
            }
            entityModel.discarded.add(parked.getKey());
        }
        unparked.clear();
        entityModel.blocked &= !freed.unblocked();
    }

    /** Checks every record that the cursor passed. Returns how many were deleted while unsettled. */
    private long checkPassedRecords(AttachmentModel attached, Checkpoint checkpoint, PartitionModel partitionModel) {
        if (checkpoint.to().position() > partitionModel.log.head()) {
            violations.violated(
                    Invariant.CURSOR, attached + " is at " + checkpoint.to() + ", beyond the head of its log");
            return 0;
        }
        long missing = 0;
        for (long at = checkpoint.from().position(); at < checkpoint.to().position(); at++) {
            Entry entry = partitionModel.log.get(at);
            if (attached.isSettled(entry) || attached.isParked(entry)) {
                continue;
            }
            if (partitionModel.log.wasRemoved(at)) {
                missing++;
            } else {
                violations.violated(Invariant.CURSOR, attached + " passed " + entry + ", which is not settled");
            }
        }
        return missing;
    }

    private void checkCounts(AttachmentModel attached, Checkpoint checkpoint, String label, long missing) {
        Counts now = checkpoint.to().counts();
        Counts added = AttachmentModel.addedCounts(checkpoint);
        PartitionModel partitionModel = attached.partition(checkpoint.partition());
        if (added.lost() > 0 && !mayLose.test(attached.child)) {
            violations.violated(Invariant.UNREAD_KEPT, label + " lost " + added.lost() + " records");
        }
        if (added.lost() < missing || added.lost() > countRemoved(checkpoint, partitionModel)) {
            violations.violated(
                    Invariant.LOSS_COUNTED,
                    label + " passed " + missing + " deleted records, but its lost count rose by " + added.lost());
        }
        if (now.sum() != checkpoint.to().position() - partitionModel.startPosition) {
            violations.violated(
                    Invariant.CONSERVATION,
                    label + " examined " + (checkpoint.to().position() - partitionModel.startPosition)
                            + " records and counted " + now);
        }
        if (now.parked()
                != attached.parkedBefore(checkpoint.partition(), checkpoint.to().position())) {
            violations.violated(
                    Invariant.CONSERVATION,
                    label + " counts " + now.parked() + " parked records instead of "
                            + attached.parkedBefore(
                                    checkpoint.partition(), checkpoint.to().position()));
        }
        if (added.applied() < 0 || added.gated() < 0 || added.skipped() < 0 || added.filtered() < 0) {
            violations.violated(Invariant.CONSERVATION, label + " decreased its counts: " + added);
        }
    }

    private static long countRemoved(Checkpoint checkpoint, PartitionModel partitionModel) {
        long removed = 0;
        for (long at = checkpoint.from().position(); at < checkpoint.to().position(); at++) {
            removed += partitionModel.log.wasRemoved(at) ? 1 : 0;
        }
        return removed;
    }
}
