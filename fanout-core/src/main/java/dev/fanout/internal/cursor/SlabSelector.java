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
    private static final int SIGHT = 512;

    /** A child is slow if a full batch would take longer than this. */
    private static final long NOTICED = Duration.ofMillis(100).toNanos();

    /**
     * Cap on the measured overhead of a step. More indicates a database stall, which does not predict the next step.
     */
    private static final long STALLED = Duration.ofSeconds(1).toNanos();

    private final PartitionReader partitionReader;
    private final Settings settings;
    private final SlabSizer slabSizer;
    private final TenantLookahead tenantLookahead;
    private final RetryLookahead retryLookahead;
    private final Platform platform;
    private final int atOnce;
    private final CallSizer callSizer = new CallSizer();

    private List<LogRecord> known = List.of();
    private boolean hasTenants;
    private boolean isSlow;
    private boolean hasTurns;
    private boolean looksFar;
    private boolean isBlocked;
    private long narrowUntil;
    private int lastTaken;
    private long besides;

    /** Creates a selector. {@code atOnce} is the child's concurrency. */
    SlabSelector(
            PartitionReader partitionReader,
            Settings settings,
            MemoryBudget memoryBudget,
            SlabSizer slabSizer,
            Platform platform,
            int atOnce) {
        this.partitionReader = partitionReader;
        this.settings = settings;
        this.slabSizer = slabSizer;
        this.platform = platform;
        this.atOnce = atOnce;
        this.tenantLookahead = new TenantLookahead(partitionReader, settings, memoryBudget, platform);
        this.retryLookahead = new RetryLookahead(partitionReader, settings, memoryBudget);
    }

    /**
     * The records selected for one step.
     *
     * @param records the batch, followed by any records to deliver ahead of the cursor
     * @param slab how many leading records form the batch
     * @param dueIn if nothing is deliverable, the time until something may be, if known
     * @param isFar whether lookahead was used, so that the step may deliver only some of the records
     */
    record View(List<LogRecord> records, int slab, Optional<Duration> dueIn, boolean isFar) {}

    /** Selects the records at the cursor. */
    View from(CursorState<?> cursorState, RetryTracker held) {
        long position = cursorState.at().position();
        boolean mayLookFar = !partitionReader.isPaged() && position >= narrowUntil;
        hasTurns = mayLookFar && partitionReader.isTrusted() && hasTenants && isSlow;
        looksFar = hasTurns;
        View view = hasTurns ? shared(position, cursorState) : slab(position);
        isBlocked = mayLookFar && RetryLookahead.isNeeded(view.records(), held.entities(), cursorState.ahead());
        return isBlocked && !retryLookahead.isFull(cursorState.ahead()) ? past(view, held, cursorState) : view;
    }

    private View past(View view, RetryTracker held, CursorState<?> cursorState) {
        looksFar = true;
        List<LogRecord> slab = view.records().subList(0, view.slab());
        List<LogRecord> others = retryLookahead.others(
                slab, held.entities(), held.waiting(platform.nanoTime()), cursorState.ahead(), slabSizer.records());
        if (others.isEmpty()) {
            return new View(view.records(), view.slab(), retryLookahead.dueIn(), view.isFar());
        }
        hasTurns = false;
        List<LogRecord> records = new ArrayList<>(slab);
        records.addAll(others);
        return new View(records, view.slab(), Optional.empty(), true);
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
    boolean isTooQuiet(SlabPlan plan, RetryTracker held, boolean isCopy) {
        int few = isCopy ? 1 : ChildHealth.FEW;
        return held.entities().size() <= few
                && plan.due().stream().map(Due::entityNo).distinct().count() <= few
                && (partitionReader.isPaged() || held.rulesOutOutage(platform.nanoTime()));
    }

    private View slab(long position) {
        known = List.of();
        Log.Slab slab = partitionReader.read(position, slabSizer.records(), slabSizer.bytes());
        hasTenants = hasTenants
                || slab.records().stream()
                        .anyMatch(one -> !one.event().entity().tenant().equals(EntityRef.DEFAULT_TENANT));
        if (atOnce > 1 && slab.records().size() >= slabSizer.records()) {
            readOn(slab.records());
        }
        return new View(slab.records(), slab.records().size(), slab.dueIn(), false);
    }

    /**
     * Prefetches the next batch during delivery, because reading would otherwise dominate the time of a concurrent
     * child.
     */
    private void readOn(List<LogRecord> slab) {
        long next = slab.get(slab.size() - 1).position() + 1;
        // The next batch may be twice as large.
        partitionReader.ahead(
                next, Math.min(2 * slabSizer.records(), settings.slabRecords()), slabSizer.bytes(), platform);
    }

    private View shared(long position, CursorState<?> cursorState) {
        int wanted = Math.min(Math.max(4 * lastTaken, SIGHT), Math.max(1, settings.slabRecords() / 2));
        List<LogRecord> slab = remembered(position);
        if (slab.size() < wanted) {
            Log.Slab read = partitionReader.read(position, Math.max(wanted, slabSizer.records()), slabSizer.bytes());
            slab = read.records();
            known = slab;
            if (slab.isEmpty()) {
                return new View(slab, 0, read.dueIn(), true);
            }
        }
        List<LogRecord> records = new ArrayList<>(slab.subList(0, Math.min(wanted, slab.size())));
        int own = records.size();
        records.addAll(tenantLookahead.behind(position, records.get(own - 1).position() + 1, cursorState.ahead()));
        return new View(records, own, Optional.empty(), true);
    }

    /**
     * Splits the plan into chunks to deliver in sequence. Entities that failed before come last: they may fail slowly,
     * and only the success of others shows whether they are at fault.
     *
     * @param held the entities in retry backoff
     */
    Iterator<List<Due>> shares(SlabPlanner slabPlanner, Set<Long> held) {
        SlabPlan plan = slabPlanner.plan();
        if (!hasTurns) {
            return Stream.of(false, true)
                    .map(again -> plan.due().stream()
                            .filter(one -> held.contains(one.entityNo()) == again)
                            .toList())
                    .filter(some -> !some.isEmpty())
                    .flatMap(some -> TenantInterleaver.shares(some).stream())
                    .iterator();
        }
        return new TimeSlice(order(plan), callSizer, besides, rest -> withNewcomers(rest, slabPlanner), platform);
    }

    private List<Due> order(SlabPlan plan) {
        return TenantInterleaver.order(plan.left(), tenantLookahead.crowd());
    }

    /** Merges newly arrived records into {@code rest}. Returns the same list if there are none. */
    private List<Due> withNewcomers(List<Due> rest, SlabPlanner slabPlanner) {
        if (!slabPlanner.isWhole()) {
            return rest;
        }
        List<LogRecord> newcomers =
                tenantLookahead.newcomers(TenantInterleaver.tenant(rest.get(0)), slabPlanner.ahead());
        if (newcomers.isEmpty()) {
            return rest;
        }
        return slabPlanner.add(newcomers) ? order(slabPlanner.plan()) : List.of();
    }

    /** Records that a step took {@code nanos} in total. */
    void took(View view, DeliveryAttempt<?> deliveryAttempt, long nanos) {
        slabSizer.took(view.isFar() ? deliveryAttempt.handed() : view.slab(), nanos);
        lastTaken = deliveryAttempt.handed();
        besides = Math.min(nanos - deliveryAttempt.worked(), STALLED);
        if (lastTaken > 0) {
            isSlow = deliveryAttempt.worked() / lastTaken * settings.slabRecords() > NOTICED;
        }
    }

    /** Returns the remainder of the last read, so that short time slices do not read the same records again. */
    private List<LogRecord> remembered(long position) {
        long passed = known.isEmpty() ? 0 : position - known.get(0).position();
        return passed < 0 || passed >= known.size() ? List.of() : known.subList((int) passed, known.size());
    }

    /**
     * Disables lookahead until the cursor has passed the records that could not be read.
     *
     * @return whether the last selection used lookahead
     */
    boolean narrow(long position) {
        narrowUntil =
                Math.max(position, Math.max(tenantLookahead.seen(), retryLookahead.seen())) + settings.slabRecords();
        return looksFar;
    }

    /** Discards buffered records and lookahead progress. */
    void forget() {
        known = List.of();
        tenantLookahead.forget();
        retryLookahead.forget();
        partitionReader.forget();
    }
}
