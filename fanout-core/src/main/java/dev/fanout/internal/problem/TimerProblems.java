// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import dev.fanout.EntityRef;
import dev.fanout.Status.Problem;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.RemedyTemplate;
import dev.fanout.internal.store.Timers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The problems of timers, as both stores report them. */
public final class TimerProblems {

    /** How long a timer may be due before the status shows it. */
    public static final Duration OVERDUE_AFTER = Duration.ofMinutes(1);

    /** The status lists at most this many refused timers. */
    public static final int MAX_LISTED = 20;

    /** How long the status shows a dropped timer. */
    public static final Duration DROPPED_FOR = Duration.ofDays(1);

    /** The kind of {@link #skipped}. */
    public static final String SKIPPED = ProblemKind.TIMER_SKIPPED.id();

    private static final int MAX_SUBJECT = 500;

    private TimerProblems() {}

    /** Describes a timer whose append has failed. */
    public static Problem refused(String key, EntityRef entity, int attempts, String cause) {
        return ProblemKind.TIMER_REFUSED.problem(
                subject(new Timers.Key(entity.tenant(), key)),
                "timer '" + key + "' of " + entity + " could not fire in " + attempts + " attempt(s)",
                cause,
                "Fix the cause; fanout keeps retrying. Only if losing the timer is acceptable, run `fanout cancel-timer"
                        + RemedyText.tenantOption(entity) + " " + RemedyText.argument(key)
                        + "`.");
    }

    /** Describes the timer that has been due for the longest time. */
    public static Problem overdue(String key, EntityRef entity, Duration by) {
        return ProblemKind.TIMERS_OVERDUE.problem(
                "timers",
                "timers are overdue by up to " + by.toSeconds() + " s",
                "no node has fired timer '" + key + "' of " + entity
                        + ": none runs, they have a backlog, or a transaction holds a lock",
                "Start the application. If it runs, end the transaction that locks the timer or its entity.");
    }

    /** Describes the last dropped timer of each entity type, in the order of the types. */
    public static List<Problem> dropped(List<Timers.Due> claimed, List<Timers.Key> deleted) {
        Map<String, Timers.Timer> last = new TreeMap<>();
        claimed.stream()
                .filter(due -> due.target() == Timers.Target.DELETED
                        && deleted.contains(due.timer().key()))
                .forEach(due -> last.put(due.timer().entity().type(), due.timer()));
        return last.values().stream()
                .map(timer -> ProblemKind.TIMER_DROPPED.problem(
                        timer.entity().type(),
                        "timer '" + timer.key().name() + "' was dropped, because " + timer.entity()
                                + " was deleted; the nodes' logs name every dropped timer",
                        "Cancel an entity's timers when you delete it. Schedule an event that must follow a deletion"
                                + " on another entity. Then run `fanout resolve timer_dropped "
                                + RemedyText.argument(timer.entity().type()) + "`."))
                .toList();
    }

    /** Describes a child whose timer calls were ignored for events that it may never have received. */
    public static Problem skipped(String child) {
        return ProblemKind.TIMER_SKIPPED.problem(
                child,
                "a rebuild ignored the handler's calls to schedule or cancel timers, for events that it may have missed before",
                "Schedule and cancel the timers from your own data, then run `fanout resolve timer_skipped "
                        + RemedyTemplate.CHILD + "`.");
    }

    private static String subject(Timers.Key key) {
        String subject = key.tenant() + "/" + key.name();
        return Causes.storable(subject.substring(0, Math.min(subject.length(), MAX_SUBJECT)));
    }
}
