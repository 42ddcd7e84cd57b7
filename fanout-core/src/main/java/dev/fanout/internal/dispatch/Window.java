// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.delivery.Disposition;
import dev.fanout.internal.dispatch.EntityQueue.State;
import dev.fanout.internal.failure.CallBudget.Turn;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.store.Cursors.Blocked;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Freed;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.LogRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongBinaryOperator;
import java.util.function.Predicate;

/**
 * The events that the owner of a partition holds in memory, by entity. An event is <em>admitted</em>, waits for a call of
 * the {@link Dispatcher}, is <em>settled</em>, and leaves when a checkpoint has <em>saved</em> it. An unsettled event can
 * also be evicted, and is then read again.
 *
 * <p>This class applies the gate. A record whose version is not above its entity's last applied version is not
 * delivered, and a record of a parked entity is parked too.
 *
 * <p>First attempts and retries have separate memory limits, so that retries never keep new events out.
 *
 * <p>Thread-safe, and the dispatcher uses the same lock. Only the worker's thread admits, evicts, parks and saves.
 */
public final class Window {

    final ReadyQueue ready = new ReadyQueue();

    /** The entities that are ready for a retry, in order of arrival. */
    final Set<EntityQueue> retries = new LinkedHashSet<>();

    private final EntityTypes read = new EntityTypes();
    private final EntityTypes accepted = new EntityTypes();
    private final EntityTypes expected = new EntityTypes();
    private final MemoryBudget memoryBudget;
    private final int threads;
    private final boolean latestOnly;
    private final Map<Long, EntityQueue> entities = new HashMap<>();

    /** The slots that come from the log, by position. */
    private final Map<Long, Slot> positions = new HashMap<>();

    private final SettledRanges ahead = new SettledRanges();
    private final List<Slot> unsaved = new ArrayList<>();
    private final List<Blocked> blocked = new ArrayList<>();
    private final List<Freed> unblocked = new ArrayList<>();
    private final Map<String, Integer> retriesByTenant = new HashMap<>();
    private long highestPosition;
    private int unsettled;
    private long unsettledBytes;
    private int retryRecords;
    private long retryBytes;
    private long unsavedBytes;
    private long settledCount;
    private long acknowledgedCount;
    private boolean urgent;

    /** Creates an empty window. With {@code latestOnly}, an event supersedes its entity's waiting one. */
    public Window(MemoryBudget memoryBudget, int threads, boolean latestOnly) {
        this.memoryBudget = memoryBudget;
        this.threads = threads;
        this.latestOnly = latestOnly;
    }

    /** Returns the entity types of the records that were read from the log, also of those that were skipped. */
    public EntityTypes typesRead() {
        return read;
    }

    /** Returns the entity types of the events that have passed the filter. */
    public EntityTypes typesAccepted() {
        return accepted;
    }

    /** Like {@link #typesAccepted}, and with the skipped events whose type the filter accepts. It may still reject those. */
    public EntityTypes typesExpected() {
        return expected;
    }

    /** Returns the records that are neither in the window nor settled. */
    public synchronized List<LogRecord> unknown(List<LogRecord> records) {
        return records.stream()
                .filter(one -> !positions.containsKey(one.position()) && ahead.containing(one.position()) == null)
                .toList();
    }

    /**
     * Admits records, which must follow the earlier ones of their entities.
     *
     * @param gates the stored gates; may omit those of filtered records
     */
    public synchronized void admit(List<Slot> slots, Map<Long, Gate> gates) {
        List<EntityQueue> touched = new ArrayList<>();
        for (Slot slot : slots) {
            LogRecord record = slot.record;
            long version = slot.version();
            Gate gate = gates.getOrDefault(record.entityNo(), Gate.OPEN);
            EntityQueue entity = entities.computeIfAbsent(
                    record.entityNo(), no -> new EntityQueue(no, SkippedRecords.tenantOf(record)));
            entity.storedVersion = Math.max(entity.storedVersion, gate.version());
            entity.version = Math.max(entity.version, gate.version());
            boolean isParked = gate.parked() && !slot.isRedelivery();
            // The gate of a latest-only child passes events that are still parked, and they MUST be counted as such.
            boolean isGated = version <= entity.version && !(isParked && latestOnly);
            if (slot.disposition == Disposition.PENDING && (isGated || isParked)) {
                slot.disposition = isGated ? Disposition.GATED : Disposition.PARKED;
            }
            slot.forEach(one -> enter(entity, one));
            if (entity.waiting.isEmpty() && slot.disposition == Disposition.PENDING) {
                if (slot.source != Slot.Source.LOG) {
                    entity.turn = Turn.RETRY;
                } else if (entity.state != State.RUNNING) {
                    entity.turn = Turn.FIRST_ATTEMPT;
                }
                touched.add(entity);
            }
            enqueue(entity, slot);
        }
        touched.forEach(this::queue);
    }

