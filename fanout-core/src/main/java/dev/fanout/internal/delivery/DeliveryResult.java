// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.runtime.Throwables;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a projection said of events that it was handed.
 *
 * @param outcomes of the first so many events, up to the first that is not acknowledged
 * @param whole whether it failed as a whole, so that its outcome says nothing of the event that it stands for
 */
public record DeliveryResult(List<Outcome> outcomes, boolean whole) {

    /** A store that asks to be left alone is not asked thousands of times a second. */
    private static final Duration LEFT_ALONE = Duration.ofMillis(10);

    /** Checks the answers of a call that returned. */
    static DeliveryResult of(List<Event> handed, @Nullable List<Outcome> answered) {
        List<Outcome> outcomes = answered == null ? List.of() : answered;
        for (int i = 0; i < handed.size(); i++) {
            Outcome outcome = i < outcomes.size() ? outcomes.get(i) : null;
            if (outcome == null) {
                return new DeliveryResult(
                        with(outcomes.subList(0, i), unanswered(handed.get(i), outcomes.size())), false);
            }
            if (!outcome.acknowledged()) {
                return new DeliveryResult(List.copyOf(outcomes.subList(0, i + 1)), false);
            }
        }
        return new DeliveryResult(List.copyOf(outcomes.subList(0, handed.size())), false);
    }

    /** Says that the call failed. */
    static DeliveryResult failed(Throwable cause) {
        return new DeliveryResult(List.of(Outcome.failed(cause)), true);
    }

    /** The same, but for another reason of the refusal. */
    DeliveryResult because(Throwable cause) {
        return new DeliveryResult(with(outcomes.subList(0, acknowledged()), Outcome.failed(cause)), whole);
    }

    /** How many were acknowledged. */
    public int acknowledged() {
        return refusal() == null ? outcomes.size() : outcomes.size() - 1;
    }

    /** What was said of the first event that was not acknowledged, if any. */
    public @Nullable Outcome refusal() {
        Outcome last = outcomes.isEmpty() ? null : outcomes.get(outcomes.size() - 1);
        return last == null || last.acknowledged() ? null : last;
    }

    /** Whether it says nothing of the event itself: then the whole partition waits, and no attempt is counted. */
    public static boolean isForAll(@Nullable Outcome refusal) {
        return refusal instanceof Outcome.Retry || refusal instanceof Outcome.Unknown;
    }

    /** How long a projection is left alone that asked for it. */
    public static Duration pause(Outcome.Retry retry) {
        return retry.after().compareTo(LEFT_ALONE) < 0 ? LEFT_ALONE : retry.after();
    }

    /** Whether another attempt can't help: the projection says so, or can't read what is stored. */
    static boolean isHopeless(Outcome refusal) {
        return refusal instanceof Outcome.Park
                || (refusal instanceof Outcome.Failed failed && Throwables.isUnreadable(failed.cause()));
    }

    /** Says why, for people. */
    public static String why(Outcome refusal) {
        if (refusal instanceof Outcome.Park park) {
            return park.why();
        }
        if (refusal instanceof Outcome.Unknown unknown) {
            return "unknown to this release: " + unknown.why();
        }
        return refusal instanceof Outcome.Failed failed ? Throwables.text(failed.cause()) : refusal.toString();
    }

    private static List<Outcome> with(List<Outcome> some, Outcome last) {
        List<Outcome> all = new ArrayList<>(some);
        all.add(last);
        return List.copyOf(all);
    }

    private static Outcome unanswered(Event event, int answers) {
        return Outcome.failed(new IllegalStateException("the projection returned " + answers
                + " outcome(s) and none for event " + event.id() + ": return one outcome for each event, or throw"));
    }
}
