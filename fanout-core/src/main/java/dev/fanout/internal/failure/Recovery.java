// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

import dev.fanout.internal.runtime.Deadline;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A run of successful retries, which makes a child's other parked entities due early. Thread-safe. */
public final class Recovery {

    private static final Duration RECOVERY_POLL = Duration.ofMillis(250);

    /** After this long without a successful retry, the next one is a new sign that an outage has ended. */
    private static final Duration RECOVERY_GAP = Duration.ofSeconds(10);

    private @Nullable Deadline pause;
    private long began;
    private long staleUntil;
    private int retries = -1;

    /** Records a success, and returns whether it needs a step. */
    public synchronized boolean add(int scheduledRetries, long now) {
        boolean continues = pause != null && now - pause.begun() < RECOVERY_GAP.toNanos();
        began = continues ? began : now;
        staleUntil = continues ? staleUntil : now;
        retries = Math.max(retries, scheduledRetries);
        boolean isDue = pause == null || pause.isExpired(now);
        pause = isDue ? new Deadline(now, RECOVERY_POLL) : pause;
        return isDue;
    }

    /** A call that began before the first success may still have met the outage. */
    public synchronized void failed(long callBegun, long now) {
        staleUntil = began - callBegun > 0 ? now + Duration.ofMillis(1).toNanos() : staleUntil;
    }

    /** Returns the schedule that makes entities due after the successes since the last call, or an empty one. */
    public synchronized List<Duration> takeSchedule(long now) {
        Duration since = Duration.ofNanos(Math.min(now - staleUntil, RECOVERY_GAP.toNanos()));
        List<Duration> schedule = retries < 0 ? List.of() : FailurePolicy.earlySchedule(retries, since);
        retries = -1;
        return schedule;
    }
}