    private void enter(EntityQueue entity, Slot slot) {
        if (slot.isRedelivery()) {
            entity.redeliveredVersion = Math.max(entity.redeliveredVersion, slot.version());
        } else {
            positions.put(slot.record.position(), slot);
            highestPosition = Math.max(highestPosition, slot.record.position());
        }
        count(entity, slot, 1);
    }

    private void count(EntityQueue entity, Slot slot, int change) {
        entity.unsettled += change;
        unsettled += change;
        unsettledBytes += (long) change * slot.record.size();
        ready.count(entity.tenant, change);
        if (slot.source != Slot.Source.LOG) {
            retryRecords += change;
            retryBytes += (long) change * slot.record.size();
            retriesByTenant.merge(entity.tenant, change, Integer::sum);
            retriesByTenant.remove(entity.tenant, 0);
        }
    }

    private void enqueue(EntityQueue entity, Slot slot) {
        Slot last = entity.waiting.peekLast();
        boolean isFilteredTombstone =
                slot.disposition == Disposition.FILTERED && slot.record.event().erased();
        Slot deletion = isFilteredTombstone ? entity.lastPending() : null;
        if (slot.disposition == Disposition.PENDING) {
            if (latestOnly
                    && last != null
                    && last.failure == null
                    && slot.failure == null
                    && supersedes(slot.record.event(), last.record.event())) {
                last.disposition = Disposition.GATED;
                slot.settles(entity.waiting.removeLast());
            }
            accepted.add(slot.record);
            expected.add(slot.record);
            entity.version = slot.version();
            entity.waiting.add(slot);
        } else if (slot.isRedelivery() && last != null) {
            // Parked events are released up to a version, so this one must wait for the earlier ones.
            last.settles(slot);
        } else if (deletion != null && !deletion.isRedelivery()) {
            // The tombstone is needless only if the deletion before it succeeds. Otherwise it is evicted or parked with
            // the deletion, and filtered again, so that a discard of the deletion cannot lose the erasure.
            deletion.settles(slot);
        } else {
            slot.forEach(one -> settle(entity, one));
        }
    }

    /** A tombstone does not stand for a deletion, because a handler may have a method for only that. */
    private static boolean supersedes(Event next, Event last) {
        return !next.erased()
                || !last.deleted()
                || (last.erased() && Erasures.replacedDeletion(last).isEmpty());
    }

    /** Queues an idle entity that has a waiting event. It goes first if its remaining events would otherwise run alone at the end. */
    void queue(EntityQueue entity) {
        Slot next = entity.waiting.peek();
        if (next == null || entity.state != State.IDLE) {
            return;
        }
        entity.state = State.READY;
        entity.rank = threads == 1
                ? next.order
                : Math.min(next.order, highestPosition - (entity.waiting.size() - 1L) * threads);
        if (entity.turn == Turn.RETRY) {
            retries.add(entity);
        } else {
            ready.add(entity);
        }
    }

    /** Returns whether an entity's retry would pass a first attempt. An event that a rebuild has parked has no place in the log. */
    boolean overtakes(EntityQueue entity, boolean ofAnyTenant) {
        Slot next = entity.waiting.peek();
        return next != null
                && next.order < ParkedRecord.OF_HISTORY
                && (ofAnyTenant ? ready.hasBefore(next.order) : ready.hasBefore(entity.tenant, next.order));
    }

    /** Holds each named tenant's events back from a position on, and returns the tenants that have no earlier one. With {@code allTenants}, the first position holds every tenant back. */
    public synchronized Set<String> holdFrom(Map<String, Long> positions, boolean allTenants) {
        if (!allTenants || positions.isEmpty()) {
            return ready.limit(positions);
        }
        Set<String> stopped = ready.limit(ready.forAll(Collections.min(positions.values())));
        return ready.tenants() == 0 ? stopped : Set.of();
    }

    void unqueue(EntityQueue entity) {
        if (entity.state == State.READY) {
            entity.state = State.IDLE;
            if (!retries.remove(entity)) {
                ready.remove(entity);
            }
        }
    }

    void start(Call call) {
        for (EntityQueue entity : call.entities) {
            unqueue(entity);
            entity.state = State.RUNNING;
            entity.call = call;
        }
    }

