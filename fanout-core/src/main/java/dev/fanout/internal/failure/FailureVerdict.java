// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

/** What {@link PoisonRule} concludes from a failure of application code. */
public enum FailureVerdict {
    /** The failure may be an outage. The event is retried, and the failure does not count. */
    UNDECIDED,
    /** The failure counts against the event, which is retried until it has used up its attempts. */
    COUNTED,
    /** The event is not retried: its entity is parked, or its item is dead. */
    POISON
}
