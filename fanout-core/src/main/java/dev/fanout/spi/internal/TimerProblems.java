// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import dev.fanout.EntityRef;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import java.time.Duration;

/** The problems of timers, as both stores report them. */
public final class TimerProblems {

    /** How long a timer may be due before the status shows it. */
    public static final Duration OVERDUE_AFTER = Duration.ofMinutes(1);

    /** The status lists at most this many refused timers. */
    public static final int MAX_LISTED = 20;

    private static final int MAX_SUBJECT = 500;

    private TimerProblems() {}

    /** Describes a timer whose append has failed. */
    public static Problem refused(String key, EntityRef entity, int attempts, String cause) {
        String subject = entity.tenant() + "/" + key;
        return new Problem(
                "timer_refused",
                subject.substring(0, Math.min(subject.length(), MAX_SUBJECT)),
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
}
