// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.Outcome;
import dev.fanout.internal.runtime.AwaitedEventException;
import dev.fanout.internal.store.LogRecord;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The events that a thread has taken from the {@link Dispatcher}. Their entities get no other call until it is released. A
 * call that fails becomes a {@link Failure} first.
 */
public final class Call {

    /** How the dispatcher has chosen the events. */
    enum Kind {
        OLDEST,
        /** A first attempt from further on in the log, because the oldest events all fail. */
        SAMPLE,
        RETRY
    }

    /**
     * A failed call that waits for the worker's decision.
     *
     * @param culprit the slot that the outcome is about, or null if that is unknown
     */
    public record Failure(
            Call call, Outcome outcome, @Nullable Slot culprit, boolean pausesPartition) {}

    final Kind kind;
    final long begun;
    final long failureSequence;
    final List<Slot> slots = new ArrayList<>();
    final Set<EntityQueue> entities = new LinkedHashSet<>();
    private final boolean isIsolated;
    long bytes;

    /** The number of leading slots that are settled. */
    int settled;

    long failedSequence;
    boolean keepsOrder;
    boolean holdsTenant;

    /** The failing tenant whose first attempts the call has, if any. */
    @Nullable
    String failingTenant;

    Call(Kind kind, boolean isIsolated, long begun, long failureSequence) {
        this.kind = kind;
        this.isIsolated = isIsolated;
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

    /** Returns whether the call passes only the events of failing entities. */
    public boolean keepsOrder() {
        return keepsOrder;
    }

    /** Returns whether the call has failed, and the later events of the culprit's tenant must wait for it. */
    public boolean holdsTenant() {
        return holdsTenant;
    }

    public boolean isRetry() {
        return kind == Kind.RETRY;
    }

    /** Returns the failure of the filter, if this call only reports that. */
    public @Nullable Outcome filterFailure() {
        return slots.getFirst().failure;
    }

    /** Returns why the event waits for another release, if this call only reports that. */
    public @Nullable AwaitedEventException awaited() {
        return filterFailure() instanceof Outcome.Failed failed
                        && failed.cause() instanceof AwaitedEventException awaited
                ? awaited
                : null;
    }

    /** Returns the child's failure sequence when this call failed. Other calls may run before the worker handles that. */
    public long failedSequence() {
        return failedSequence;
    }
}
