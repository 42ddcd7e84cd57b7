// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What a gate does not tell about an event: that a child has given it up, or the state of its item in a queue's instance.
 *
 * @param instance the queue's instance; null for the child itself
 * @param version the event's version; 0 for items that are done, once retention has removed their records
 * @param attempts the handler's stored failures before a fallback; otherwise 0
 * @param at when the event got this state, by the database's clock, if that is stored
 * @param cause the event's last failure, unless its entity was erased
 */
public record EventOutcome(
        @Nullable String instance,
        long version,
        State state,
        int attempts,
        @Nullable Instant at,
        @Nullable String cause) {

    /** In the order of their urgency for an operator. */
    public enum State {
        DEAD,
        /** The instance's filter has parked the entity. */
        PARKED,
        WAITING,
        CLAIMED,
        DISCARDED,
        FELL_BACK,
        DONE;

        /** Returns whether the instance still has the event. */
        public boolean isOpen() {
            return compareTo(DISCARDED) < 0;
        }
    }

    /** Returns the state in lower-case words, such as "fell back after 3 attempts". */
    public String label() {
        return switch (state) {
            case DEAD -> "dead";
            case PARKED -> "parked";
            case WAITING -> cause == null ? "waiting" : "waiting for a retry";
            case CLAIMED -> "claimed";
            case DISCARDED -> "discarded";
            case FELL_BACK ->
                attempts == 0
                        ? "fell back"
                        : "fell back after " + attempts + (attempts == 1 ? " attempt" : " attempts");
            case DONE -> "done";
        };
    }
}
