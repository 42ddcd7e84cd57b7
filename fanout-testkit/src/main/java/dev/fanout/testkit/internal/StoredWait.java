// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import java.time.Instant;

/**
 * Something in the database that waits for a time.
 *
 * @param name the id of a timer's first event, or else the name of the child
 * @param retries the scheduled retries so far
 * @param at when it is due; for {@link Kind#SCHEDULED}, when it last failed
 */
public record StoredWait(Kind kind, String name, int retries, Instant at) {

    /** What waits. The statement {@code list-waits.sql} repeats the names. */
    public enum Kind {
        TIMER,
        /** A queue item that waits and is not suspended, or a parked entity whose requeue is requested. */
        RETRY,
        /** A parked entity or a dead item, which its child's schedule requeues. */
        SCHEDULED
    }
}
