// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.handler;

import dev.fanout.Event;

/**
 * A projection that gets each batch in lists of consecutive events, one call for each. As with single events, each call has
 * its own timeout, the engine can stop between calls, and a shared transaction is guarded against deadlocks. The events of a
 * list succeed or fail together, and its failure blames none of them. It MUST override the batch method.
 */
public interface CallGrouping {

    /** Returns whether a list that has {@code size} events, from {@code first} on, also takes {@code next}. Runs no application code. */
    boolean mayJoin(Event first, int size, Event next);

    /** Returns the most events that the lists of one transaction have together. */
    default int eventsPerTransaction() {
        return Integer.MAX_VALUE;
    }
}
