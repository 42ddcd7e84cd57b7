// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Lease;
import dev.fanout.testkit.simulation.AttachmentModel.EntityModel;
import dev.fanout.testkit.simulation.AttachmentModel.PartitionModel;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Checks the invariants of projection calls. Ignores calls for ended attachments. A stale owner may still be in the
 * middle of a batch, so order and duplicates are checked only while the caller owns the partition.
 */
final class DeliveryChecker {

    private final ViolationReporter violations;
    private final LeaseModel leaseModel;
    private final DatabaseClock clock;
    private final Predicate<Entry> isPruned;

    DeliveryChecker(
            ViolationReporter violations, LeaseModel leaseModel, DatabaseClock clock, Predicate<Entry> isPruned) {
        this.violations = violations;
        this.leaseModel = leaseModel;
        this.clock = clock;
        this.isPruned = isPruned;
    }

    /** Checks the start of a call. */
    void delivering(AttachmentModel target, Lease lease, Entry entry, boolean replayed) {
        if (target.isEnded()) {
            return;
        }
        PartitionModel partitionModel = target.partition(partitionOf(lease));
        PartitionModel source = Objects.requireNonNullElse(target.partitionOf(entry), partitionModel);
        if (entry.position() < source.startPosition && !target.isBackfilled()) {
            violations.violated(
                    Invariant.EPOCH, target + " received " + entry + ", which was published before it was attached");
        }
        if (!target.child.equals(Child.REFILTERED)
                && !target.child.accepts(entry.type())
                && !target.mayFilterErased(entry)) {
            violations.violated(Invariant.FILTER, target + " received " + entry + " of type " + entry.type());
        }
        // a record deleted from the log comes from the history, which has no publication time
        boolean isLost = entry.log().wasRemoved(entry.position());
        if (!isLost && entry.at().plus(target.child.delay()).isAfter(clock.latest())) {
            violations.violated(Invariant.DELAY, target + " received " + entry + ", which is not due yet");
        }
        if (!target.repeatsSideEffects()
                && (target.receivedBeforeRebuild(entry) || !target.mayHaveReceivedBeforeRebuild(entry))) {
            checkReplayFlag(target, source, entry, replayed);
        }
        if (leaseModel.holds(lease)) {
            if (!replayed && target.wasHandedOver(entry, leaseModel)) {
                violations.violated(Invariant.REPLAYS, target + " received " + entry + " as new again without a fault");
            }
            checkRedelivery(target, lease, entry);
            if (!target.child.isTransactional() && !partitionModel.mayBeStale) {
                checkOrder(target, partitionModel, entry);
            }
        }
    }

    /**
     * Checks the replay flag, which keeps irreversible effects from repeating. The child has received the events before
     * its rebuild's start unless it had parked them, and later ones only if delivered ahead of its cursor. Every event is a replay for a
     * generation that is not serving yet. Deleted records come from the history.
     */
    private void checkReplayFlag(AttachmentModel target, PartitionModel partitionModel, Entry entry, boolean replayed) {
        boolean received = target.receivedBeforeRebuild(entry);
        List<EntityModel> parked = target.parkedBeforeRebuild(entry);
        // The model does not know whether a request to discard is still pending.
        boolean mayBeDiscarded = parked.stream().anyMatch(one -> one.discardUpTo >= entry.version());
        boolean isExact = !mayBeDiscarded
                && target.attachment.generation() == 0
                && target.child.stream().equals(target.child.root())
                && !partitionModel.log.wasRemoved(entry.position());
        boolean wrong = isExact
                ? replayed != (received || (entry.position() < partitionModel.startPosition && parked.isEmpty()))
                : received && !replayed;
        if (wrong) {
            violations.violated(
                    Invariant.REPLAYS, target + " received " + entry + " as " + (replayed ? "a replay" : "new"));
        }
    }

    /**
     * Checks version order. Transactional deliveries are checked at commit, because until then they do not see other
     * transactions' later commits.
     */
    void checkOrder(AttachmentModel target, PartitionModel delivering, Entry entry) {
        EntityModel entityModel = target.entityModel(entry.entityNo());
        if (entry.version() <= entityModel.gate) {
            violations.violated(
                    Invariant.VERSIONS_GROW,
                    target + " received " + entry + " although v" + entityModel.gate + " was applied");
        }
        // earlier events come from the history
        boolean hasHistory = target.isBackfilled() && !target.isCancelled();
        List<Entry> entries = entry.log().entriesOf(entry.entity());
        for (int i = entry.indexInEntity() - 1; i >= 0; i--) {
            Entry before = entries.get(i);
            PartitionModel source = Objects.requireNonNullElse(target.partitionOf(before), delivering);
            if (!hasHistory && before.position() < source.startPosition) {
                continue;
            }
            if (entityModel.acknowledged.containsKey(before.version())) {
                return;
            }
            requireSettled(target, source, before, entry);
        }
    }

    private void requireSettled(AttachmentModel target, PartitionModel source, Entry before, Entry entry) {
        if (target.isSettled(before)) {
            return;
        }
        if (target.child.latestOnly() && target.isParked(entry)) {
            // A requeue of a latest-only child skips the older parked events.
            return;
        }
        if (target.isParked(before)) {
            violations.violated(
                    Invariant.VERSIONS_GROW, target + " received " + entry + " although " + before + " is parked");
        } else if (!target.child.latestOnly()) {
            requireDeleted(target, source, before, entry);
        }
    }

    /**
     * Checks that a skipped record was deleted and that the cursor, which counts the loss, is what skips it. If a later
     * event were delivered ahead of it, a new owner that still caches the record would treat it as a duplicate.
     */
    private void requireDeleted(AttachmentModel target, PartitionModel source, Entry deleted, Entry entry) {
        PartitionLog log = deleted.log();
        if (!log.wasRemoved(deleted.position()) && !isPrunedBeforeBackfill(source, deleted)) {
            violations.violated(Invariant.VERSIONS_GROW, target + " received " + entry + " before " + deleted);
        }
        for (long at = source.cursor.position(); at < deleted.position(); at++) {
            Entry ahead = log.get(at);
            if (!log.wasRemoved(at) && !target.isSettled(ahead) && !target.isParked(ahead)) {
                violations.violated(
                        Invariant.LOSS_COUNTED,
                        target + " received " + entry + " past " + deleted
                                + ", which was deleted, while its cursor waits for " + ahead);
            }
        }
    }

    /** The last record of an ended partition stays in the log, but a policy may prune its event. */
    private boolean isPrunedBeforeBackfill(PartitionModel source, Entry entry) {
        return entry.position() < source.startPosition
                && entry.position() + 1 == entry.log().head()
                && isPruned.test(entry);
    }

    private void checkRedelivery(AttachmentModel target, Lease lease, Entry entry) {
        Long causesAtAck = target.entityModel(entry.entityNo()).acknowledged.get(entry.version());
        if (causesAtAck != null && causesAtAck == redeliveryCauses(target, lease)) {
            violations.violated(
                    Invariant.CAUSE, target + " received " + entry + " again without a failure or a change of owner");
        }
    }

    /**
     * Counts the incidents that permit redelivery. Returns -1 for a stale owner, whose deliveries may always repeat.
     */
    long redeliveryCauses(AttachmentModel target, Lease lease) {
        return leaseModel.holds(lease) ? target.disturbances() + leaseModel.ownerChanges(lease.resource()) : -1;
    }

    static int partitionOf(Lease lease) {
        return Integer.parseInt(lease.resource().substring(lease.resource().lastIndexOf('/') + 1));
    }
}
