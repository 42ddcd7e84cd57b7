// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Repartitioning;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The model of a child's attachment: its start position, its cursors and the outcome of each event. */
final class AttachmentModel {

    final Child child;

    /** The rebuild that created this attachment, if any. */
    final Optional<Layout.Rebuilding> rebuild;

    /** The attachment that this one replaced in a rebuild. */
    private @Nullable AttachmentModel predecessor;

    /** Changes when the child is paused, or when this attachment takes the name of the one it replaces. */
    Layout.Attachment attachment;

    private final Map<Integer, PartitionModel> partitions = new TreeMap<>();
    private final Map<Long, EntityModel> entities = new HashMap<>();
    private final List<CommittedEffect> effects = new ArrayList<>();
    private final ErasureModel erasures;
    private boolean ended;
    private boolean cancelled;
    private boolean reset;
    private long disturbances;

    /** The start position and cursor in a partition. */
    static final class PartitionModel {
        final PartitionLog log;

        /** A log of the root stream, where the events that a rebuild reads from the history were published. */
        final PartitionLog history;

        final long startPosition;
        Cursor cursor;

        /** The parked events that have moved to later partitions, less those that came from earlier ones. */
        long parkedElsewhere;

        /**
         * Whether the owner may still cache checkpoints that a crash undid. It cannot checkpoint until it detects this.
         */
        boolean mayBeStale;

        PartitionModel(PartitionLog log, PartitionLog history, Cursor cursor) {
            this.log = log;
            this.history = history;
            this.startPosition = cursor.position();
            this.cursor = cursor;
        }

        /** Returns the record of an event parked at a position. */
        Entry parked(@Nullable EntityRef entity, long version, long position) {
            return position >= 0 && position < log.head()
                    ? log.get(position)
                    : (position < 0 ? log : history)
                            .entriesOf(Objects.requireNonNull(entity)).stream()
                                    .filter(entry -> entry.version() == version)
                                    .findFirst()
                                    .orElseThrow();
        }
    }

    /** An event whose effect (forwarding or a database write) was committed with a checkpoint. */
    record CommittedEffect(int partition, long step, boolean followsStep, Entry entry, OptionalInt forwardedTo) {}

    /** A successful projection call, with the attachment's disturbance count at that time. */
    record Acknowledgement(Lease lease, long disturbances) {}

    /** The outcomes of an entity's events by version, each with the disturbance count or the position. */
    static final class EntityModel {
        int partition;

        @Nullable
        EntityRef entity;

        long gate;

        /**
         * The version recorded by an owner that learned late that the attachment had ended. The successor may or may
         * not have seen it.
         */
        long reportedLate;

        final NavigableMap<Long, Long> acknowledged = new TreeMap<>();
        final Map<Long, Acknowledgement> calls = new HashMap<>();
        final NavigableMap<Long, Long> parked = new TreeMap<>();

        /** The versions that were parked as first deliveries. */
        final Set<Long> parkedAsNew = new TreeSet<>();

        final Set<Long> failed = new TreeSet<>();
        final Set<Long> discarded = new TreeSet<>();
        long discardUpTo;

        /** The highest version ever acknowledged, even if a crash undid the acknowledgement. */
        long highestAcknowledged;

        boolean wasParked;

        /** Whether the entity is parked. That can outlast its last parked event, and parks the events that arrive meanwhile. */
        boolean blocked;
    }

    AttachmentModel(Layout.Attachment attachment, Optional<Layout.Rebuilding> rebuild, ErasureModel erasures) {
        this.attachment = attachment;
        this.child = Child.named(attachment.declared());
        this.rebuild = rebuild;
        this.erasures = erasures;
    }

    void addPartition(int partition, PartitionModel partitionModel) {
        partitions.put(partition, partitionModel);
    }

    PartitionModel partition(int partition) {
        return Objects.requireNonNull(partitions.get(partition));
    }

    /** Returns the partition that holds a record; null if the record is in another stream or a later partition. */
    @Nullable
    PartitionModel partitionOf(Entry entry) {
        return entry.log().stream() == attachment.stream()
                ? partitions.get(entry.log().partition())
                : null;
    }

    /** Returns whether a cursor has passed a record. */
    boolean hasPassed(Entry entry) {
        PartitionModel partitionModel = partitionOf(entry);
        return partitionModel != null && entry.position() < partitionModel.cursor.position();
    }

    /** Moves the parked events of an entity to another partition. */
    void move(EntityModel entityModel, int partition) {
        long counted = entityModel.parked.values().stream()
                .filter(position -> position < ParkedRecord.OF_HISTORY)
                .count();
        partition(entityModel.partition).parkedElsewhere += counted;
        partition(partition).parkedElsewhere -= counted;
        entityModel.partition = partition;
        entityModel.parked.replaceAll(
                (version, position) -> position < ParkedRecord.OF_HISTORY ? version - Repartitioning.MOVED : position);
    }

    Map<Integer, PartitionModel> partitions() {
        return partitions;
    }

    EntityModel entityModel(long entityNo) {
        return entities.computeIfAbsent(entityNo, no -> new EntityModel());
    }

    Map<Long, EntityModel> entities() {
        return entities;
    }

    boolean isEnded() {
        return ended;
    }

    void end() {
        ended = true;
    }

    /** Reactivates the attachment after a crash undid its end. */
    void reactivate() {
        ended = false;
    }

    /** Marks the rebuild as cancelled. The store may lack any event before the start position. */
    void cancel() {
        cancelled = true;
    }

    boolean isCancelled() {
        return cancelled;
    }

    /** Records that a node reported resetting the store, possibly too late. */
    void markReset() {
        reset = true;
    }

