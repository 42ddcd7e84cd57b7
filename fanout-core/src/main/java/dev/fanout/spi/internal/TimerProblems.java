// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import dev.fanout.EntityRef;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.spi.Causes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The problems of timers, as both stores report them. */
public final class TimerProblems {

    /** How long a timer may be due before the status shows it. */
    public static final Duration OVERDUE_AFTER = Duration.ofMinutes(1);

    /** The status lists at most this many refused timers, and about as many skipped ones. */
    public static final int MAX_LISTED = 20;

    /** How long the status shows a dropped timer. */
    public static final Duration DROPPED_FOR = Duration.ofDays(1);

    /** How long the status shows a skipped timer that is neither scheduled nor cancelled. */
    public static final Duration SKIPPED_FOR = Duration.ofDays(7);

    /** Stands for the skipped timers beyond {@link #MAX_LISTED}, until a listed one is scheduled. */
    public static final Problem MORE_SKIPPED = new Problem(
            "timer_skipped",
            "timers",
            Severity.WARNING,
            "a rebuild has skipped more timers than the status lists",
            "Schedule the missing timers, or rebuild the child with SIDE_EFFECTS, which also repeats its emails.");

    private static final int MAX_SUBJECT = 500;

    private TimerProblems() {}

    /** Describes a timer whose append has failed. */
    public static Problem refused(String key, EntityRef entity, int attempts, String cause) {
        return new Problem(
                "timer_refused",
                subject(new Timers.Key(entity.tenant(), key)),
                Severity.WARNING,
                "timer '" + key + "' of " + entity + " could not fire in " + attempts + " attempt(s)",
                cause,
                "Fix the cause; fanout keeps retrying. To give up, run `fanout cancel-timer`. The view timers lists all"
                        + " refused timers.");
    }

    /** Describes the timer that has been due for the longest time. */
    public static Problem overdue(String key, EntityRef entity, Duration by) {
        return new Problem(
                "timers_overdue",
                "timers",
                Severity.ERROR,
                "timers are overdue by up to " + by.toSeconds() + " s",
                "no node has fired timer '" + key + "' of " + entity
                        + ": none runs a release with timers, they have a backlog, or a transaction holds a lock",
                "Start or upgrade the application. If it runs, end the transaction that has locked the timer or its entity.");
    }

    /** Describes the last dropped timer of each entity type, in the order of the types. */
    public static List<Problem> dropped(List<Timers.Due> claimed, List<Timers.Key> deleted) {
        Map<String, Timers.Timer> last = new TreeMap<>();
        claimed.stream()
                .filter(due -> due.target() == Timers.Target.DELETED
                        && deleted.contains(due.timer().key()))
                .forEach(due -> last.put(due.timer().entity().type(), due.timer()));
        return last.values().stream()
                .map(timer -> new Problem(
                        "timer_dropped",
                        timer.entity().type(),
                        Severity.WARNING,
                        "timer '" + timer.key().name() + "' was dropped, because " + timer.entity()
                                + " was deleted; the log names every dropped timer",
                        "Cancel an entity's timers when you delete it. Schedule an event that must follow a deletion"
                                + " on another entity."))
                .toList();
    }

    /** Describes a timer that a projection asked for during a replay, and that is neither waiting nor has fired. */
    public static Problem skipped(Timers.Key key, EntityRef entity) {
        return new Problem(
                MORE_SKIPPED.kind(),
                subject(key),
                Severity.WARNING,
                "a rebuild did not schedule timer '" + key.name() + "' of " + entity
                        + ", because a replayed event sets no timers, and the timer is neither waiting nor has fired",
                MORE_SKIPPED.remedy() + " If the timer is not needed, run `fanout cancel-timer`.");
    }

    /** Returns the subject of a single timer's problems. */
    public static String subject(Timers.Key key) {
        String subject = key.tenant() + "/" + key.name();
        return Causes.storable(subject.substring(0, Math.min(subject.length(), MAX_SUBJECT)));
    }
}