    /** Returns a call's unsettled events to their entities, which become ready again. */
    void release(Call call) {
        for (int i = call.slots.size() - 1; i >= call.settled; i--) {
            entityOf(call.slots.get(i)).waiting.addFirst(call.slots.get(i));
        }
        for (EntityQueue entity : call.entities) {
            entity.state = State.IDLE;
            entity.call = null;
            queue(entity);
            removeIfEmpty(entity);
        }
    }

    EntityQueue entityOf(Slot slot) {
        return Objects.requireNonNull(entities.get(slot.record.entityNo()));
    }

    /** Settles the acknowledged events at the start of a call, and their dependents. It has stored the {@code gates}. */
    public synchronized void acknowledge(Call call, List<Outcome> outcomes, Map<Long, Long> gates) {
        for (; call.settled < outcomes.size() && outcomes.get(call.settled).acknowledged(); call.settled++) {
            Slot slot = call.slots.get(call.settled);
            EntityQueue entity = entityOf(slot);
            entity.storedVersion = gates.getOrDefault(entity.entityNo, entity.storedVersion);
            slot.disposition = dispositionOf(outcomes.get(call.settled));
            acknowledgedCount++;
            slot.forEach(one -> settle(entity, one));
        }
    }

    private static Disposition dispositionOf(Outcome acknowledgement) {
        return acknowledgement instanceof Outcome.Skip ? Disposition.SKIPPED : Disposition.APPLIED;
    }

    private void settle(EntityQueue entity, Slot slot) {
        count(entity, slot, -1);
        entity.unsaved++;
        unsaved.add(slot);
        settledCount++;
        unsavedBytes += slot.record.size();
        urgent |= slot.changesParking();
    }

    /** Parks an entity with its waiting events. Those that are being redelivered are parked already. */
    public synchronized void park(Blocked failure) {
        EntityQueue entity = Objects.requireNonNull(entities.get(failure.entityNo()));
        blocked.add(failure);
        urgent = true;
        for (Slot slot : removeWaiting(entity)) {
            if (slot.isRedelivery()) {
                count(entity, slot, -1);
            } else {
                slot.disposition = Disposition.PARKED;
                settle(entity, slot);
            }
        }
        removeIfEmpty(entity);
    }

    /** Releases an entity that has no parked events left. */
    public synchronized void unblock(long entityNo) {
        unblocked.add(new Freed(entityNo, Long.MAX_VALUE, true));
        urgent = true;
    }

    /** Drops an entity's waiting events, and returns those that must be read from the log again. */
    public synchronized List<LogRecord> evict(long entityNo) {
        EntityQueue entity = entities.get(entityNo);
        if (entity == null) {
            return new ArrayList<>();
        }
        List<LogRecord> evicted = new ArrayList<>();
        for (Slot slot : removeWaiting(entity)) {
            count(entity, slot, -1);
            if (!slot.isRedelivery()) {
                positions.remove(slot.record.position());
                evicted.add(slot.record);
            }
        }
        removeIfEmpty(entity);
        return evicted;
    }

    /** Drops the parked events of an entity that has no call. */
    public synchronized void withdrawRedelivery(long entityNo) {
        if (redelivered(entityNo) > 0 && Objects.requireNonNull(entities.get(entityNo)).state != State.RUNNING) {
            evict(entityNo);
        }
    }

    /** Drops the events of failing tenants that are ready for a first attempt, and returns them. */
    public synchronized List<LogRecord> evictFailingTenants() {
        return evictWhere(entity ->
                entity.state == State.READY && entity.turn == Turn.FIRST_ATTEMPT && ready.isFailing(entity.tenant));
    }

    /** Drops a tenant's waiting events, apart from parked ones, and returns them. No call may be running. */
    public synchronized List<LogRecord> evictTenant(String tenant) {
        return evictWhere(entity -> entity.tenant.equals(tenant));
    }

    private List<LogRecord> evictWhere(Predicate<EntityQueue> selected) {
        List<LogRecord> evicted = new ArrayList<>();
        for (EntityQueue entity : List.copyOf(entities.values())) {
            if (entity.redeliveredVersion == 0 && selected.test(entity)) {
                evicted.addAll(evict(entity.entityNo));
            }
        }
        return evicted;
    }

    /** Drops all waiting events. */
    public synchronized void evictAll() {
        List.copyOf(entities.keySet()).forEach(this::evict);
    }

    private List<Slot> removeWaiting(EntityQueue entity) {
        unqueue(entity);
        List<Slot> removed = new ArrayList<>();
        entity.waiting.forEach(slot -> slot.forEach(removed::add));
        entity.waiting.clear();
        removed.sort(Comparator.comparingLong(Slot::version));
        removed.forEach(slot -> entity.version = Math.min(entity.version, slot.version() - 1));
        return removed;
    }

