// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec.Kind;
import dev.fanout.EntityRef;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.testkit.simulation.AppendOrder.Committed;
import dev.fanout.testkit.simulation.AttachmentModel.EntityModel;
import dev.fanout.testkit.simulation.AttachmentModel.PartitionModel;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Checks {@link Invariant#APPEND_ORDER}. When a child first applies an event, the checker notes the preceding events that the
 * child lacks. It reports a violation if one of them arrives later. Other invariants decide whether an event may never arrive.
 *
 * <p>Unless its order is strict, a child may pass an event in two cases:
 *
 * <ul>
 *   <li>The event, or an earlier one of its entity, is parked, or has failed and not succeeded since. One call may retry
 *       several entities, so for a retry, a success in its own call does not count.
 *   <li>At least 8 first attempts in a row have failed for at least 5 seconds, and no oldest event has succeeded since. Once
 *       an owner has waited that long, 8 failures in a row suffice.
 * </ul>
 *
 * <p>A child may also pass a tombstone that its filter rejects. The tombstone can arrive later, once the child has received the
 * entity.
 */
final class OrderChecker {

    private static final int FAILURES_BEFORE_PROBING = 8;
    private static final long NANOS_BEFORE_PROBING = Duration.ofSeconds(5).toNanos();

    private final ViolationReporter violations;
    private final AppendOrder order;
    private final LogModel logs;
    private final LeaseModel leases;
    private final LongSupplier now;
    private final Map<AttachmentModel, Progress> progress = new HashMap<>();
    private final Set<String> compacted = new HashSet<>();

    /** What an attachment has received, by the index of each event. */
    private static final class Progress {
        final BitSet applied = new BitSet();
        final BitSet failing = new BitSet();
        final Map<Integer, String> passedBy = new HashMap<>();
        final Map<Lease, FirstAttempts> attempts = new HashMap<>();
    }

    /** The first attempts of a partition's owner. */
    private static final class FirstAttempts {
        final BitSet failed = new BitSet();

        /** The lowest version of each entity whose retry has succeeded in the owner's current call. */
        final Map<EntityRef, Long> retriedInCall = new HashMap<>();

        int failuresInRow;
        long failingSince;
        boolean hasWaited;
    }

    OrderChecker(ViolationReporter violations, AppendOrder order, LogModel logs, LeaseModel leases, LongSupplier now) {
        this.violations = violations;
        this.order = order;
        this.logs = logs;
        this.leases = leases;
        this.now = now;
    }

    /** Records that a stream may have the history policy {@code latest}, whose replay has no order. */
    void mayBeCompacted(String stream) {
        compacted.add(stream);
    }

    /** Records an event's own failure. An event that is only rolled back or repeated with it has not failed. */
    void failed(AttachmentModel target, Lease lease, UUID id) {
        Committed event = order.find(id);
        if (event == null) {
            return;
        }
        progressOf(target).failing.set(event.index());
        FirstAttempts attempts = attemptsOf(target, lease);
        if (!attempts.failed.get(event.index()) && attempts.failuresInRow++ == 0) {
            attempts.failingSince = now.getAsLong();
        }
        attempts.failed.set(event.index());
    }

    /** Records that the events that an owner applies next belong to a new call. */
    void callStarted(AttachmentModel target, Lease lease) {
        attemptsOf(target, lease).retriedInCall.clear();
    }

    /** Checks an event that an external store has applied, or whose effect has been committed. */
    void applied(AttachmentModel target, Lease lease, UUID id) {
        Committed event = order.find(id);
        if (event == null) {
            return;
        }
        Progress known = progressOf(target);
        boolean isFirst = !known.applied.get(event.index());
        known.applied.set(event.index());
        // The owner does not learn what a replaced owner still applies.
        if (target.isEnded() || !leases.holds(lease)) {
            return;
        }
        Map<EntityRef, Long> retried = attemptsOf(target, lease).retriedInCall;
        if (known.failing.get(event.index())) {
            retried.merge(event.entity(), event.version(), Math::min);
        }
        known.failing.clear(event.index());
        if (isFirst && isCovered(target, DeliveryChecker.partitionOf(lease))) {
            String later = known.passedBy.get(event.index());
            if (later != null && !replacesFiltered(target, id) && !wasDiscarded(target, event)) {
                violations.violated(Invariant.APPEND_ORDER, target + " applied " + event + " after " + later);
            }
            if (!fillsHole(target, id)) {
                notePassed(target, attemptsOf(target, lease), event);
            }
        }
    }

    /** Records that a crash has undone an event's effect. */
    void undone(AttachmentModel target, UUID id) {
        Committed event = order.find(id);
        if (event != null) {
            progressOf(target).applied.clear(event.index());
        }
    }

    private void notePassed(AttachmentModel target, FirstAttempts attempts, Committed event) {
        Progress known = progressOf(target);
        boolean strict = target.child.isStrict();
        boolean keepsFailing = attempts.failuresInRow >= FAILURES_BEFORE_PROBING;
        attempts.hasWaited |= keepsFailing && now.getAsLong() - attempts.failingSince >= NANOS_BEFORE_PROBING;
        boolean mayProbe = !strict && keepsFailing && attempts.hasWaited;
        Map<EntityRef, Long> blockedFrom = strict ? Map.of() : blockedVersions(target);
        if (!strict && attempts.retriedInCall.containsKey(event.entity())) {
            attempts.retriedInCall.forEach((entity, version) -> blockedFrom.merge(entity, version, Math::min));
        }
        boolean isOldest = true;
        for (int i = known.applied.nextClearBit(0); i < event.index(); i = known.applied.nextClearBit(i + 1)) {
            Committed earlier = order.get(i);
            if (earlier.precedes(event)
                    && earlier.version() < blockedFrom.getOrDefault(earlier.entity(), Long.MAX_VALUE)) {
                if (mayProbe) {
                    isOldest &= !isWaiting(target, earlier);
                } else if (!target.mayFilterErased(earlier.entity(), earlier.version())) {
                    known.passedBy.computeIfAbsent(
                            i, first -> event + ", which passed it at " + Duration.ofNanos(now.getAsLong()));
                }
            }
        }
        if (isOldest && !attempts.failed.get(event.index())) {
            attempts.failuresInRow = 0;
        }
    }

    /** Returns each entity's lowest version that is parked or fails. */
    private Map<EntityRef, Long> blockedVersions(AttachmentModel target) {
        Map<EntityRef, Long> blocked = new HashMap<>();
        target.entities().forEach((no, entityModel) -> {
            if (entityModel.blocked || !entityModel.parked.isEmpty()) {
                logs.entity(no).ifPresent(entity -> blocked.put(entity, entityModel.gate + 1));
            }
        });
        progressOf(target).failing.stream()
                .mapToObj(order::get)
                .filter(event -> !isSaved(target, event))
                .forEach(event -> blocked.merge(event.entity(), event.version(), Math::min));
        return blocked;
    }

    /** Returns whether a checkpoint has ended an event's retries. */
    private boolean isSaved(AttachmentModel target, Committed event) {
        return logs.entityNumbers(event.entity()).anyMatch(no -> {
            EntityModel entityModel = target.entityModel(no);
            return entityModel.gate >= event.version() || entityModel.discarded.contains(event.version());
        });
    }

    /** A discard leaves no gate, so an owner that starts again at the stored cursor can deliver the event after all. */
    private boolean wasDiscarded(AttachmentModel target, Committed event) {
        return logs.entityNumbers(event.entity())
                .anyMatch(no -> target.entityModel(no).discarded.contains(event.version()));
    }

    /** An event that the filter had rejected can arrive after all: as an erasure's tombstone, or once a deploy widens the filter. */
    private boolean replacesFiltered(AttachmentModel target, UUID id) {
        return logs.anyLog(target.attachment.stream()).occurrencesOf(id).stream()
                .anyMatch(entry -> (!target.child.accepts(entry.type()) && target.mayFilterErased(entry))
                        || (target.child.equals(Child.REFILTERED)
                                && entry.type().equals(Child.ODD)));
    }

    /** A rebuild replays an event whose record was deleted from the middle of the log. The cursor reports that damage. */
    private boolean fillsHole(AttachmentModel target, UUID id) {
        return target.isBackfilled()
                && logs.anyLog(target.attachment.stream()).occurrencesOf(id).stream()
                        .anyMatch(entry -> entry.log().wasRemoved(entry.position())
                                && LongStream.range(0, entry.position())
                                        .anyMatch(at -> !entry.log().wasRemoved(at)));
    }

    private boolean isWaiting(AttachmentModel target, Committed event) {
        return logs.anyLog(target.attachment.stream()).entriesOf(event.entity()).stream()
                .filter(entry -> entry.version() == event.version())
                .anyMatch(entry -> !target.isSettled(entry) && (target.isBackfilled() || !target.hasPassed(entry)));
    }

    private boolean isCovered(AttachmentModel target, int partition) {
        Child child = target.child;
        if (child.isQueue() || child.concurrency() > 1 || child.latestOnly()) {
            return false;
        }
        PartitionModel partitionModel = target.partition(partition);
        boolean mayReadHistory =
                target.isBackfilled() && partitionModel.cursor.position() == partitionModel.startPosition;
        if (mayReadHistory && (child.kind() == Kind.SELF_GATED || compacted.contains(child.root()))) {
            return false;
        }
        Layout.Stream stream = logs.stream(target.attachment.stream());
        Layout.Stream root = logs.stream(logs.streamNo(child.root()));
        return keepsOrder(stream, partition)
                && (root.no() == stream.no()
                        || IntStream.range(0, root.partitions()).allMatch(any -> keepsOrder(root, any)));
    }

    /** Returns whether a partition has all events of its tenants between two repartitions. */
    private static boolean keepsOrder(Layout.Stream stream, int partition) {
        return stream.partitioner() == Partitioner.TENANT
                || IntStream.rangeClosed(0, stream.currentSet().index())
                        .mapToObj(stream::set)
                        .anyMatch(set -> set.first() == partition && set.size() == 1);
    }

    private Progress progressOf(AttachmentModel target) {
        return progress.computeIfAbsent(target, first -> new Progress());
    }

    private FirstAttempts attemptsOf(AttachmentModel target, Lease lease) {
        return progressOf(target).attempts.computeIfAbsent(lease, first -> new FirstAttempts());
    }
}
