// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Rate;
import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Target;
import java.time.Duration;
import java.util.List;

/**
 * Stores rate limits, and the schedule on which processes reserve their permits. A store renames and deletes the limits
 * with their child, and deletes an instance's override with the instance.
 */
public interface RateLimitRecords {

    /** A reservation continues the schedule if that ended less than this long ago, so that delays cost no permits. */
    Duration CATCH_UP = Duration.ofMillis(200);

    /** How long a limit counts as throttled after the start of a reservation that had to wait. */
    Duration THROTTLED_FOR = Duration.ofSeconds(5);

    /** The origin of a stored rate. The names are stored. */
    enum Source {
        DECLARED,
        OPERATOR
    }

    /** Reads a number that changes with any stored rate; 0 if there is none. */
    long stamp();

    /** Returns the {@link #stamp()} as of this store's last survey, without a query. */
    long surveyedStamp();

    /** Reads the limits of all attached children, in any order. */
    List<Limit> list();

    /** Stores a rate, in place of one with the same target and source. */
    void put(Target target, Source source, Rate rate);

    /** Deletes a rate, and returns whether there was one. */
    boolean remove(Target target, Source source);

    /**
     * Appends a reservation to a schedule, unless it would start after the horizon. It lasts {@code permits / rate}, and
     * starts when the previous one ends, or now if that was more than {@link #CATCH_UP} ago.
     *
     * <p>A previous reservation at another rate ends one permit of this rate after its start, or after up to {@link
     * #CATCH_UP} if that is longer. If it starts more than {@link #THROTTLED_FOR} from now, its holder will drop it, so
     * it ends after {@link #CATCH_UP}.
     *
     * @param target a child, its rebuild or a single instance
     * @param horizon whole milliseconds
     * @return the time until the reservation starts; negative if it has started. If that exceeds the horizon, nothing is
     *     reserved
     */
    Duration reserve(Target target, Rate rate, int permits, Duration horizon);

    /** Appends a reservation, however late it starts. */
    default Duration reserve(Target target, Rate rate, int permits) {
        return reserve(target, rate, permits, Duration.ofDays(36_500));
    }

    /** Cancels a schedule's last reservation, provided that it started at least {@code age} ago. */
    void cancel(Target target, Duration age);

    /** Deletes schedules whose last reservation ended over a minute ago. */
    void sweep();
}
