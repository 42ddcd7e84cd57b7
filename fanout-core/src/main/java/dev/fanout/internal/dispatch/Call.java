// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.Outcome;
import dev.fanout.internal.delivery.DeliveryResult;
import dev.fanout.internal.failure.CallBudget.Turn;
import dev.fanout.spi.LogRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The events that a thread has taken from the {@link Dispatcher}. Their entities get no other call meanwhile. */
public final class Call {

    final Turn turn;
    final long begun;
    final long failureSequence;
    final List<Slot> slots = new ArrayList<>();
    final List<EntityQueue> entities = new ArrayList<>();
    long bytes;

    /** The number of leading slots that are settled. */
    int settled;

    DeliveryResult result = DeliveryResult.NOT_CALLED;

    @Nullable
    Slot culprit;

    /** Whether the result asks the whole partition to wait. */
    boolean pauses;

    boolean succeeded;
    boolean isIsolated;

    /** Whether the call has taken a sample instead of the oldest entity. */
    boolean isSample;

    Call(Turn turn, long begun, long failureSequence) {
        this.turn = turn;
        this.begun = begun;
        this.failureSequence = failureSequence;
    }

    public List<Slot> slots() {
        return slots;
    }

    public List<LogRecord> records() {
        return slots.stream().map(Slot::record).toList();
    }

    public long begun() {
        return begun;
    }

    /** Returns whether the call has one event, and began while no other was running. */
    public boolean isIsolated() {
        return isIsolated;
    }

    public boolean isRetry() {
        return turn == Turn.RETRY;
    }

    /** Returns whether a completed call has applied an event that had failed before. */
    public boolean isRecovery() {
        return succeeded && isRetry();
    }

    /** Returns the failure of the filter, if this call only reports that. */
    public @Nullable Outcome filterFailure() {
        return slots.get(0).failure;
    }

    /** Returns why a completed call has not settled all its events; null if it only ran out of time. */
    public @Nullable Outcome failure() {
        return result.failure();
    }

    /** Returns the slot that {@link #failure()} is about, or null if that is unknown. */
    public @Nullable Slot culprit() {
        return culprit;
    }
}
