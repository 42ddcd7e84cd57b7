// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.Event;
import dev.fanout.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one call to a projection.
 *
 * @param outcomes the outcomes up to and including the first that is not an acknowledgement, or until the time ran out
 * @param failedAsWhole whether the call failed as a whole, so that the failure cannot be attributed to one event
 */
public record DeliveryResult(List<Outcome> outcomes, boolean failedAsWhole) {

    /** The result of a call that could not start. */
    public static final DeliveryResult NOT_CALLED = new DeliveryResult(List.of(), false);

    /** Validates the outcomes that a call returned. A missing outcome is a failure of that event. */
    static DeliveryResult of(List<Event> events, @Nullable List<Outcome> returned) {
        List<Outcome> outcomes = returned == null ? List.of() : returned;
        for (int i = 0; i < events.size(); i++) {
            Outcome outcome = i < outcomes.size() ? outcomes.get(i) : null;
            if (outcome == null || !outcome.acknowledged()) {
                Outcome failure = outcome == null ? missingOutcome(events.get(i), outcomes.size()) : outcome;
                return new DeliveryResult(with(outcomes.subList(0, i), failure), false);
            }
        }
        return new DeliveryResult(List.copyOf(outcomes.subList(0, events.size())), false);
    }

    /** Returns the result of a call that failed as a whole. */
    public static DeliveryResult failed(Throwable cause) {
        return new DeliveryResult(List.of(Outcome.failed(cause)), true);
    }

    /** Returns a copy with another cause of failure. */
    DeliveryResult withCause(Throwable cause) {
        return new DeliveryResult(with(outcomes.subList(0, acknowledged()), Outcome.failed(cause)), failedAsWhole);
    }

    /** Returns the number of acknowledged events. */
    public int acknowledged() {
        return failure() == null ? outcomes.size() : outcomes.size() - 1;
    }

    /** Returns the outcome of the first unacknowledged event, or null. */
    public @Nullable Outcome failure() {
        Outcome last = outcomes.isEmpty() ? null : outcomes.getLast();
        return last == null || last.acknowledged() ? null : last;
    }

    private static List<Outcome> with(List<Outcome> prefix, Outcome last) {
        List<Outcome> all = new ArrayList<>(prefix);
        all.add(last);
        return List.copyOf(all);
    }

    private static Outcome missingOutcome(Event event, int outcomeCount) {
        return Outcome.failed(new IllegalStateException("the projection returned " + outcomeCount
                + " outcome(s) and none for event " + event.id() + ": return one outcome for each event, or throw"));
    }
}
