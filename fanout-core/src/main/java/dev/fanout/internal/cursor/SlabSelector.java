// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.EntityRef;
import dev.fanout.Settings;
import dev.fanout.internal.delivery.ChildHealth;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.RetryTracker;
import dev.fanout.internal.delivery.SlabPlan;
import dev.fanout.internal.delivery.SlabPlan.Due;
import dev.fanout.internal.delivery.SlabSizer;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.lookahead.CallSizer;
import dev.fanout.internal.lookahead.RetryLookahead;
import dev.fanout.internal.lookahead.TenantInterleaver;
import dev.fanout.internal.lookahead.TenantLookahead;
import dev.fanout.internal.lookahead.TimeSlice;
import dev.fanout.spi.Log;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Selects the records of a cursor's next step, normally the next batch.
 *
 * <p>If several tenants share a slow child, it interleaves them ({@link TenantInterleaver}), adds events of quiet
 * tenants from beyond the batch ({@link TenantLookahead}) and delivers in short {@link TimeSlice}s. This costs nothing
 * for an application without tenants or for a fast child. If entities in retry backoff fill the batch, it adds events
 * of other entities ({@link RetryLookahead}).
 */
final class SlabSelector {

    /** Preferred minimum of records per time slice. Fewer are not worth a step if the filter rejects most of them. */
    private static final int MIN_SELECTION = 512;

    /** A child is slow if a full batch would take longer than this. */
    private static final long SLOW_BATCH_NANOS = Duration.ofMillis(100).toNanos();

    /**
     * Cap on the measured overhead of a step. More indicates a database stall, which does not predict the next step.
     */
    private static final long MAX_OVERHEAD_NANOS = Duration.ofSeconds(1).toNanos();

    private final PartitionReader partitionReader;
    private final Settings settings;
    private final SlabSizer slabSizer;
    private final TenantLookahead tenantLookahead;
    private final RetryLookahead retryLookahead;
    private final Platform platform;
    private final int concurrency;
    private final CallSizer callSizer = new CallSizer();

    private List<LogRecord> buffer = List.of();
    private boolean hasTenants;
    private boolean isSlow;
    private boolean timeSliced;
    private boolean usedLookahead;
    private boolean isBlocked;
    private long noLookaheadUntil;
    private int lastTaken;
    private long overheadNanos;

    /** Creates a selector. {@code atOnce} is the child's concurrency. */
    SlabSelector(
            PartitionReader partitionReader,
            Settings settings,
            MemoryBudget memoryBudget,
            SlabSizer slabSizer,
            Platform platform,
            int concurrency) {
        this.partitionReader = partitionReader;
        this.settings = settings;
        this.slabSizer = slabSizer;
        this.platform = platform;
        this.concurrency = concurrency;
        this.tenantLookahead = new TenantLookahead(partitionReader, settings, memoryBudget, platform);
        this.retryLookahead = new RetryLookahead(partitionReader, settings, memoryBudget);
    }

    /**
     * The records selected for one step.
     *
     * @param records the batch, followed by any records to deliver ahead of the cursor
     * @param slab how many leading records form the batch
     * @param dueIn if nothing is deliverable, the time until something may be, if known
     * @param hasLookahead whether lookahead was used, so that the step may deliver only some of the records
     */
    record Selection(List<LogRecord> records, int slab, Optional<Duration> dueIn, boolean hasLookahead) {}

    /** Selects the records at the cursor. */
    Selection select(CursorState<?> cursorState, RetryTracker failing) {
        long position = cursorState.cursor().position();
        boolean mayLookAhead = !partitionReader.isPaged() && position >= noLookaheadUntil;
        timeSliced = mayLookAhead && partitionReader.isTrusted() && hasTenants && isSlow;
        usedLookahead = timeSliced;
        Selection selection = timeSliced ? withTenantLookahead(position, cursorState) : slab(position);
        isBlocked =
                mayLookAhead && RetryLookahead.isNeeded(selection.records(), failing.entities(), cursorState.ahead());
        return isBlocked && !retryLookahead.isFull(cursorState.ahead())
                ? withRetryLookahead(selection, failing, cursorState)
                : selection;
    }

    private Selection withRetryLookahead(Selection selection, RetryTracker failing, CursorState<?> cursorState) {
        usedLookahead = true;
        List<LogRecord> slab = selection.records().subList(0, selection.slab());
        List<LogRecord> others = retryLookahead.scan(
                slab,
                failing.entities(),
                failing.inBackoff(platform.nanoTime()),
                cursorState.ahead(),
                slabSizer.records());
        if (others.isEmpty()) {
            return new Selection(
                    selection.records(), selection.slab(), retryLookahead.dueIn(), selection.hasLookahead());
        }
        timeSliced = false;
        List<LogRecord> records = new ArrayList<>(slab);
        records.addAll(others);
        return new Selection(records, selection.slab(), Optional.empty(), true);
    }

    /** Returns whether entities in backoff fill the batch and the lookahead limit is reached. */
    boolean isFull(CursorState<?> cursorState) {
        return isBlocked && retryLookahead.isFull(cursorState.ahead());
    }

