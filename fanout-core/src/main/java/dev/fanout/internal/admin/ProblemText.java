// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Status;
import java.time.Duration;
import java.util.Locale;

/** Formats the numbers in a problem's text. */
final class ProblemText {

    private ProblemText() {}

    static String count(long number, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
    }

    /** Returns a clause to append to a summary; empty if no event waits. */
    static String backlog(Status.Lag lag) {
        return lag.events() == 0
                ? ""
                : ", " + count(lag.events(), "event") + " waiting for up to " + duration(lag.age());
    }

    static String duration(Duration duration) {
        if (duration.toDays() > 0) {
            return duration.toDays() + "d" + duration.toHoursPart() + "h";
        }
        if (duration.toHours() > 0) {
            return duration.toHours() + "h" + duration.toMinutesPart() + "m";
        }
        if (duration.toMinutes() > 0) {
            return duration.toMinutes() + "m" + duration.toSecondsPart() + "s";
        }
        return duration.toSeconds() > 0 || duration.isZero() ? duration.toSeconds() + "s" : duration.toMillis() + "ms";
    }
}