    private void removeIfEmpty(EntityQueue entity) {
        if (entity.unsettled == 0 && entity.unsaved == 0 && entity.state != State.RUNNING) {
            entities.remove(entity.entityNo);
        }
    }

    /**
     * Counts the missing records from the cursor up to a position as lost, unless they are parked or settled. The window
     * must be empty.
     *
     * @param parked queries the number of parked records between two positions
     */
    public void lose(long cursor, long end, LongBinaryOperator parked) {
        SettledRanges gaps = new SettledRanges();
        long from = cursor;
        while (from < end) {
            SettledRanges.Range settled = ahead.containing(from);
            long to = settled == null ? Math.min(end, ahead.nextStart(from)) : settled.end();
            if (settled == null) {
                long kept = Math.min(to - from, parked.applyAsLong(from, to));
                gaps.add(from, to, new Counts(0, 0, 0, 0, kept, 0, to - from - kept));
            }
            from = to;
        }
        synchronized (this) {
            ahead.addAll(gaps);
            urgent = true;
        }
    }

    /** Computes the next checkpoint, as if the first slots of a call had the given outcomes. */
    public synchronized CheckpointContent checkpointContent(long cursor, List<Slot> call, List<Outcome> outcomes) {
        List<Slot> slots = new ArrayList<>(unsaved);
        int count = 0;
        for (; count < outcomes.size() && outcomes.get(count).acknowledged(); count++) {
            call.get(count).disposition = dispositionOf(outcomes.get(count));
            call.get(count).forEach(slots::add);
        }
        CheckpointContent content =
                new CheckpointContent(cursor, ahead, slots, entities, new Parking(blocked, List.of(), unblocked));
        call.subList(0, count).forEach(slot -> slot.disposition = Disposition.PENDING);
        return content;
    }

    /** Returns {@link CheckpointContent#pageEnds} for the checkpoint that would follow a successful call. */
    public synchronized List<LogRecord> pageEnds(List<Slot> call) {
        List<Slot> slots = new ArrayList<>(unsaved);
        call.forEach(slot -> slot.forEach(slots::add));
        return CheckpointContent.pageEnds(slots);
    }

    /**
     * Returns the record that the log must hold when a call of one entity commits its gate. That is the call's last one, or
     * else one that a crash has undone. A crash loses only the latest publications, so pages that the log has held together
     * need no second check. {@code findUndone} therefore runs for a page's first calls only, and outside the lock.
     */
    public Optional<LogRecord> toVerify(Call call, Function<List<LogRecord>, Optional<LogRecord>> findUndone) {
        Optional<Slot> last =
                call.slots.stream().filter(slot -> !slot.isRedelivery()).reduce((earlier, later) -> later);
        if (last.isPresent() && !last.get().page.verified) {
            List<Slot> held;
            synchronized (this) {
                held = List.copyOf(positions.values());
            }
            Optional<LogRecord> undone = findUndone.apply(CheckpointContent.pageEnds(held));
            if (undone.isPresent()) {
                return undone;
            }
            held.forEach(slot -> slot.page.verified = true);
        }
        return last.map(Slot::record);
    }

    /**
     * Returns the gate that a call of one entity replaces. MUST stay below its first version: a later read may have seen an
     * attempt that committed although it reported a failure.
     */
    public synchronized long gateBefore(Call call) {
        Slot slot = call.slots.getFirst();
        return Math.min(entityOf(slot).storedVersion, slot.version() - 1);
    }

    /** Records that a checkpoint is committed. Its slots must all be settled. */
    public synchronized void saved(CheckpointContent content) {
        ahead.addAll(content.added);
        ahead.removeBefore(content.position);
        content.corrections.tailMap(content.position).forEach(ahead::correct);
        for (Slot slot : content.slots) {
            EntityQueue entity = entityOf(slot);
            entity.storedVersion = Math.max(entity.storedVersion, content.gates.getOrDefault(entity.entityNo, 0L));
            entity.unsaved--;
            unsavedBytes -= slot.record.size();
            if (!slot.isRedelivery()) {
                positions.remove(slot.record.position());
            }
            removeIfEmpty(entity);
        }
        unsaved.subList(0, content.slots.size()).clear();
        blocked.removeAll(content.parking().blocked());
        unblocked.removeAll(content.parking().freed());
        urgent = !blocked.isEmpty() || !unblocked.isEmpty() || unsaved.stream().anyMatch(Slot::changesParking);
    }

    /** Drops everything. No call may be running. */
    public synchronized void clear() {
        evictAll();
        entities.clear();
        positions.clear();
        ahead.removeBefore(Long.MAX_VALUE);
        unsaved.clear();
        blocked.clear();
        unblocked.clear();
        unsavedBytes = 0;
        highestPosition = 0;
        urgent = false;
    }

