// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.handler.TypeRouting;
import dev.fanout.internal.store.Cursors.Earlier;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Erasures.OfChild;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.topology.DeclaredFilter;
import dev.fanout.internal.topology.ErasedTypeMatcher;
import dev.fanout.internal.upcast.Upcasters;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides, for one partition, which tombstones of erased entities bypass the child's filter. The filter cannot decide
 * this: the events that it accepted are gone, and it may have changed since.
 *
 * <p>A child holds an entity if it has a gate for it, or if this worker has accepted one of its events. Without either,
 * the child may still hold it: see {@link OfChild#unrecorded()}, or an earlier worker delivered an event to an external
 * store and wrote no checkpoint. The tombstone then passes as a precaution, unless the types of every release's
 * filter rule the entity out.
 *
 * <p>That is the case if the entity is older than the attachment, or the child needs a rebuild or has discarded
 * events. It is also the case if an event was pending for an external projection when its partition changed owner,
 * resumed or was created by a repartition. If a history window has removed events of the entity, the tombstone goes
 * to every stream whose window has removed events of that type.
 *
 * <p>A child that routes by type and has no method for the tombstone would only report that it keeps the data. It
 * gets no tombstone if it has received a kept deletion that is the entity's last event.
 *
 * <p>If that deletion has the tombstone's type, a method without an {@code Event} would take each tombstone for
 * another deletion. It is called once: for the deletion, or else for the last tombstone. The window settles a
 * withheld tombstone only together with a pending deletion, so it is decided again if that fails.
 */
public final class ChildTombstoneRouter {

    private final OwnedPartition partition;
    private final CursorState cursorState;
    private final Upcasters upcasters;
    private final String ownFilter;
    private final boolean isQueue;
    private final boolean isExternal;
    private final TypeRouting routing;

    private record Accepted(long position, long version) {}

    /** The last accepted record of each entity, until the cursor has passed it and the gate takes over. */
    private final Map<Long, Accepted> accepted = new HashMap<>();

    /** Likewise for the tombstones that passed as a precaution and that no filter types could be tested for. */
    private final Map<Long, Long> declinable = new HashMap<>();

    /** The entities that await their last tombstone, because the child may hold them and did not get an earlier one. */
    private final Set<Long> yielded = new HashSet<>();

    private final Map<Long, Long> declined = new HashMap<>();
    private Map<Long, OfChild> evidence = Map.of();
    private Map<Long, Gate> gates = Map.of();
    private Earlier beforeRebuild = Earlier.NOTHING;
    private boolean hasAccepted;

    /**
     * Whether events appended before {@link #trackedSince} may have been delivered without a checkpoint. The time of publication
     * proves nothing, because a database crash can undo a publication and the relay then repeats it.
     */
    private boolean hasUntrackedDeliveries;

    private long trackedSince;
    private Instant trackedSinceByDatabase = Instant.MAX;

    public ChildTombstoneRouter(
            OwnedPartition partition, ChildSpec<?> spec, CursorState cursorState, Upcasters upcasters) {
        Attachment attachment = partition.attachment();
        this.partition = partition;
        this.cursorState = cursorState;
        this.upcasters = upcasters;
        this.ownFilter = DeclaredFilter.of(spec).text();
        this.isQueue = spec.kind() == ChildSpec.Kind.QUEUE;
        this.isExternal = spec.projection() != null || attachment.kindChanged();
        this.routing = EngineAccess.routing(spec);
        // A rename gives the child new leases.
        this.hasUntrackedDeliveries =
                partition.lease().token() > 1 || !attachment.formerNames().isEmpty();
        this.trackedSince = partition.storage().platform().nanoTime();
    }

    /** Loads the evidence for the tombstones among the records. MUST precede {@link #bypassesFilter}. */
    void prepare(List<LogRecord> records) {
        long cursor = cursorState.position();
        accepted.values().removeIf(last -> last.position() < cursor);
        declinable.values().removeIf(position -> position < cursor);
        declined.values().removeIf(position -> position < cursor);
        Set<Long> erased = records.stream()
                .filter(record -> Erasures.covers(record.event()))
                .map(LogRecord::entityNo)
                .collect(Collectors.toSet());
        if (isQueue || erased.isEmpty()) {
            evidence = Map.of();
            return;
        }
        evidence = partition.storage().erasures().ofChild(partition.attachment(), erased);
        // The cached gates include a checkpoint that is not written yet.
        gates = cursorState.gates(erased);
        var cursors = partition.storage().cursors();
        beforeRebuild =
                isExternal && records.stream().anyMatch(one -> one.event().replayed())
                        ? cursors.earlier(partition.attachment(), partition.number(), erased)
                        : Earlier.NOTHING;
        if (isExternal
                && !partition.readsHistory()
                && (hasUntrackedDeliveries
                        || ForeignVersionDetector.isRepartitioned(partition.storage(), partition.attachment()))) {
            hasUntrackedDeliveries = true;
            long elapsed = partition.storage().platform().nanoTime() - trackedSince;
            trackedSinceByDatabase = partition.storage().retention().now().minusNanos(elapsed);
        }
    }

    /** Makes a replaced deletion a plain tombstone for a child that was attached after the erasure, and so never had the data. */
    LogRecord unmarkIfOlder(LogRecord record) {
        OfChild known = evidence.get(record.entityNo());
        return known != null
                        && !known.attachedBefore()
                        && Erasures.replacedDeletion(record.event()).isPresent()
                ? record.with(EngineAccess.tombstone(record.event()))
                : record;
    }

    /** Returns whether the child may hold a tombstone's entity. A queue decides later, for each instance. */
    boolean bypassesFilter(LogRecord tombstone, ChildFilter filter) {
        long entity = tombstone.entityNo();
        OfChild known = evidence.get(entity);
        long received = received(entity);
        boolean hasYielded = yielded.remove(entity);
        if (routing.routesByType()
                && Erasures.replacedDeletion(unmarkIfOlder(tombstone).event())
                        .filter(filter::passesType)
                        .isPresent()) {
            return true; // the child would have received that deletion, even as the entity's only event
        }
        if (known == null || known.received() || received > 0 || hasYielded) {
            declinable.remove(entity);
            boolean yields = known != null && yieldsToDeletion(tombstone, known, filter);
            if (yields && received == 0) {
                yielded.add(entity);
            }
            return !yields;
        }
        // MUST pass the last tombstone after an earlier one: a store that compares versions ignores those that it has.
        boolean mayHold = known.unrecorded() || declinable.containsKey(entity) || mayBeUntracked(tombstone, known);
        if (!(mayHold || mayOutliveRebuild(tombstone, known, filter)) || declined.containsKey(entity)) {
            return false;
        }
        List<Filter> filters = known.hadOtherFilter() ? List.of() : filter.declaratives();
        ErasedTypeMatcher matcher = new ErasedTypeMatcher(tombstone.event(), known.types(), upcasters);
        boolean couldPass = matcher.couldPass(filters);
        if (!couldPass && !couldPassAnotherRelease(matcher, known)) {
            return false;
        }
        if (!couldPass || filters.stream().allMatch(Filter::isAnyType)) {
            declinable.merge(entity, tombstone.position(), Math::max);
        }
        return true;
    }

    /**
     * A rebuild drops the gates, but a sink's reset may empty nothing, and {@code SIDE_EFFECTS} needs none. A child that routes
     * by type needs no precaution, because its filter accepts the tombstones that it has a method for.
     */
    private boolean mayOutliveRebuild(LogRecord tombstone, OfChild known, ChildFilter filter) {
        return !routing.mayRouteByType()
                && (beforeRebuild.versions().getOrDefault(tombstone.entityNo(), Long.MAX_VALUE) < known.erasedVersion()
                        || (partition.readsHistory() && !tombstone.event().replayed() && filter.testsTypeOnly()));
    }

    /**
     * Returns the highest version of an entity that the child has applied, or that this worker has accepted. That of a parked
     * entity MUST be applied: a rebuild filters the events behind a parked one, and an operator can discard them.
     */
    private long received(long entity) {
        Gate gate = gates.getOrDefault(entity, Gate.OPEN);
        Accepted last = accepted.get(entity);
        return Math.max(gate.version(), last == null || gate.parked() ? 0 : last.version());
    }

    /** Returns whether the child would skip a tombstone that bypasses its filter, because it has no method for it. */
    boolean lacksMethod(Event event, ChildFilter own) {
        return event.erased() && routing.mayRouteByType() && !own.passesType(event.type());
    }

    /** Returns whether a tombstone would only repeat the call for a kept deletion, or report data that the child does not keep. */
    boolean repeatsDeletion(LogRecord record, ChildFilter filter) {
        OfChild known = evidence.get(record.entityNo());
        return record.event().erased()
                && known != null
                && (leavesToDeletion(record, known)
                        || (isReplayOfUnheldEntity(record)
                                && (routing.skips(record.event()) || takesOtherType(record.event(), known, filter))))
                && (routing.skips(record.event()) || looksLikeDeletion(record.event(), known));
    }

    /** A child that takes only deletions has no earlier event to undo, so a rebuild must call it once, as the live delivery did. */
    private boolean takesOtherType(Event tombstone, OfChild known, ChildFilter filter) {
        return !known.types().complete()
                || known.types().names().stream()
                        .flatMap(stored -> ErasedTypeMatcher.finalTypes(tombstone, stored, upcasters).stream())
                        .anyMatch(type -> !type.equals(tombstone.type()) && filter.passesType(type));
    }

    /** Records that the child does not get a tombstone. If it may hold the entity, the last one still bypasses its filter. */
    void withhold(LogRecord tombstone, ChildFilter filter) {
        long entity = tombstone.entityNo();
        long deletion = Objects.requireNonNull(evidence.get(entity)).erasedVersion() - 1;
        if (bypassesFilter(tombstone, filter) && tombstone.event().version() < deletion) {
            yielded.add(entity);
        }
    }

    /** Returns whether a parked entity's last tombstone follows a deletion that may fail again, and then be discarded. */
    boolean awaitsDeletion(LogRecord tombstone) {
        OfChild known = evidence.get(tombstone.entityNo());
        return known != null
                && known.keptDeletion() != null
                && tombstone.event().version() == known.erasedVersion()
                && gates.getOrDefault(tombstone.entityNo(), Gate.OPEN).parked();
    }

    /** Returns whether a record is a replayed kept deletion of an entity of which the child has received nothing. */
    boolean isNeedless(LogRecord record) {
        return Erasures.isKept(record.event()) && isReplayOfUnheldEntity(record);
    }

    private boolean isReplayOfUnheldEntity(LogRecord record) {
        long entity = record.entityNo();
        OfChild known = evidence.get(entity);
        return record.event().replayed()
                && known != null
                && !known.received()
                && !known.unrecorded()
                && !accepted.containsKey(entity)
                && !declinable.containsKey(entity)
                && !yielded.contains(entity)
                && gates.getOrDefault(entity, Gate.OPEN).version() == 0;
    }

    private boolean yieldsToDeletion(LogRecord tombstone, OfChild known, ChildFilter filter) {
        return routing.routesByType()
                && !filter.passesType(tombstone.event().type())
                && leavesToDeletion(tombstone, known);
    }

    /** The tombstones before the deletion leave the call to the last one, which passes unless the child has received the deletion. */
    private boolean leavesToDeletion(LogRecord tombstone, OfChild known) {
        long deletion = known.erasedVersion() - 1;
        return known.keptDeletion() != null
                && (tombstone.event().version() < deletion || received(tombstone.entityNo()) == deletion);
    }

    /** Returns whether the kept deletion and a tombstone go to one method, which cannot tell them apart. */
    private boolean looksLikeDeletion(Event tombstone, OfChild known) {
        String stored = known.keptDeletion();
        if (stored == null || !routing.hidesEvent(tombstone.type())) {
            return false;
        }
        List<String> types = ErasedTypeMatcher.finalTypes(tombstone, stored, upcasters);
        // Only a type that an upcaster renames in some revisions costs a query.
        return types.getFirst().equals(types.getLast())
                ? types.contains(tombstone.type())
                : partition
                        .storage()
                        .log()
                        .event(tombstone.entity(), known.erasedVersion() - 1)
                        .filter(deletion -> upcasters.finalType(deletion).equals(tombstone.type()))
                        .isPresent();
    }

    private boolean couldPassAnotherRelease(ErasedTypeMatcher matcher, OfChild known) {
        return known.filters().stream()
                .filter(text -> !text.equals(ownFilter))
                .anyMatch(text ->
                        matcher.couldPass(List.of(DeclaredFilter.parse(text).declarative())));
    }

    private boolean mayBeUntracked(LogRecord tombstone, OfChild known) {
        return isExternal
                && hasUntrackedDeliveries
                && known.attachedBefore()
                && tombstone.event().version() < known.erasedVersion()
                && !tombstone.event().occurredAt().isAfter(trackedSinceByDatabase);
    }

    /** Records that the filter has accepted a record, which the child may receive from now on. */
    void accepted(LogRecord record) {
        boolean isPrecaution = record.event().erased() && declinable.containsKey(record.entityNo());
        if (!isQueue && !isPrecaution && record.position() < ParkedRecord.OF_HISTORY) {
            hasAccepted = true;
            accepted.merge(
                    record.entityNo(),
                    new Accepted(record.position(), record.event().version()),
                    (one, other) -> one.position() > other.position() ? one : other);
        }
    }

    /**
     * Withdraws a tombstone that the projection does not know, if only the projection can tell that the entity type is
     * not its own: the tombstone was a precaution, and the filter names no types or was another one.
     *
     * @return whether the tombstone no longer bypasses the filter
     */
    public boolean decline(LogRecord tombstone) {
        Long last = declinable.remove(tombstone.entityNo());
        if (last == null || accepted.containsKey(tombstone.entityNo())) {
            return false;
        }
        declined.put(tombstone.entityNo(), last);
        return true;
    }

    /** Call when the cursor is reloaded. It may move back, and positions may then hold other records. */
    public void reset() {
        hasUntrackedDeliveries |= hasAccepted;
        trackedSince = partition.storage().platform().nanoTime();
        declinable.clear();
        declined.clear();
    }
}
