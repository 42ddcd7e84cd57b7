// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Fanout;
import dev.fanout.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Lets a test skip the wait for timers, delays and retries, on PostgreSQL or a {@code MemoryStore}. */
public final class TestTime {

    private static final Duration LONGEST = Duration.ofDays(36_525);

    private TestTime() {}

    /**
     * Lets time pass for the waiting timers, the delayed events, and the retries of failures of children and consumers. Each retry runs
     * when it becomes due, so one call can make several in a row and then run the fallback. Timers and delayed events that become due
     * run with the next retry, or at the end; call this method again to retry their own failures. It returns when every child has
     * caught up or waits for a later retry, and the running calls of consumers have ended.
     *
     * <p>The application's clock does not change, so a timer that is scheduled meanwhile, also in response to one that fires now,
     * waits for its whole time. Leases and rate limits are not affected. A queue item whose outcome was {@code retry} or {@code unknown}
     * keeps its due time, and is not repeated during the call. After a hundred retry times, ever more of them are combined, so a
     * retry that is due each minute runs a few hundred times in three days.
     *
     * @param by how much time passes; at most 100 years
     * @param fanout a started engine
     * @param others the other started engines on the same database
     * @return the status afterwards
     * @throws AssertionError if a wait takes more than 30 seconds, as it does while a child is paused or a call is blocked
     * @throws IllegalArgumentException if the duration is negative or too long
     */
    public static Status advance(Duration by, Fanout<?> fanout, Fanout<?>... others) {
        if (by.isNegative() || by.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException("time can advance by zero to 100 years, but not by " + by);
        }
        List<Fanout<?>> engines = new ArrayList<>(List.of(others));
        engines.addFirst(fanout);
        engines.forEach(Fanout::start);
        new TimeAdvance(engines).run(by);
        return fanout.status();
    }
}
