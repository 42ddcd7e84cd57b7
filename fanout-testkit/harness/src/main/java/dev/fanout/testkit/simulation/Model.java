// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Rebuild;
import dev.fanout.internal.store.Attachments.State;
import dev.fanout.internal.store.Attachments.Stored;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Forward;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.GateCommits;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.AttachmentModel.CommittedEffect;
import dev.fanout.testkit.simulation.AttachmentModel.EntityModel;
import dev.fanout.testkit.simulation.AttachmentModel.PartitionModel;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The reference model, independent of the engine. Records what the application committed and, after each write, checks
 * the parts of the store that the write could have changed.
 */
final class Model {

    final LeaseModel leaseModel;
    final LogModel logModel;
    final ErasureModel erasures = new ErasureModel();
    final DelayChecker delays;
    final AppendOrder appendOrder = new AppendOrder();
    final OrderChecker order;
    private final ViolationReporter violations;
    private final DatabaseClock clock;
    private final Trace trace;
    private final PendingPublications pending;
    private final TransactionalEffects effects;
    private final DeliveryChecker deliveries;
    private final CheckpointChecker checkpoints;
    private final Map<Integer, AttachmentModel> attached = new TreeMap<>();

    Model(
            ViolationReporter violations,
            DatabaseClock clock,
            LongSupplier now,
            Trace trace,
            MemoryDatabase database,
            Predicate<Entry> isPruned,
            Predicate<Child> mayLose) {
        this.violations = violations;
        this.clock = clock;
        this.trace = trace;
        this.logModel = new LogModel(violations);
        this.leaseModel = new LeaseModel(violations);
        this.delays = new DelayChecker(violations, clock);
        this.order = new OrderChecker(violations, appendOrder, logModel, leaseModel, now);
        this.pending = new PendingPublications(violations);
        this.effects = new TransactionalEffects(database, violations);
        this.deliveries = new DeliveryChecker(violations, leaseModel, clock, isPruned);
        this.checkpoints = new CheckpointChecker(violations, mayLose);
    }

    // Application commits

    /** Records the appends of a committed transaction. */
    void committed(List<Appended> appends) {
        appendOrder.committed(appends);
        for (Appended append : appends) {
            for (String stream : new TreeSet<>(append.streams())) {
                append.events()
                        .forEach(event -> pending.committed(
                                logModel.streamNo(stream), append.entity(), event.event(), event.version()));
            }
        }
    }

    // Engine writes

    /** Streams or children were declared, attached, detached, paused or resumed. */
    void changed(Storage<?> store, Layout layout) {
        for (Layout.Stream stream : layout.streams()) {
            logModel.declared(stream);
        }
        Set<Integer> present = new HashSet<>();
        for (Stored stored : store.attachments().all()) {
            Layout.Attachment attachment = stored.attachment();
            if (stored.state() != State.DETACHED) {
                present.add(attachment.no());
                changed(attachment, store, layout);
            }
        }
        current().stream()
                .filter(attachmentModel -> !present.contains(attachmentModel.attachment.no()))
                .forEach(this::end);
    }

    private void changed(Layout.Attachment attachment, Storage<?> store, Layout layout) {
        AttachmentModel known = attached.get(attachment.no());
        if (known == null) {
            begin(attachment, store, layout);
            return;
        }
        if (!known.attachment.child().equals(attachment.child())) {
            // it replaces its predecessor, or a crash has undone the replacement
            leaseModel.clearOwners(known.attachment.child(), known.partitions().size());
            leaseModel.clearOwners(attachment.child(), known.partitions().size());
            known.setPredecessor(current(attachment.child()));
        }
        known.attachment = attachment;
        for (int partition = known.partitions().size();
                partition < logModel.partitionsOf(attachment.stream());
                partition++) {
            known.addPartition(partition, partitionModel(known, partition, Cursor.START));
        }
        known.reactivate();
        if (known.isBackfilled() && isCancelled(known.child, store)) {
            known.cancel();
        }
    }

    private static boolean isCancelled(Child child, Storage<?> store) {
        return store.rebuilds()
                .latest(child.name())
                .filter(rebuild -> rebuild.state() == Rebuild.State.CANCELLED)
                .isPresent();
    }

