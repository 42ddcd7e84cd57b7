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
 * What a cursor has before it: the next slab. Where tenants share a child that is slow, there is more to see: tenants take
 * {@link TenantInterleaver}, some overtake ({@link TenantLookahead}), and a {@link TimeSlice} ends when another has come. Where a held entity has all of the
 * slab, others pass it ({@link RetryLookahead}).
 *
 * <p>An application that names no tenant pays nothing for it, and neither does a child that is done with a slab in no time.
 */
final class SlabSelector {

    /** Fewer are not worth a step where most of them are not for the child. */
    private static final int SIGHT = 512;

    /** A child is slow if others would notice how long it takes for a full slab. */
    private static final long NOTICED = Duration.ofMillis(100).toNanos();

    /** What takes longer besides was a database that stood still, and is no measure for the next step. */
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

    /**
     * Looks at nothing yet.
     *
     * @param partitionReader where records come from
     * @param settings how much a slab is
     * @param memoryBudget how much of that this node has room for
     * @param slabSizer how fast the child is
     * @param platform the clock, and threads to read on
     * @param atOnce how many events it takes at the same time
     */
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
     * What is before a cursor.
     *
     * @param records the records; those that overtake come last
     * @param slab how many of the first are the cursor's slab
     * @param dueIn where there are none, or none but of held entities, how long until there may be, if that is known
     * @param isFar whether it goes on behind the slab, and maybe not all of it is handed over at once
     */
    record View(List<LogRecord> records, int slab, Optional<Duration> dueIn, boolean isFar) {}

    /**
     * Looks.
     *
     * @param cursorState where the cursor stands
     * @param held the entities that are held
     */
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

    /** Whether held entities are all that there is before the cursor, and nobody else may pass them any more. */
    boolean isFull(CursorState<?> cursorState) {
        return isBlocked && retryLookahead.isFull(cursorState.ahead());
    }

    /**
     * Whether there is too little to deliver to tell broken events from an outage. Behind a page nobody can be found to tell. A copy is
     * in no hurry, and must not take its child's place for having parked what an outage refused.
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

    /** Has the next slab read while this one keeps all hands busy: what they do at once is soon done, and reading is not. */
    private void readOn(List<LogRecord> slab) {
        long next = slab.get(slab.size() - 1).position() + 1;
        // the next may be twice as large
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
     * Says what of a view to hand over now. Who has failed before comes last: it may take long to fail, and whether it is at fault
     * shows when others have succeeded.
     *
     * @param slabPlanner of the view, and of who comes meanwhile
     * @param held the entities that are held
     * @return what to hand over together, one after the other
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

    /** The same, if nobody has come. */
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

    /**
     * Notes how long a step took.
     *
     * @param view what was before the cursor
     * @param deliveryAttempt what was handed over
     * @param nanos how long all of it took
     */
    void took(View view, DeliveryAttempt<?> deliveryAttempt, long nanos) {
        slabSizer.took(view.isFar() ? deliveryAttempt.handed() : view.slab(), nanos);
        lastTaken = deliveryAttempt.handed();
        besides = Math.min(nanos - deliveryAttempt.worked(), STALLED);
        if (lastTaken > 0) {
            isSlow = deliveryAttempt.worked() / lastTaken * settings.slabRecords() > NOTICED;
        }
    }

    /** What is left of the records that were read last: they are read once, however little is taken at a time. */
    private List<LogRecord> remembered(long position) {
        long passed = known.isEmpty() ? 0 : position - known.get(0).position();
        return passed < 0 || passed >= known.size() ? List.of() : known.subList((int) passed, known.size());
    }

    /**
     * Looks less far until the cursor is behind what could not be read.
     *
     * @return whether it looked further than it must
     */
    boolean narrow(long position) {
        narrowUntil =
                Math.max(position, Math.max(tenantLookahead.seen(), retryLookahead.seen())) + settings.slabRecords();
        return looksFar;
    }

    /** Forgets what it has seen. */
    void forget() {
        known = List.of();
        tenantLookahead.forget();
        retryLookahead.forget();
        partitionReader.forget();
    }
}
