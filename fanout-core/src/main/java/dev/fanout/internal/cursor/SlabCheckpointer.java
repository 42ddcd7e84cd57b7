// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.internal.delivery.Checkpointer;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.SlabPlan;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Cursors.Blocked;
import dev.fanout.spi.Cursors.Counts;
import dev.fanout.spi.Cursors.Parking;
import dev.fanout.spi.LogRecord;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * The steps of one slab.
 *
 * @param <T> the transaction handle of the store
 */
final class SlabCheckpointer<T> implements Checkpointer {

    private final SlabPlan plan;
    private final CursorState<T> cursorState;
    private final ChildRuntime<T> childRuntime;
    private final BiConsumer<Advance, List<LogRecord>> arrived;
    private final long parkedBefore;

    /**
     * Makes the steps.
     *
     * @param plan what is to be done, and has been
     * @param cursorState where the cursor stands
     * @param childRuntime what the child drives
     * @param arrived hears of each step written and of the records that it acknowledged
     * @param parkedBefore how many of the records that are gone before the slab's first are parked
     */
    SlabCheckpointer(
            SlabPlan plan,
            CursorState<T> cursorState,
            ChildRuntime<T> childRuntime,
            BiConsumer<Advance, List<LogRecord>> arrived,
            long parkedBefore) {
        this.parkedBefore = parkedBefore;
        this.plan = plan;
        this.cursorState = cursorState;
        this.childRuntime = childRuntime;
        this.arrived = arrived;
    }

    @Override
    public void prepare() {
        // where the entities stand was looked up for the plan
        cursorState.at();
    }

    @Override
    public Advance next() {
        return step(List.of());
    }

    /** Makes the step that writes what is settled by now, and sets entities aside. */
    Advance step(List<Blocked> blocked) {
        long from = cursorState.at().position();
        long to = Math.max(from, plan.to());
        Parking parking = new Parking(blocked, plan.aside(), List.of());
        return cursorState.step(
                to, counts(from), plan.gates(), parking, childRuntime.forwarded(plan.acknowledged()), plan.last());
    }

    /** What is parked outlives its place in the log, and what has overtaken was settled before it went: neither is lost. */
    private Counts counts(long from) {
        Counts counts = plan.counts(from);
        if (counts.lost() == 0) {
            return counts;
        }
        Counts before = cursorState.aheadBefore(plan.first());
        long parked = Math.min(counts.lost() - before.sum(), parkedBefore);
        return counts.plus(before).plus(new Counts(0, 0, 0, 0, parked, 0, -parked - before.sum()));
    }

    @Override
    public void written(Advance step) {
        List<LogRecord> acknowledged = plan.acknowledged();
        plan.wrote();
        cursorState.written(step);
        arrived.accept(step, acknowledged);
    }
}