    private void begin(Layout.Attachment attachment, Storage<?> store, Layout layout) {
        Optional<Layout.Rebuilding> rebuilding = layout.rebuilds().stream()
                .filter(rebuild -> rebuild.attachment() == attachment.no())
                .findFirst();
        AttachmentModel serving = current(attachment.declared());
        AttachmentModel created = new AttachmentModel(attachment, rebuilding, erasures);
        for (int partition = 0; partition < logModel.partitionsOf(attachment.stream()); partition++) {
            created.addPartition(
                    partition,
                    partitionModel(created, partition, store.cursors().cursor(attachment, partition)));
            PartitionLog log = created.partition(partition).log;
            long startPosition = created.partition(partition).startPosition;
            long expected = created.isBackfilled() && serving != null
                    ? expectedRebuildPosition(serving, log, attachment.delay())
                    : created.child.fromBeginning() && partition >= logModel.firstUnended(attachment.stream())
                            ? log.first()
                            : log.head();
            if (startPosition != expected) {
                violations.violated(
                        Invariant.EPOCH, created + " starts at " + startPosition + " instead of " + expected);
            }
        }
        AttachmentModel predecessor = current(attachment.child());
        if (predecessor != null) {
            end(predecessor);
            created.setPredecessor(predecessor);
        }
        leaseModel.clearOwners(attachment.child(), logModel.partitionsOf(attachment.stream()));
        attached.put(attachment.no(), created);
    }

    /**
     * Returns the child's position. A child that has not processed any record has not waited for records that are not
     * due.
     */
    private long expectedRebuildPosition(AttachmentModel serving, PartitionLog log, Duration delay) {
        PartitionModel partitionModel = serving.partition(log.partition());
        long current = Math.max(partitionModel.cursor.position(), log.first());
        boolean moved = partitionModel.cursor.position() > partitionModel.startPosition;
        return moved || delay.isZero()
                ? current
                : Math.min(current, log.firstAfter(clock.instant().minus(delay)));
    }

    private PartitionModel partitionModel(AttachmentModel owner, int partition, Cursor cursor) {
        return new PartitionModel(
                logModel.log(new StreamPartition(owner.attachment.stream(), partition)),
                logModel.anyLog(logModel.streamNo(owner.child.root())),
                cursor);
    }

    /** Checks that an attachment had finished the partition set that it left, and moves its parked entities. */
    void passed(Layout.Attachment attachment, int set) {
        AttachmentModel owner = Objects.requireNonNull(attached.get(attachment.no()));
        Layout.Stream stream = logModel.stream(attachment.stream());
        for (int partition = 0; partition < stream.set(set).end(); partition++) {
            PartitionModel partitionModel = owner.partition(partition);
            if (partitionModel.cursor.position() != partitionModel.log.head()) {
                violations.violated(Invariant.CURSOR, owner + " left partition " + partition + " unfinished");
            }
        }
        owner.entities().forEach((no, entityModel) -> {
            if (!entityModel.parked.isEmpty()) {
                EntityRef entity = logModel.entity(no).orElseGet(() -> Objects.requireNonNull(entityModel.entity));
                owner.move(entityModel, stream.partition(entity, stream.set(set + 1)));
            }
        });
    }

    private void end(AttachmentModel attachmentModel) {
        attachmentModel.end();
        leaseModel.clearOwners(
                attachmentModel.attachment.child(), attachmentModel.partitions().size());
    }

    /** Records a relay's publication to partitions. */
    void published(Lease lease, Collection<StreamPartition> partitions, Log stored) {
        leaseModel.wrote(lease);
        for (StreamPartition at : partitions) {
            catchUp(logModel.log(at), at, stored);
        }
    }

    private void catchUp(PartitionLog log, StreamPartition at, Log stored) {
        for (LogRecord record : stored.read(at, log.head(), Integer.MAX_VALUE, Long.MAX_VALUE, Duration.ZERO)
                .records()) {
            Entry entry = log.add(record);
            logModel.published(entry);
            pending.published(at.stream(), entry);
            trace.add(entry.id().getLeastSignificantBits());
        }
    }

    /** Records the deletion of a position range. */
    void removed(StreamPartition at, long from, long target) {
        logModel.log(at).remove(from, target);
    }

    /** Checks the start of a projection call. */
    void delivering(@Nullable AttachmentModel target, Lease lease, Event event) {
        Entry entry = target == null ? null : logModel.entry(target, event);
        if (target == null || entry == null) {
            // a node may still cache a record that a crash undid
            if (target == null || !pending.wasPublished(target.attachment.stream(), event.id())) {
                violations.violated(
                        Invariant.COMMITTED_ONLY,
                        lease + " delivers v" + event.version() + " of " + event.entity()
                                + ", which was never published there");
            }
            return;
        }
        trace.add(entry.position());
        delays.delivering(target, lease, entry, event.replayed());
        deliveries.delivering(target, lease, entry, event.replayed());
    }

    /** Records that a projection applied an event. */
    void acknowledged(AttachmentModel applier, Lease lease, Entry entry) {
        EntityModel entityModel = applier.entityModel(entry.entityNo());
        entityModel.acknowledged.put(entry.version(), deliveries.redeliveryCauses(applier, lease));
        entityModel.calls.put(entry.version(), new AttachmentModel.Acknowledgement(lease, applier.disturbances()));
        entityModel.highestAcknowledged = Math.max(entityModel.highestAcknowledged, entry.version());
    }