    /** Returns how many records were ever settled. */
    public synchronized long settledCount() {
        return settledCount;
    }

    /** Returns how many events calls have ever acknowledged. Parked and filtered records are settled without a call. */
    public synchronized long acknowledgedCount() {
        return acknowledgedCount;
    }

    /** Returns whether the records up to a {@link #settledCount} are saved. */
    public synchronized boolean isSaved(long count) {
        return settledCount - unsaved.size() >= count;
    }

    public synchronized boolean needsCheckpoint() {
        return urgent || !unsaved.isEmpty();
    }

    /** Returns whether the next checkpoint parks, releases or loses records, and so must not be deferred. */
    public synchronized boolean isUrgent() {
        return urgent;
    }

    /** Returns whether the unsaved records amount to a batch. */
    public synchronized boolean hasUnsavedBatch() {
        return unsaved.size() >= memoryBudget.maxBatchRecords() || unsavedBytes >= memoryBudget.maxBatchBytes();
    }

    /** Returns the memory of the unsettled first attempts, in batches. */
    public synchronized double load() {
        return batches(unsettled - retryRecords, unsettledBytes - retryBytes);
    }

    /** Returns the memory of the unsettled retries and redeliveries, in batches. */
    public synchronized double retryLoad() {
        return batches(retryRecords, retryBytes);
    }

    private double batches(int records, long bytes) {
        return Math.max(
                (double) records / memoryBudget.maxBatchRecords(), (double) bytes / memoryBudget.maxBatchBytes());
    }

    public synchronized int unsettled() {
        return unsettled;
    }

    public synchronized int unsettled(long entityNo) {
        EntityQueue entity = entities.get(entityNo);
        return entity == null ? 0 : entity.unsettled;
    }

    /** Returns an entity's first event that waits for a call. */
    public synchronized Optional<LogRecord> next(long entityNo) {
        EntityQueue entity = entities.get(entityNo);
        return Optional.ofNullable(entity == null ? null : entity.waiting.peek())
                .map(Slot::record);
    }

    public synchronized int unsaved(long entityNo) {
        EntityQueue entity = entities.get(entityNo);
        return entity == null ? 0 : entity.unsaved;
    }

    /** Returns how many more first attempts fit into a number of batches. */
    public synchronized double freeRecords(double batches) {
        return batches * memoryBudget.maxBatchRecords() - (unsettled - retryRecords);
    }

    public synchronized double freeBytes(double batches) {
        return batches * memoryBudget.maxBatchBytes() - (double) (unsettledBytes - retryBytes);
    }

    public synchronized int firstAttempts(String tenant) {
        return ready.events(tenant) - retriesByTenant.getOrDefault(tenant, 0);
    }

    public synchronized boolean hasRetries(String tenant) {
        return retriesByTenant.containsKey(tenant);
    }

    /** Returns whether a tenant's last first attempts have failed, and none of its events has succeeded since. */
    public synchronized boolean isFailing(String tenant) {
        return ready.isFailing(tenant);
    }

    /** Returns whether a failing tenant has unsettled events. */
    public synchronized boolean hasFailingTenant() {
        return ready.hasFailing();
    }

    /** Returns whether an entity has an event that is not saved. */
    public synchronized boolean contains(long entityNo) {
        return entities.containsKey(entityNo);
    }

    /** Returns the highest version of an entity that is being redelivered from the parked events; 0 for none. */
    public synchronized long redelivered(long entityNo) {
        EntityQueue entity = entities.get(entityNo);
        return entity == null ? 0 : entity.redeliveredVersion;
    }

    /** Returns the number of entities that are ready for a first attempt. */
    public synchronized int ready() {
        return ready.entities();
    }

    /** Returns the number of entities that are ready for any call. */
    public synchronized int callable() {
        return ready.entities() + retries.size();
    }

    /** Returns the most events that calls can get from the window. */
    public synchronized int deliverable() {
        return latestOnly ? callable() : unsettled;
    }

    /** Returns whether an entity's newest event supersedes its earlier ones. */
    public boolean isLatestOnly() {
        return latestOnly;
    }

    /** Returns the number of ready retries that are not parked, which parked ones must not crowd out. */
    public synchronized int retriesFromLog() {
        return (int) retries.stream()
                .filter(entity -> entity.redeliveredVersion == 0)
                .count();
    }

    /** Returns the number of runs of records that are settled ahead of the cursor. */
    public synchronized int rangesAhead() {
        return ahead.size();
    }
}
