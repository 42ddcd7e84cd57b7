// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.internal.delivery.ChildFilterRunner;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.Disposition;
import dev.fanout.internal.delivery.OwnedPartition;
import dev.fanout.internal.dispatch.SkippedRecords;
import dev.fanout.internal.dispatch.Slot;
import dev.fanout.internal.dispatch.Slot.Source;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.failure.RetryTracker;
import dev.fanout.internal.runtime.DeferredEventException;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.LogRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Admits a page of log records to the {@link Window}. It skips those that must wait, applies the child's filter to the
 * others, and loads their gates.
 */
record PageAdmission(
        OwnedPartition partition,
        Window window,
        CursorState cursor,
        ChildFilterRunner filter,
        DiscardedEvents discarded,
        RetryTracker retryTracker,
        SkippedRecords skipped) {

    /** A full window takes further records up to this many batches, if they help to keep threads busy. */
    private static final double MAX_LOAD = 1.5;

    /** An entity runs one call at a time, so more of its events keep no further thread busy. */
    private static final int ENOUGH_PER_ENTITY = 64;

    /** A tenant is noisy if it has more events than a batch's size divided by this. */
    private static final int NOISY_DIVISOR = 8;

    /** A failing tenant needs only enough events in a full window to show that it has recovered. */
    private static final int PROBES_PER_TENANT = 8;

    /** Failing tenants fill the window up to this many batches, which leaves room for the others. */
    static final double MAX_LOAD_OF_FAILING = 1.1;

    /** Which records to admit, apart from those of failing entities and held tenants, and those that follow a skipped one. */
    enum Mode {
        /** All, up to a batch. */
        FILL,
        /** Those of entities that have few events in the window. */
        OTHER_ENTITIES,
        /** Those of tenants that have few events in the window. A failing tenant may have fewer still. */
        QUIET_TENANTS,
        /**
         * Records that were skipped earlier, and that must be delivered before events that are already in the window,
         * because the child keeps the order across entities. They are admitted even if the window holds a full batch.
         */
        EARLIER,
        NONE,
        /** Those of failing entities too. */
        RETRY
    }

    /**
     * Admits what it can of a page, and returns the position up to which all records are in the window, settled or
     * skipped.
     *
     * @throws DeferredEventException if this process leaves the next record to another release, and has nothing else to
     *     deliver
     */
    long admit(List<LogRecord> page, Mode mode) {
        List<LogRecord> chosen = new ArrayList<>(page.size());
        long end = choose(page, mode, chosen);
        if (chosen.isEmpty()) {
            return end;
        }
        // The filter MUST NOT see parked events: they may be what makes it hang, and a record with a parked row
        // ahead of the cursor has to be counted as parked.
        Map<Long, Gate> parked = new HashMap<>(filter.defersParked() ? gatesOf(chosen, Map.of()) : Map.of());
        parked.values().removeIf(gate -> !gate.parked());
        // The event of a parked entity is counted as parked here, and as discarded when it is released.
        var rejected = discarded.among(chosen, record -> !countsAsParked(record));
        ChildFilterRunner.FilterResult result = filter.filter(chosen, rejected, parked.keySet());
        List<LogRecord> examined = result.examined();
        DeferredEventException deferral = result.deferral();
        if (deferral != null && examined.isEmpty() && window.unsettled() == 0) {
            throw deferral;
        }
        Map<Long, Gate> gates = gatesOf(examined, rejected);
        if (window.isLatestOnly()) {
            requeueReplaced(examined, gates);
        }
        window.admit(slots(result, rejected, mode == Mode.RETRY ? Source.RETRY : Source.LOG), gates);
        if (mode == Mode.RETRY) {
            // An event that needs no call any more is no evidence that the target is up.
            examined.stream()
                    .map(LogRecord::entityNo)
                    .filter(entity -> window.unsettled(entity) == 0)
                    .forEach(retryTracker::drop);
        }
        return examined.size() < chosen.size() ? chosen.get(examined.size()).position() : end;
    }

    /** An entity may be parked for a later event, after an earlier owner has released this one and applied the next. */
    private boolean countsAsParked(LogRecord record) {
        Gate gate = cursor.gate(record.entityNo());
        return gate.parked() && (window.isLatestOnly() || record.event().version() > gate.version());
    }

    /**
     * A latest-only child gets the newest event in place of a parked one. The request MUST precede the checkpoint that parks
     * the newer event, or a crash between them would leave it parked.
     */
    private void requeueReplaced(List<LogRecord> records, Map<Long, Gate> gates) {
        records.stream()
                .filter(record ->
                        gates.getOrDefault(record.entityNo(), Gate.OPEN).parked())
                .map(record -> record.event().entity())
                .distinct()
                .forEach(partition::requeue);
    }

    /** Skips or chooses each unknown record while there is room, and returns the position after the last one. */
    private long choose(List<LogRecord> page, Mode mode, List<LogRecord> chosen) {
        int noisy = Math.max(1, partition.memory().maxBatchRecords() / NOISY_DIVISOR);
        double load = mode == Mode.FILL ? 1 : MAX_LOAD;
        double records = window.freeRecords(load);
        double bytes = window.freeBytes(load);
        double recordsOfFailing = Math.max(1, window.freeRecords(MAX_LOAD_OF_FAILING));
        boolean hasFailures = mode != Mode.RETRY && retryTracker.size() > 0;
        Map<Object, Integer> counts = new HashMap<>();
        for (LogRecord record : window.unknown(page)) {
            long entity = record.entityNo();
            String tenant = SkippedRecords.tenantOf(record);
            window.typesRead().add(record);
            if (skipped.skipIfCovered(record)) {
                countSkipped(record);
                continue;
            }
            if (retryTracker.holdsTenant(tenant, record.position())) {
                skipped.skipTenant(record);
            } else if (mode == Mode.NONE
                    || (hasFailures && retryTracker.attempts(entity) > 0)
                    || record.event().version() <= window.redelivered(entity)
                    || (mode == Mode.OTHER_ENTITIES
                            && counts.merge(entity, 1, Integer::sum) + window.unsettled(entity) > ENOUGH_PER_ENTITY)) {
                window.typesAccepted().addTenant(record);
                skipped.skipEntity(record);
            } else if (mode == Mode.QUIET_TENANTS
                    && counts.merge(tenant, 1, Integer::sum) + window.firstAttempts(tenant)
                            > (!window.isFailing(tenant)
                                    ? noisy
                                    : chosen.size() < recordsOfFailing ? PROBES_PER_TENANT : 0)) {
                // The filter may accept a skipped record later, and other tenants must not have passed it by then.
                window.typesAccepted().addTenant(record);
                skipped.skipTenant(record);
            } else if (!chosen.isEmpty() && (chosen.size() >= records || record.size() > bytes)) {
                return record.position();
            } else {
                chosen.add(record);
                bytes -= record.size();
                continue;
            }
            countSkipped(record);
        }
        return page.getLast().position() + 1;
    }

    /** A skipped record may be the only one that shows a join, and later events MUST NOT have passed it when it is admitted. */
    private void countSkipped(LogRecord record) {
        if (filter.childFilter().passesType(filter.upcasters().finalType(record.event()))) {
            window.typesExpected().add(record);
        }
    }

    /**
     * Filters an entity's parked events, because the filter may be what failed, and it never saw the events that were parked
     * behind the first. The result ends at an event for which the filter fails.
     */
    List<Slot> filterParked(List<LogRecord> events) {
        var rejected = discarded.among(events, _ -> true);
        ChildFilterRunner.FilterResult result = filter.filter(events, rejected, Set.of());
        List<Slot> slots = slots(result, rejected, Source.PARKED);
        if (result.deferral() != null && result.failures().isEmpty()) {
            slots.add(Slot.parked(
                    events.get(slots.size()),
                    Disposition.PENDING,
                    result.deferral().outcome()));
        }
        return slots;
    }

    /** The filter has not seen the records that follow one for which it failed, so those are skipped. */
    private List<Slot> slots(ChildFilterRunner.FilterResult result, Map<Long, Disposition> rejected, Source source) {
        Map<Long, ChildFilterRunner.FilterFailure> failures = new HashMap<>();
        result.failures().forEach(failure -> failures.put(failure.record().entityNo(), failure));
        Slot.Page page = new Slot.Page();
        List<Slot> slots = new ArrayList<>(result.examined().size());
        for (int i = 0; i < result.examined().size(); i++) {
            LogRecord record = result.examined().get(i);
            ChildFilterRunner.FilterFailure failure = failures.isEmpty() ? null : failures.get(record.entityNo());
            if (failure == null || i < failure.index()) {
                slots.add(new Slot(
                        record, page, source, rejected.getOrDefault(record.position(), Disposition.PENDING), null));
            } else if (i == failure.index()) {
                slots.add(new Slot(record, page, source, Disposition.PENDING, failure.outcome()));
            } else if (source != Source.PARKED) {
                skipped.skipEntity(record);
            }
        }
        return slots;
    }

    private Map<Long, Gate> gatesOf(List<LogRecord> records, Map<Long, Disposition> rejected) {
        Set<Long> entities = new LinkedHashSet<>();
        for (LogRecord record : records) {
            if (!rejected.containsKey(record.position())) {
                entities.add(record.entityNo());
            }
        }
        return cursor.gates(entities);
    }
}