    /** Records the effects that a transactional delivery committed with a checkpoint. */
    void committed(Checkpoint checkpoint, Collection<Entry> entries) {
        AttachmentModel applier = attached.get(checkpoint.attachment().no());
        if (applier != null) {
            order.callStarted(applier, checkpoint.lease());
            entries.forEach(entry -> recordEffect(applier, checkpoint, entry, OptionalInt.empty()));
            entries.forEach(entry -> effects.committed(applier.child, entry));
            entries.forEach(entry -> effects.check(applier.child, entry));
        }
    }

    private void recordEffect(AttachmentModel applier, Checkpoint checkpoint, Entry entry, OptionalInt forwardedTo) {
        if (applier.entityModel(entry.entityNo()).acknowledged.containsKey(entry.version())) {
            violations.violated(Invariant.EXACTLY_ONCE, applier + ": the effect of " + entry + " was committed twice");
        }
        deliveries.checkOrder(applier, applier.partition(checkpoint.partition()), entry);
        order.applied(applier, checkpoint.lease(), entry.id());
        acknowledged(applier, checkpoint.lease(), entry);
        boolean gateOnly = GateCommits.isGateCommit(checkpoint);
        long step = (gateOnly ? applier.partition(checkpoint.partition()).cursor : checkpoint.to()).step();
        applier.addEffect(new CommittedEffect(checkpoint.partition(), step, gateOnly, entry, forwardedTo));
    }

    /** Checks and records a committed checkpoint. */
    void advanced(Checkpoint checkpoint, Storage<?> store) {
        leaseModel.wrote(checkpoint.lease());
        AttachmentModel owner = attached.get(checkpoint.attachment().no());
        if (owner == null) {
            violations.violated(Invariant.EPOCH, checkpoint.lease() + " moved the cursor of an unknown attachment");
            return;
        }
        if (GateCommits.isGateCommit(checkpoint)) {
            checkpoints.gateCommitted(owner, checkpoint);
            return;
        }
        forwarded(owner, checkpoint);
        if (owner.child.isQueue()) {
            enqueued(owner, checkpoint);
        }
        // An entity that a filter has parked, from the log or from the history, may never have had a call.
        for (ParkedRecord parked : checkpoint.parking().parked()) {
            logModel.entity(parked.entityNo())
                    .ifPresent(entity -> owner.entityModel(parked.entityNo()).entity = entity);
        }
        checkpoints.advanced(owner, GateCommits.withoutConfirmed(checkpoint));
        trace.add(checkpoint.to().position());
        if (!store.cursors()
                .cursor(checkpoint.attachment(), checkpoint.partition())
                .equals(checkpoint.to())) {
            violations.violated(
                    Invariant.CURSOR,
                    owner + " has a stored cursor that differs from its checkpoint: " + checkpoint.to());
        }
    }

    /**
     * Records the events that a queue's gates passed, which the same checkpoint enqueued. Queue contents are checked at
     * the end of the run.
     */
    private void enqueued(AttachmentModel owner, Checkpoint checkpoint) {
        PartitionModel partitionModel = owner.partition(checkpoint.partition());
        checkpoint.gates().forEach((entity, gate) -> {
            EntityModel entityModel = owner.entityModel(entity);
            entityModel
                    .parked
                    .subMap(entityModel.gate, false, Math.max(gate, entityModel.gate), true)
                    .forEach((version, position) -> {
                        if (position < 0) {
                            Entry moved = partitionModel.parked(entityModel.entity, version, position);
                            recordEffect(owner, checkpoint, moved, OptionalInt.empty());
                        }
                    });
        });
        // requeued events are behind the cursor
        long from = checkpoint.gates().keySet().stream()
                .flatMap(entity -> owner.entityModel(entity).parked.values().stream())
                .filter(position -> position >= 0)
                .reduce(partitionModel.cursor.position(), Math::min);
        for (long at = from; at < partitionModel.log.head(); at++) {
            Entry entry = partitionModel.log.get(at);
            long gate = checkpoint.gates().getOrDefault(entry.entityNo(), 0L);
            if (entry.version() <= gate && entry.version() > owner.entityModel(entry.entityNo()).gate) {
                recordEffect(owner, checkpoint, entry, OptionalInt.empty());
            }
        }
    }

    /** Records the versions that an owner reported as delivered after the attachment ended. */
    void reportedLate(Layout.Attachment attachment, Map<Long, Long> versions) {
        AttachmentModel owner = attached.get(attachment.no());
        if (owner != null) {
            versions.forEach((entity, version) ->
                    owner.entityModel(entity).reportedLate = Math.max(owner.entityModel(entity).reportedLate, version));
        }
    }

