// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.Event;
import dev.fanout.HandlerTimeoutException;
import dev.fanout.Outcome;
import dev.fanout.internal.runtime.AwaitedEventException;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.runtime.DeferredEventException;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.topology.RejectionGuard;
import dev.fanout.internal.upcast.UnknownRevisionException;
import dev.fanout.internal.upcast.Upcasters;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Upcasts records and applies a child's filter to them. Anything that an upcaster or the filter throws is a failure of
 * that event. Both are user code, so they have the same timeout as a projection call ({@link CallWatchdog#test}).
 *
 * <p>The type is tested before an upcaster runs, so a failing upcaster or an unknown revision affects only the children
 * that subscribe to the type.
 *
 * @param pathFilter supplies all filters on the delivery path, for records that a rebuild parked and that did not pass the
 *     parents
 * @param isBackfill whether the records come from a rebuild
 * @param isForwarding whether the child publishes to a stream, and so needs payloads only for its filter
 * @param tombstoneRouter passes the tombstones of erased entities that the child may hold
 * @param withdrawals passes a deletion in place of a rejected document that the child holds
 * @param slice a slice of the worker; each filtering gets a new one, which can end it between two records
 */
public record ChildFilterRunner(
        ChildFilter childFilter,
        Supplier<ChildFilter> pathFilter,
        ProjectionInvoker projectionInvoker,
        boolean isBackfill,
        Upcasters upcasters,
        boolean isForwarding,
        @Nullable ChildTombstoneRouter tombstoneRouter,
        @Nullable ChildWithdrawalRouter withdrawals,
        RejectionGuard rejectionGuard,
        TimeSlice slice) {

    public ChildFilterRunner {
        tombstoneRouter = childFilter.acceptsAll() ? null : tombstoneRouter;
    }

    /** A record for which the filter failed, or that must be parked for another release, with its index in the input. */
    public record FilterFailure(int index, LogRecord record, Outcome outcome) {}

    /**
     * The result of filtering.
     *
     * @param examined the examined prefix of the input, in which the accepted records are upcast. It ends at a record
     *     on which the filter timed out: the next may take as long, and shutdown or a lost lease must not wait for them all.
     *     It ends before a tombstone that depends on the outcome of a parked deletion.
     *     It also ends with the time slice, and is empty if the worker is stopping
     * @param failures the filter's failures, at most one per entity
     * @param deferral set if the prefix ends before a record that this process leaves to another release
     */
    public record FilterResult(
            List<LogRecord> examined,
            List<FilterFailure> failures,
            @Nullable DeferredEventException deferral) {}

    /**
     * Returns whether events behind a parked one are filtered only on requeue. False for a history, which contains
     * events that would never have reached the child.
     */
    public boolean defersParked() {
        return (!childFilter.acceptsAll() || !upcasters.isEmpty()) && !isBackfill;
    }

    /**
     * Filters records.
     *
     * @param records records in the order of their entities' versions
     * @param settled the settled records to skip, by position; this method adds the rejected ones
     * @param deferred the entities whose records to skip
     */
    public FilterResult filter(List<LogRecord> records, Map<Long, Disposition> settled, Set<Long> deferred) {
        if (withdrawals == null || !withdrawals.prepare(records, childFilter)) {
            return filter(records, settled, deferred, null);
        }
        FilterResult result = filter(records, settled, deferred, withdrawals);
        withdrawals.store();
        return result;
    }

    private FilterResult filter(
            List<LogRecord> records,
            Map<Long, Disposition> settled,
            Set<Long> deferred,
            @Nullable ChildWithdrawalRouter documents) {
        TimeSlice time = slice.next();
        if (documents == null && childFilter.acceptsAll() && records.stream().noneMatch(this::needsExamination)) {
            return new FilterResult(records, List.of(), null);
        }
        if (tombstoneRouter != null) {
            tombstoneRouter.prepare(records);
        }
        List<LogRecord> examined = new ArrayList<>(records);
        Set<Long> skipped = new HashSet<>(deferred);
        List<FilterFailure> failures = new ArrayList<>();
        RejectionGuard.Check check = null;
        try (CallWatchdog callWatchdog = projectionInvoker.callWatchdog()) {
            for (int i = 0; i < records.size(); i++) {
                LogRecord record = records.get(i);
                if (settled.containsKey(record.position()) || skipped.contains(record.entityNo())) {
                    continue;
                }
                if (!mayExamine(record, time)
                        || (i > 0 && tombstoneRouter != null && tombstoneRouter.awaitsDeletion(record))) {
                    return new FilterResult(examined.subList(0, i), failures, null);
                }
                if (tombstoneRouter != null && tombstoneRouter.isNeedless(record)) {
                    settled.put(record.position(), Disposition.FILTERED);
                    continue;
                }
                boolean isWithdrawn = documents != null && documents.isWithdrawn(record);
                // MUST stay outside the try block: it can query the store.
                if (tombstoneRouter != null && tombstoneRouter.repeatsDeletion(record, childFilter)) {
                    tombstoneRouter.withhold(record, childFilter);
                    settled.put(record.position(), Disposition.FILTERED);
                    continue;
                }
                LogRecord accepted;
                try {
                    ChildFilter filter = isLeftByRebuild(record) ? pathFilter.get() : childFilter;
                    boolean bypasses = record.event().erased()
                            && (tombstoneRouter == null || tombstoneRouter.bypassesFilter(record, filter));
                    filter = documents == null ? filter : documents.filterFor(record, filter);
                    accepted = bypasses ? record : isWithdrawn ? null : accept(record, filter, callWatchdog);
                } catch (UnknownRevisionException unknown) {
                    return new FilterResult(examined.subList(0, i), failures, unknown);
                } catch (Throwable failure) {
                    skipped.add(record.entityNo());
                    failures.add(new FilterFailure(i, record, Outcome.failed(failure)));
                    if (failure instanceof HandlerTimeoutException) {
                        return new FilterResult(examined.subList(0, i + 1), failures, null);
                    }
                    continue;
                }
                boolean lacksMethod =
                        tombstoneRouter != null && tombstoneRouter.lacksMethod(record.event(), childFilter);
                if (lacksMethod || (accepted == null && !isWithdrawn)) {
                    // MUST stay outside the try block: a failure of the store is no failure of the event.
                    check = check == null ? rejectionGuard.begin() : check;
                    try {
                        if (!mayPass(record.event(), lacksMethod, check)) {
                            var deferral =
                                    new DeferredEventException("the filter of another release accepts the event");
                            return new FilterResult(examined.subList(0, i), failures, deferral);
                        }
                    } catch (AwaitedEventException awaited) {
                        skipped.add(record.entityNo());
                        failures.add(new FilterFailure(i, record, Outcome.failed(awaited)));
                        continue;
                    }
                }
                accepted = accepted == null && documents != null ? documents.withdraw(record) : accepted;
                if (accepted == null) {
                    settled.put(record.position(), Disposition.FILTERED);
                } else {
                    examined.set(i, tombstoneRouter == null ? accepted : tombstoneRouter.unmarkIfOlder(accepted));
                    if (documents != null) {
                        documents.accepted(accepted);
                    }
                    if (tombstoneRouter != null) {
                        tombstoneRouter.accepted(accepted);
                    }
                }
            }
        }
        return new FilterResult(examined, failures, null);
    }

    private boolean mayExamine(LogRecord record, TimeSlice time) {
        if (childFilter.testsTypeOnly() && !needsExamination(record)) {
            return true;
        }
        boolean allowed = time.mayContinue();
        time.startClock();
        return allowed;
    }

    private boolean mayPass(Event rejected, boolean lacksMethod, RejectionGuard.Check check) {
        if (lacksMethod) {
            // The tombstone would bypass the conditions of another release's filter, so only its type counts.
            return check.allows(rejected.type(), null);
        }
        return upcasters.affects(rejected)
                ? check.allows(upcasters.finalType(rejected), null)
                : check.allows(rejected.type(), rejected);
    }

    /** Returns the record to deliver, or null if the filter rejects it. */
    private @Nullable LogRecord accept(LogRecord stored, ChildFilter filter, CallWatchdog callWatchdog) {
        LogRecord record = stored;
        if (upcasters.affects(stored.event())) {
            if (!filter.passesType(upcasters.finalType(stored.event()))) {
                return null;
            }
            if (isForwarding && filter.testsTypeOnly()) {
                return stored;
            }
            record = upcasters.upcast(stored, callWatchdog);
            if (Upcasters.isUnstampedTombstone(stored.event()) && passesAsStored(stored, filter, callWatchdog)) {
                return record;
            }
        }
        return filter.test(record.event(), callWatchdog) ? record : null;
    }

    /** A superfluous tombstone deletes nothing, but a dropped one leaves a deleted entity in the derived store. */
    private static boolean passesAsStored(LogRecord stored, ChildFilter filter, CallWatchdog callWatchdog) {
        try {
            return filter.test(stored.event(), callWatchdog);
        } catch (HandlerTimeoutException timeout) {
            throw timeout;
        } catch (RuntimeException oldFormat) {
            return false;
        }
    }

    private boolean needsExamination(LogRecord record) {
        return isLeftByRebuild(record) || upcasters.affects(record.event());
    }

    private static boolean isLeftByRebuild(LogRecord record) {
        return record.position() >= ParkedRecord.OF_HISTORY;
    }
}