    boolean wasReset() {
        return reset;
    }

    /** Returns whether the rebuild repeats all side effects. */
    boolean repeatsSideEffects() {
        return rebuild.filter(Layout.Rebuilding::effects).isPresent();
    }

    /** Returns whether the attachment was created for a backfill from the history. */
    boolean isBackfilled() {
        return rebuild.isPresent();
    }

    void addEffect(CommittedEffect effect) {
        effects.add(effect);
    }

    /** Undoes the effects of a partition's checkpoints after {@code step}, latest first. */
    List<CommittedEffect> undo(int partition, long step, Predicate<Entry> hasGate) {
        List<CommittedEffect> undone = new ArrayList<>(effects.stream()
                .filter(committed -> committed.partition() == partition)
                .filter(committed -> committed.step() > step
                        || (committed.step() == step && committed.followsStep() && !hasGate.test(committed.entry())))
                .toList());
        effects.removeAll(undone);
        Collections.reverse(undone);
        return undone;
    }

    void failed(Entry entry) {
        EntityModel entityModel = entityModel(entry.entityNo());
        entityModel.failed.add(entry.version());
        entityModel.entity = entry.entity();
        disturbed();
    }

    /** Records a disturbance that permits redelivery. */
    void disturbed() {
        disturbances++;
    }

    long disturbances() {
        return disturbances;
    }

    /** Returns whether every cursor is at the head of its partition. */
    boolean isCaughtUp() {
        for (PartitionModel partitionModel : partitions.values()) {
            if (partitionModel.cursor.position() != partitionModel.log.head()) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether a record needs no further delivery. A parked record is not settled. */
    boolean isSettled(Entry entry) {
        EntityModel entityModel = entityModel(entry.entityNo());
        return !child.accepts(entry.type())
                || mayFilterErased(entry)
                || entityModel.acknowledged.containsKey(entry.version())
                || entityModel.discarded.contains(entry.version())
                || (child.latestOnly() && entityModel.gate >= entry.version())
                || (entityModel.gate >= entry.version() && entry.log().isRepeat(entry));
    }

    /** Returns whether a record is erased, and reaches this child only if it may hold the entity. */
    boolean mayFilterErased(Entry entry) {
        return mayFilterErased(entry.entity(), entry.version());
    }

    boolean mayFilterErased(EntityRef entity, long version) {
        return !child.acceptsTombstones() && erasures.covers(entity, version);
    }

    void setPredecessor(@Nullable AttachmentModel other) {
        predecessor = isBackfilled() && !repeatsSideEffects() ? other : null;
    }

    /** Returns whether the child received an event before its store was rebuilt. */
    boolean receivedBeforeRebuild(Entry entry) {
        AttachmentModel previous = predecessor;
        return previous != null
                && (previous.entityModel(entry.entityNo()).gate >= entry.version()
                        || previous.receivedBeforeRebuild(entry));
    }

    /** Returns whether a predecessor applied an event, checkpointed or not, and no fault since permits a repeat. */
    boolean wasHandedOver(Entry entry, LeaseModel leases) {
        AttachmentModel previous = predecessor;
        if (previous == null) {
            return false;
        }
        Acknowledgement call = previous.entityModel(entry.entityNo()).calls.get(entry.version());
        return (call != null && call.disturbances() == previous.disturbances && !leases.wasLost(call.lease()))
                || previous.wasHandedOver(entry, leases);
    }

    /** Returns whether the child may know of a delivery made before the rebuild. */
    boolean mayHaveReceivedBeforeRebuild(Entry entry) {
        AttachmentModel previous = predecessor;
        return previous != null
                && (previous.entityModel(entry.entityNo()).reportedLate >= entry.version()
                        || previous.mayHaveReceivedBeforeRebuild(entry));
    }

    /** Returns an event's entity in each predecessor that had the event parked as a first delivery. */
    List<EntityModel> parkedBeforeRebuild(Entry entry) {
        List<EntityModel> found = new ArrayList<>();
        for (AttachmentModel previous = predecessor; previous != null; previous = previous.predecessor) {
            EntityModel entityModel = previous.entityModel(entry.entityNo());
            if (previous.isParked(entry) && entityModel.parkedAsNew.contains(entry.version())) {
                found.add(entityModel);
            }
        }
        return found;
    }

    boolean isParked(Entry entry) {
        return entityModel(entry.entityNo()).parked.containsKey(entry.version());
    }

    /** Records a request to discard the currently parked events of an entity, or of all entities. */
    void allowDiscard(Optional<EntityRef> entity) {
        for (EntityModel entityModel : entities.values()) {
            if (!entityModel.parked.isEmpty()
                    && (entity.isEmpty() || entity.equals(Optional.ofNullable(entityModel.entity)))) {
                entityModel.discardUpTo = Math.max(entityModel.discardUpTo, entityModel.parked.lastKey());
            }
        }
    }

    /** Returns the increase in the counts at a checkpoint. */
    static Counts addedCounts(Checkpoint step) {
        return step.to().counts().minus(step.from().counts());
    }

    /** Counts a partition's parked events that are behind the cursor. Moved events count where they were parked. */
    long parkedBefore(int partition, long position) {
        long count = partition(partition).parkedElsewhere;
        for (EntityModel entityModel : entities.values()) {
            if (entityModel.partition == partition && !entityModel.parked.isEmpty()) {
                count += entityModel.parked.values().stream()
                        .filter(at -> at < position)
                        .count();
            }
        }
        return count;
    }

    @Override
    public String toString() {
        return attachment.child() + " (attachment " + attachment.no() + ")";
    }
}
