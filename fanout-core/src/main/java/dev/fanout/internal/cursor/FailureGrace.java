// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Decides for how long the status waits for a partition's next success, before it treats a failure as an outage. If only
 * some events fail, the status would otherwise depend on whether a failure or a checkpoint came last. The time of the last
 * checkpoint cannot replace this, because a handler with {@code maxAttempts} also writes checkpoints in an outage.
 *
 * <p>The grace runs from the last success. It grows with the time for which successes have accompanied the failures, so a
 * sudden outage shows after {@link #SHORTEST}. Times are those of the monotonic clock. Not thread-safe.
 */
final class FailureGrace {

    /** Covers the first failure of a busy handler. */
    private static final long SHORTEST = Duration.ofSeconds(2).toNanos();

    /** The default age at which a backlog is late, so that the status then shows the failure in any case. */
    private static final long LONGEST = Duration.ofSeconds(30).toNanos();

    /** The default of the longest backoff. Failures that are further apart belong to different incidents. */
    private static final long INCIDENT_GAP = Duration.ofMinutes(1).toNanos();

    private OptionalLong succeededAt = OptionalLong.empty();
    private OptionalLong failedAt = OptionalLong.empty();
    private long failingSince;

    void succeeded(long now) {
        succeededAt = OptionalLong.of(now);
    }

    /** Records a failure, and returns the grace that is left. */
    Duration failed(long now) {
        if (failedAt.isEmpty() || now - failedAt.getAsLong() > INCIDENT_GAP) {
            failingSince = now;
        }
        failedAt = OptionalLong.of(now);
        if (succeededAt.isEmpty()) {
            return Duration.ZERO;
        }
        long success = succeededAt.getAsLong();
        // The factor lets the next success take longer than the last one did.
        long grace = Math.min(LONGEST, SHORTEST + 2 * Math.max(0, success - failingSince));
        return Duration.ofNanos(Math.max(0, grace - (now - success)));
    }
}