    /**
     * Returns whether there is too little traffic to distinguish poison events from an outage. A paged source cannot
     * look ahead for other entities. A new generation uses a limit of one entity: it can wait, and must not go live by
     * parking events that an outage rejected.
     */
    boolean isTooQuiet(SlabPlan plan, RetryTracker failing, boolean isNewGeneration) {
        int few = isNewGeneration ? 1 : ChildHealth.MAX_POISON_ENTITIES;
        return failing.entities().size() <= few
                && plan.due().stream().map(Due::entityNo).distinct().count() <= few
                && (partitionReader.isPaged() || failing.rulesOutOutage(platform.nanoTime()));
    }

    private Selection slab(long position) {
        buffer = List.of();
        Log.Slab slab = partitionReader.read(position, slabSizer.records(), slabSizer.bytes());
        hasTenants = hasTenants
                || slab.records().stream()
                        .anyMatch(one -> !one.event().entity().tenant().equals(EntityRef.DEFAULT_TENANT));
        if (concurrency > 1 && slab.records().size() >= slabSizer.records()) {
            prefetch(slab.records());
        }
        return new Selection(slab.records(), slab.records().size(), slab.dueIn(), false);
    }

    /**
     * Prefetches the next batch during delivery, because reading would otherwise dominate the time of a concurrent
     * child.
     */
    private void prefetch(List<LogRecord> slab) {
        long next = slab.get(slab.size() - 1).position() + 1;
        // The next batch may be twice as large.
        partitionReader.prefetch(
                next, Math.min(2 * slabSizer.records(), settings.slabRecords()), slabSizer.bytes(), platform);
    }

    private Selection withTenantLookahead(long position, CursorState<?> cursorState) {
        int wanted = Math.min(Math.max(4 * lastTaken, MIN_SELECTION), Math.max(1, settings.slabRecords() / 2));
        List<LogRecord> slab = buffered(position);
        if (slab.size() < wanted) {
            Log.Slab read = partitionReader.read(position, Math.max(wanted, slabSizer.records()), slabSizer.bytes());
            slab = read.records();
            buffer = slab;
            if (slab.isEmpty()) {
                return new Selection(slab, 0, read.dueIn(), true);
            }
        }
        List<LogRecord> records = new ArrayList<>(slab.subList(0, Math.min(wanted, slab.size())));
        int own = records.size();
        records.addAll(
                tenantLookahead.beyondBatch(position, records.get(own - 1).position() + 1, cursorState.ahead()));
        return new Selection(records, own, Optional.empty(), true);
    }

    /**
     * Splits the plan into chunks to deliver in sequence. Entities that failed before come last: they may fail slowly,
     * and only the success of others shows whether they are at fault.
     *
     * @param failing the entities in retry backoff
     */
    Iterator<List<Due>> chunks(SlabPlanner slabPlanner, Set<Long> failing) {
        SlabPlan plan = slabPlanner.plan();
        if (!timeSliced) {
            return Stream.of(false, true)
                    .map(again -> plan.due().stream()
                            .filter(one -> failing.contains(one.entityNo()) == again)
                            .toList())
                    .filter(some -> !some.isEmpty())
                    .flatMap(some -> TenantInterleaver.chunks(some).stream())
                    .iterator();
        }
        return new TimeSlice(order(plan), callSizer, overheadNanos, rest -> withArrivals(rest, slabPlanner), platform);
    }

    private List<Due> order(SlabPlan plan) {
        return TenantInterleaver.order(plan.unsettled(), tenantLookahead.noisyTenants());
    }

    /** Merges newly arrived records into {@code rest}. Returns the same list if there are none. */
    private List<Due> withArrivals(List<Due> rest, SlabPlanner slabPlanner) {
        if (!slabPlanner.isFullyFiltered()) {
            return rest;
        }
        List<LogRecord> arrivals = tenantLookahead.arrivals(TenantInterleaver.tenant(rest.get(0)), slabPlanner.ahead());
        if (arrivals.isEmpty()) {
            return rest;
        }
        return slabPlanner.add(arrivals) ? order(slabPlanner.plan()) : List.of();
    }

    /** Records that a step took {@code nanos} in total. */
    void took(Selection selection, DeliveryAttempt<?> deliveryAttempt, long nanos) {
        slabSizer.took(selection.hasLookahead() ? deliveryAttempt.deliveredCount() : selection.slab(), nanos);
        lastTaken = deliveryAttempt.deliveredCount();
        overheadNanos = Math.min(nanos - deliveryAttempt.deliveryNanos(), MAX_OVERHEAD_NANOS);
        if (lastTaken > 0) {
            isSlow = deliveryAttempt.deliveryNanos() / lastTaken * settings.slabRecords() > SLOW_BATCH_NANOS;
        }
    }

    /** Returns the remainder of the last read, so that short time slices do not read the same records again. */
    private List<LogRecord> buffered(long position) {
        long passed = buffer.isEmpty() ? 0 : position - buffer.get(0).position();
        return passed < 0 || passed >= buffer.size() ? List.of() : buffer.subList((int) passed, buffer.size());
    }

    /**
     * Disables lookahead until the cursor has passed the records that could not be read.
     *
     * @return whether the last selection used lookahead
     */
    boolean suspendLookahead(long position) {
        noLookaheadUntil = Math.max(position, Math.max(tenantLookahead.scannedTo(), retryLookahead.scannedTo()))
                + settings.slabRecords();
        return usedLookahead;
    }

    /** Discards buffered records and lookahead progress. */
    void reset() {
        buffer = List.of();
        tenantLookahead.reset();
        retryLookahead.reset();
        partitionReader.reset();
    }
}