    private void forwarded(AttachmentModel owner, Checkpoint checkpoint) {
        List<Forward> inOrder = checkpoint.forwarded().stream()
                .sorted(Comparator.comparingLong(Forward::position))
                .toList();
        PartitionModel partitionModel = owner.partition(checkpoint.partition());
        order.callStarted(owner, checkpoint.lease());
        for (Forward forward : inOrder) {
            Entry entry = partitionModel.parked(
                    owner.entityModel(forward.entityNo()).entity, forward.version(), forward.position());
            recordEffect(owner, checkpoint, entry, OptionalInt.of(forward.route().stream()));
            pending.committed(forward.route().stream(), entry.entity(), entry.id(), entry.version());
        }
    }

    /** Reconciles the model with the database after a crash and restart. */
    void crashed(Storage<MemoryTransaction> store) {
        changed(store, store.leases().survey().layout());
        CrashRecovery recovery = new CrashRecovery(store, violations, pending, order);
        recovery.restoreLeases(leaseModel);
        logModel.logs().forEach(recovery::rollBackLog);
        current().forEach(recovery::rollBackAttachment);
        effects.crashed();
        disturbed();
    }

    /** Records a rejected checkpoint, after which the worker reloads its state. */
    void checkpointRejected(Checkpoint checkpoint) {
        AttachmentModel owner = attached.get(checkpoint.attachment().no());
        // the end of an attachment is no fault, and permits no repeat as new
        if (owner != null && !owner.isEnded()) {
            owner.disturbed();
            owner.partition(checkpoint.partition()).mayBeStale = false;
        }
    }

    /** Records a loss of connections or memory, after which any event may be redelivered. */
    void disturbed() {
        attached.values().forEach(AttachmentModel::disturbed);
    }

    // Final checks

    /** Returns whether all committed events are published and processed by every child. */
    boolean isSettled() {
        if (pending.count() != 0) {
            return false;
        }
        // Runs after every step, where a stream is too slow.
        for (AttachmentModel attachmentModel : attached.values()) {
            if (!attachmentModel.isEnded() && !attachmentModel.isCaughtUp()) {
                return false;
            }
        }
        return true;
    }

    /** Describes what is not yet settled. */
    List<String> unsettled() {
        List<String> missing = new ArrayList<>();
        if (pending.count() > 0) {
            missing.add(pending.count() + " rows are not published");
        }
        for (AttachmentModel attachmentModel : current()) {
            attachmentModel.partitions().forEach((partition, partitionModel) -> {
                if (partitionModel.cursor.position() < partitionModel.log.head()) {
                    missing.add(attachmentModel + "/" + partition + " is at " + partitionModel.cursor.position()
                            + " of " + partitionModel.log.head());
                }
            });
        }
        return missing;
    }

    /** Returns the attached children. */
    List<AttachmentModel> current() {
        return attached.values().stream()
                .filter(attachmentModel -> !attachmentModel.isEnded())
                .toList();
    }

    @Nullable
    AttachmentModel current(String child) {
        return current().stream()
                .filter(attachmentModel -> attachmentModel.attachment.child().equals(child))
                .findFirst()
                .orElse(null);
    }

    TransactionalEffects effects() {
        return effects;
    }

    /** Checks that the sweep has kept the cursors in use. */
    void checkCursors(Storage<?> store) {
        for (AttachmentModel attachmentModel : current()) {
            for (Map.Entry<Integer, PartitionModel> partitionModel :
                    attachmentModel.partitions().entrySet()) {
                if (!store.cursors()
                        .cursor(attachmentModel.attachment, partitionModel.getKey())
                        .equals(partitionModel.getValue().cursor)) {
                    violations.violated(
                            Invariant.CURSOR, attachmentModel + "/" + partitionModel.getKey() + " lost its cursor");
                }
            }
        }
    }

    @Nullable
    AttachmentModel attachment(int no) {
        return attached.get(no);
    }

    /** Returns a child's attachments numbered {@code no} or higher, including ended ones. */
    List<AttachmentModel> attachmentsSince(String child, int no) {
        return attached.values().stream()
                .filter(attachmentModel -> attachmentModel.attachment.no() >= no
                        && attachmentModel.child.name().equals(child))
                .toList();
    }

    /** Returns the outcomes of an entity's events in the given attachments; empty if none was published. */
    List<EntityModel> entityModels(List<AttachmentModel> owner, EntityRef entity) {
        return logModel.entityNumbers(entity)
                .flatMap(no -> owner.stream().map(attachmentModel -> attachmentModel.entityModel(no)))
                .toList();
    }
}
