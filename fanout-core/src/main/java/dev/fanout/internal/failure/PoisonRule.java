// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

import dev.fanout.internal.failure.FailureState.Fact;
import java.util.Set;

/**
 * Decides whether a failure is caused by the event or may be an outage. A failure counts if other events succeed meanwhile,
 * and the event is poison after {@code Settings.attempts} counted failures. {@link #judge} is a pure function, and the
 * constants differ only in their parameters.
 */
@SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
public enum PoisonRule {
    /** Also judges filters. */
    PROJECTION,
    CONSUMER(Parameter.STORE_COUNTS, Parameter.TRANSIENT_NEEDS_NEW_SUCCESS),
    KAFKA(Parameter.WAITS_OUT_TRANSIENT, Parameter.NEEDS_PROBE);

    private enum Parameter {
        /** The store counts and gives up, because items move between consumers. Weak evidence only starts the count. */
        STORE_COUNTS,
        /** The target may have gone down since the last success. */
        TRANSIENT_NEEDS_NEW_SUCCESS,
        /** A dead letter gets no automatic retry, and loses its entity's order. */
        WAITS_OUT_TRANSIENT,
        /** A failure blocks all other events. So each failure counts, and a later event must succeed before the last. */
        NEEDS_PROBE
    }

    /** The further attempts if the only success was in the same batch. By default they add at least a minute. */
    private static final int EXTRA_ATTEMPTS = 3;

    private final Set<Parameter> parameters;

    PoisonRule(Parameter... parameters) {
        this.parameters = Set.of(parameters);
    }

    /** Judges an event's latest failure. {@code limit} is {@code Settings.attempts}. */
    public FailureVerdict judge(FailureState state, int limit) {
        if (state.has(Fact.DECLARED_OUTAGE) || (has(Parameter.WAITS_OUT_TRANSIENT) && state.has(Fact.AUTOMATIC))) {
            return FailureVerdict.UNDECIDED;
        }
        if (state.has(Fact.PERMANENT) || (!has(Parameter.STORE_COUNTS) && isExhausted(state, limit))) {
            return FailureVerdict.POISON;
        }
        return counts(state) ? FailureVerdict.COUNTED : FailureVerdict.UNDECIDED;
    }

    boolean counts(FailureState state) {
        boolean isTransient = state.has(Fact.TRANSIENT);
        return has(Parameter.NEEDS_PROBE)
                || state.has(Fact.SUCCESS_SINCE_LAST)
                || (state.has(Fact.OTHERS_SUCCEED) && !(isTransient && has(Parameter.TRANSIENT_NEEDS_NEW_SUCCESS)))
                || (state.has(Fact.REQUEUED) && (!isTransient || state.has(Fact.SCHEDULED)))
                || (has(Parameter.STORE_COUNTS) && hasWeakEvidence(state, 1));
    }

    private boolean isExhausted(FailureState state, int limit) {
        int counted = state.counted() + (counts(state) ? 1 : 0);
        if (has(Parameter.NEEDS_PROBE)) {
            return counted >= limit && state.has(Fact.SUCCESS_SINCE_LAST);
        }
        // Parking an entity that will be retried anyway needs less evidence, and lets the cursor advance.
        boolean parksEarly = state.has(Fact.AUTOMATIC)
                && (state.has(Fact.RETRIES_BEHIND)
                        || (state.has(Fact.SUCCESS_SINCE_FIRST) && state.attempts() >= limit));
        parksEarly |= state.has(Fact.HOLDS_BARRIER)
                && state.attempts() > 1
                && (state.has(Fact.AUTOMATIC) || state.has(Fact.HAS_SCHEDULE));
        parksEarly |= state.has(Fact.BLAMED_IN_REBUILD) && state.attempts() >= limit;
        // The first failure uses up an attempt too, although no success can have followed it yet.
        return counted + 1 >= limit || parksEarly || hasWeakEvidence(state, limit);
    }

    /** A long quiet time, or a success in the same batch, is weak evidence against the event. */
    private boolean hasWeakEvidence(FailureState state, int attempts) {
        return state.has(Fact.QUIET_TOO_LONG)
                || (state.has(Fact.ALONE_IN_BATCH)
                        && !state.has(Fact.TRANSIENT)
                        && state.attempts() - EXTRA_ATTEMPTS >= attempts);
    }

    private boolean has(Parameter parameter) {
        return parameters.contains(parameter);
    }
}
