// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.delivery.BatchDelivery;
import dev.fanout.internal.delivery.TimeSlice;
import dev.fanout.internal.dispatch.Call;
import dev.fanout.internal.dispatch.CheckpointContent;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.LogRecord;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Gives a delivery the events of one call, and builds what its transaction stores. */
final class CallBatch implements BatchDelivery.Batch {
    private final Call call;
    private final List<LogRecord> records;
    private final TimeSlice slice;
    private final LongSupplier clock;
    private final boolean perEvent;
    private final PartitionDelivery<?> delivery;
    private final CursorCheckpointer<?> checkpointer;
    private List<LogRecord> pageEnds = List.of();
    private Optional<LogRecord> undone = Optional.empty();
    private List<Outcome> outcomes = List.of();
    private @Nullable CheckpointContent content;

    CallBatch(
            Call call,
            TimeSlice slice,
            LongSupplier clock,
            boolean perEvent,
            PartitionDelivery<?> delivery,
            CursorCheckpointer<?> checkpointer) {
        this.call = call;
        this.records = call.records();
        this.slice = slice;
        this.clock = clock;
        this.perEvent = perEvent;
        this.delivery = delivery;
        this.checkpointer = checkpointer;
    }

    @Override
    public List<LogRecord> records() {
        return records;
    }

    @Override
    public boolean isPerEvent() {
        return perEvent;
    }

    @Override
    public int attempt(Event event) {
        return delivery.dispatcher.attempt(call, event);
    }

    @Override
    public TimeSlice slice() {
        return slice;
    }

    @Override
    public long elapsedNanos() {
        return clock.getAsLong();
    }

    @Override
    public void prepareCheckpoint() {
        pageEnds = delivery.window.pageEnds(call.slots());
        undone = checkpointer.findUndone(pageEnds);
    }

    @Override
    public void conflicted() {
        delivery.dispatcher.conflicted();
        delivery.reporter.conflicted();
    }

    @Override
    public Advance checkpoint(List<Outcome> acknowledged) {
        outcomes = acknowledged;
        if (delivery.commitsGates) {
            return gateCommit(undone.or(() -> CursorCheckpointer.last(pageEnds)));
        }
        CheckpointContent built =
                delivery.window.checkpointContent(delivery.cursorState.cursor().position(), call.slots(), acknowledged);
        content = built;
        return checkpointer.build(built, undone.or(() -> CursorCheckpointer.last(built.pageEnds())));
    }

    /** The call has one entity. */
    private Advance gateCommit(Optional<LogRecord> toVerify) {
        if (outcomes.isEmpty()) {
            return delivery.cursorState.gateCommit(Map.of(), Map.of(), toVerify);
        }
        LogRecord newest = records.get(outcomes.size() - 1);
        return delivery.cursorState.gateCommit(
                Map.of(newest.entityNo(), newest.event().version()),
                Map.of(
                        newest.entityNo(),
                        delivery.window.gateBefore(call.slots().get(0))),
                toVerify);
    }

    @Override
    public void committed(Advance checkpoint) {
        if (delivery.commitsGates) {
            delivery.window.acknowledge(call, outcomes, checkpoint.gates());
            return;
        }
        delivery.window.acknowledge(call, outcomes);
        checkpointer.committed(Objects.requireNonNull(content), checkpoint);
    }
}
