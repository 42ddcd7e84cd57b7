// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.Event;
import org.jspecify.annotations.Nullable;

/** Keeps a cursor from passing an event that this node's filter rejects and another release's filter accepts. */
@FunctionalInterface
public interface RejectionGuard {

    /** Allows every rejection. */
    RejectionGuard NONE = () -> (type, event) -> true;

    /** Queries the store. The result is valid only for events that were read before this call. */
    Check begin();

    /** Decides on the rejected events of one batch. */
    @FunctionalInterface
    interface Check {

        /**
         * Returns whether the cursor may pass a rejected event. If not, the partition must wait.
         *
         * @param event the event, or null if only its type counts, or it would have to be upcast first
         * @throws dev.fanout.internal.runtime.AwaitedEventException if the event must be parked
         */
        boolean allows(String type, @Nullable Event event);
    }
}
