// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.internal.failure.CallBudget.Turn;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/** The events of one entity in the {@link Window}, which guards all fields. It has at most one call at a time. */
final class EntityQueue {

    enum State {
        /** No event waits. The entity stays until its settled events are saved. */
        IDLE,
        /** Queued for a call. */
        READY,
        /** In a call that is not released yet. */
        RUNNING
    }

    final long entityNo;
    final String tenant;

    /** The events that wait for a call, in order. */
    final Deque<Slot> waiting = new ArrayDeque<>(2);

    /** The version in the stored gate. */
    long storedVersion;

    /** The highest version that is applied or admitted for a call. */
    long version;

    /** The highest version that is being redelivered from the parked events; 0 for none. */
    long redeliveredVersion;

    /** The number of slots that are not settled, and of those that no checkpoint has stored yet. */
    int unsettled;

    int unsaved;

    State state = State.IDLE;

    /** The call that the entity is running in. */
    @Nullable
    Call call;

    /** The kind of the next call. A redelivery is a retry. */
    Turn turn = Turn.FIRST_ATTEMPT;

    /** The entity's place among the ready ones. */
    long rank;

    EntityQueue(long entityNo, String tenant) {
        this.entityNo = entityNo;
        this.tenant = tenant;
    }

    /** Returns the last event that waits for a call, or is in one and not acknowledged. */
    @Nullable
    Slot lastPending() {
        if (call == null || !waiting.isEmpty()) {
            return waiting.peekLast();
        }
        return call.slots.subList(call.settled, call.slots.size()).reversed().stream()
                .filter(slot -> slot.record.entityNo() == entityNo)
                .findFirst()
                .orElse(null);
    }

    boolean isRequested() {
        return !waiting.isEmpty() && waiting.element().isRequested();
    }
}
