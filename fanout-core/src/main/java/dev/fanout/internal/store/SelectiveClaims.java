// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.internal.store.Claims.Claim;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Claims first attempts and retries separately, so that a consumer decides how much of its time each gets. A
 * <em>retry</em> is an item with a stored cause. A <em>suspect</em> is a retry that may be killing the process: its last
 * lease has expired, and it has two counted failures or a single attempt left.
 */
public interface SelectiveClaims {

    /** The cause of a retry whose delay the handler has chosen. It is never claimed early. */
    String DEFERRED = StoredCauses.DEFERRED;

    /** No later attempt is claimed early. A call that times out may have its effect each time, so repeats need a limit. */
    int MAX_EARLY_ATTEMPT = 32;

    /** What to claim. */
    enum ClaimKind {
        FIRST,
        /** Retries, except suspects. */
        RETRY,
        /** Retries, including at most one suspect per instance. */
        SUSPECT
    }

    /**
     * A claimed retry.
     *
     * @param failures its counted failures
     * @param early the delay that it had left; zero if it was due
     */
    record Retry(int failures, boolean suspect, Duration early) {}

    /**
     * The result of a claim.
     *
     * @param retries describes each of the claims, unless they are first attempts
     * @param nextRetries the time until the next retry can be claimed, for each instance that has one
     * @param inFlightLimits the in-flight limit of each instance
     * @param requeued the instances whose next retry is the first call after a manual requeue or retry
     */
    record Claimed(
            List<Claim> claims,
            Map<Claim, Retry> retries,
            Map<Long, Duration> nextRetries,
            Map<Long, Integer> inFlightLimits,
            Set<Long> requeued) {}

    /**
     * Claims items of one kind, and otherwise acts as {@code Claims.claim}.
     *
     * @param age unless null, a retry without counted failures need not be due if its last failure is older than this
     */
    Claimed claim(List<Long> instances, int most, Duration lease, int attempts, ClaimKind kind, @Nullable Duration age);
}
