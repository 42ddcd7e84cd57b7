// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.internal.delivery.BatchPlan;
import dev.fanout.internal.delivery.CheckpointBuilder;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Cursors.Blocked;
import dev.fanout.spi.Cursors.Counts;
import dev.fanout.spi.Cursors.Parking;
import dev.fanout.spi.LogRecord;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Builds the checkpoints of one batch.
 *
 * @param <T> the transaction handle of the store
 */
final class BatchCheckpointBuilder<T> implements CheckpointBuilder {

    private final BatchPlan plan;
    private final CursorState<T> cursorState;
    private final ChildRuntime<T> childRuntime;
    private final BiConsumer<Advance, List<LogRecord>> onCheckpoint;
    private final long parkedBefore;

    /**
     * Creates the checkpointer of a batch.
     *
     * @param onCheckpoint receives each committed checkpoint and the records that it acknowledged
     * @param parkedBefore how many of the expired records before the batch are parked
     */
    BatchCheckpointBuilder(
            BatchPlan plan,
            CursorState<T> cursorState,
            ChildRuntime<T> childRuntime,
            BiConsumer<Advance, List<LogRecord>> onCheckpoint,
            long parkedBefore) {
        this.parkedBefore = parkedBefore;
        this.plan = plan;
        this.cursorState = cursorState;
        this.childRuntime = childRuntime;
        this.onCheckpoint = onCheckpoint;
    }

    @Override
    public void prepare() {
        // The planner has already loaded the gates.
        cursorState.cursor();
    }

    @Override
    public Advance next() {
        return checkpoint(List.of());
    }

    /** Builds a checkpoint that stores everything settled so far and parks the given entities. */
    Advance checkpoint(List<Blocked> blocked) {
        long from = cursorState.cursor().position();
        long to = Math.max(from, plan.to());
        Parking parking = new Parking(blocked, plan.newlyParked(), List.of());
        return cursorState.checkpoint(
                to, counts(from), plan.gates(), parking, childRuntime.forwarded(plan.acknowledged()), plan.last());
    }

    private Counts counts(long from) {
        Counts counts = plan.counts(from);
        return counts.lost() == 0
                ? counts
                : excludeSettled(counts, cursorState.aheadBefore(plan.first()), parkedBefore);
    }

    /** Corrects the counts of a gap. A missing record is not lost if it is parked or was settled ahead of the cursor. */
    static Counts excludeSettled(Counts counts, Counts before, long parkedBefore) {
        long parked = Math.min(counts.lost() - before.sum(), parkedBefore);
        return counts.plus(before).plus(new Counts(0, 0, 0, 0, parked, 0, -parked - before.sum()));
    }

    @Override
    public void written(Advance checkpoint) {
        List<LogRecord> acknowledged = plan.acknowledged();
        plan.markCheckpointed();
        cursorState.written(checkpoint);
        onCheckpoint.accept(checkpoint, acknowledged);
    }
}
