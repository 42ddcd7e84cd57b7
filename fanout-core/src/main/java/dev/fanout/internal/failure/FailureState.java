// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

import java.util.EnumSet;
import java.util.Set;

/**
 * What is known about an event that has just failed. It is the only input of {@link PoisonRule}.
 *
 * @param attempts the failed attempts, including this one
 * @param counted the earlier failures that were {@link FailureVerdict#COUNTED}
 */
public record FailureState(int attempts, int counted, Set<Fact> facts) {

    /** An observation about the failure, or about the other events. */
    public enum Fact {
        DECLARED_OUTAGE,
        PERMANENT,
        TRANSIENT,
        /** The event would get automatic retries after parking. */
        AUTOMATIC,
        /** A call that began after the event's first failure has succeeded. */
        SUCCESS_SINCE_FIRST,
        /** Likewise, and no other event has begun to fail since. */
        OTHERS_SUCCEED,
        /** A call that began after the event's previous failure has succeeded. */
        SUCCESS_SINCE_LAST,
        /** There was too little traffic to decide for all of {@code undecidedFor}. */
        QUIET_TOO_LONG,
        RETRIES_BEHIND,
        /** In a rebuild: the event failed before it too, or a call that began after its first failed one has succeeded. */
        BLAMED_IN_REBUILD,
        /** A repartition waits for the entity, and so do the events whose success could rule out an outage. */
        HOLDS_BARRIER,
        REQUEUED,
        /** A declared schedule has requeued the event. */
        SCHEDULED
    }

    /** Returns this state with a further fact, if that holds. */
    public FailureState with(Fact fact, boolean holds) {
        if (!holds) {
            return this;
        }
        Set<Fact> more = EnumSet.of(fact);
        more.addAll(facts);
        return new FailureState(attempts, counted, more);
    }

    boolean has(Fact fact) {
        return facts.contains(fact);
    }
}
