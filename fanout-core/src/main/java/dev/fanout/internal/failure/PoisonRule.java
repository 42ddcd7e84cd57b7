// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

import dev.fanout.internal.failure.FailureState.Fact;

/**
 * Decides whether a failure is caused by the event or may be an outage. A failure counts if other events succeed meanwhile,
 * and the event is poison after {@code Settings.attempts} counted failures. {@link #judge} is a pure function.
 */
public enum PoisonRule {
    /**
     * Also judges filters. An entity that fails while no other events arrive is parked after {@code Settings.undecidedFor}.
     * If several fail and none succeeds, that is an outage, and nothing is parked.
     */
    PROJECTION,
    /**
     * The store counts and gives up, because items move between consumers. A transient failure needs a success since the
     * last one, because the target may have gone down meanwhile.
     */
    CONSUMER;

    /** Judges an event's latest failure. {@code limit} is {@code Settings.attempts}. */
    public FailureVerdict judge(FailureState state, int limit) {
        if (state.has(Fact.DECLARED_OUTAGE)) {
            return FailureVerdict.UNDECIDED;
        }
        if (state.has(Fact.PERMANENT) || (this == PROJECTION && isExhausted(state, limit))) {
            return FailureVerdict.POISON;
        }
        return counts(state) ? FailureVerdict.COUNTED : FailureVerdict.UNDECIDED;
    }

    boolean counts(FailureState state) {
        if (this == PROJECTION) {
            return state.has(Fact.OTHERS_SUCCEED);
        }
        boolean isTransient = state.has(Fact.TRANSIENT);
        return state.has(Fact.SUCCESS_SINCE_LAST)
                || state.has(Fact.QUIET_TOO_LONG)
                || (state.has(Fact.OTHERS_SUCCEED) && !isTransient)
                || (state.has(Fact.REQUEUED) && (!isTransient || state.has(Fact.SCHEDULED)));
    }

    private boolean isExhausted(FailureState state, int limit) {
        int counted = state.counted() + (counts(state) ? 1 : 0);
        // Parking an entity that will soon be retried anyway needs less evidence, and lets the cursor advance.
        boolean parksEarly = state.has(Fact.AUTOMATIC)
                && (state.has(Fact.RETRIES_BEHIND)
                        || (state.has(Fact.SUCCESS_SINCE_FIRST) && state.attempts() >= limit));
        parksEarly |= state.has(Fact.HOLDS_BARRIER) && state.attempts() > 1;
        parksEarly |= state.has(Fact.BLAMED_IN_REBUILD) && state.attempts() >= limit;
        // The first failure uses up an attempt too, although no success can have followed it yet.
        return counted + 1 >= limit || parksEarly || state.has(Fact.QUIET_TOO_LONG);
    }
}
