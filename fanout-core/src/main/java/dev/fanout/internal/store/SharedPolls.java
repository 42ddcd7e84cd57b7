// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Duration;

/**
 * Lets the reconciler's survey replace the periodic polls of idle workers, which saves a statement for each.
 *
 * <p>A worker keeps its own deadline, and only postpones it to one poll interval after the start of a survey that found
 * no work for it. If a survey is late, fails or finds work, the worker polls by itself on time.
 */
public interface SharedPolls {

    /** The poll for timers that are due within a poll interval. Any other number is a lane, whose outbox is scanned. */
    int TIMERS = -1;

    /** A worker does not share a poll that took this long, as behind a long transaction, because it would delay the survey. */
    Duration SLOW_POLL = Duration.ofMillis(25);

    /**
     * Adds a poll to the next survey, once. Does not query the database.
     *
     * @return for how long the worker may postpone this poll; zero or negative if it may not
     */
    Duration share(int poll);
}
