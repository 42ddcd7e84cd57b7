// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Platform;
import java.util.Collections;
import java.util.List;

/** Delivers events to the target of a child. */
public interface BatchDelivery {

    /** The events of one call, in each entity's order, and the means to checkpoint them in the target's transaction. */
    interface Batch {

        List<LogRecord> records();

        default List<Event> events() {
            return records().stream().map(LogRecord::event).toList();
        }

        /** Returns whether the projection takes single events. */
        boolean isPerEvent();

        /** Returns the number of an event's current attempt, from 1. */
        int attempt(Event event);

        TimeSlice slice();

        /** Returns the time since the delivery began, without its waits for the spare connections of the pool. */
        long elapsedNanos();

        /** Loads what {@link #checkpoint} needs. That runs while the delivery holds a connection, and the pool may have no other. */
        void prepareCheckpoint();

        /** Records that the events could not share a transaction, because of a lock conflict. */
        void conflicted();

        /** Builds what the transaction must store for the leading events that the outcomes acknowledge. */
        Advance checkpoint(List<Outcome> outcomes);

        /** Records that the checkpoint that was built last is committed. */
        void committed(Advance checkpoint);
    }

    /**
     * Delivers a batch.
     *
     * @throws Exception if a checkpoint could not be written; no part of it is then stored
     */
    DeliveryResult deliver(Batch batch) throws Exception;

    /**
     * Does a bounded amount of background work between the cursor's steps.
     *
     * @return when to call again
     * @throws Exception if a checkpoint could not be written; no part of it is then stored
     */
    default NextStep runBackgroundWork() throws Exception {
        return NextStep.ON_SIGNAL;
    }

    /** Stores what the calls so far have revealed. The worker calls this before it checkpoints them. */
    default void beforeCheckpoint() {}

    /** Creates, for each partition, a delivery that needs access to the cursor's state. */
    interface Factory {
        <T> BatchDelivery create(
                ChildFilter childFilter,
                CursorState<T> cursorState,
                CursorStoreAccess<T> cursorStoreAccess,
                TimeSlice slice,
                Platform platform);
    }

    /**
     * Returns the delivery for a child stream. It acknowledges every event, because the checkpoint itself publishes
     * them.
     */
    static BatchDelivery forward() {
        return batch -> new DeliveryResult(Collections.nCopies(batch.records().size(), Outcome.applied()), false);
    }
}
