// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.ClaimKind;
import dev.fanout.internal.store.Claims.Claimed;
import dev.fanout.internal.store.Claims.Retry;
import dev.fanout.testkit.memory.ClaimTable.UnsettledItem;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Chooses the held items of one call of {@link Claims}, and describes them in its result. */
record RetrySelection(
        ClaimKind kind, int attempts, Instant now, @Nullable Duration age, Claimed result) {

    Duration claimableIn(UnsettledItem entry) {
        boolean early = age != null
                && entry.since().isBefore(now.minus(age))
                && entry.failures() == 0
                && entry.attempts() < Claims.MAX_EARLY_ATTEMPT
                && !entry.cause().equals(Claims.DEFERRED);
        return early || !entry.due().isAfter(now) ? Duration.ZERO : Duration.between(now, entry.due());
    }

    /** Takes the item's failures as {@link Retry#failures} defines them. */
    boolean accepts(UnsettledItem entry, int failures) {
        if (kind == ClaimKind.ANY) {
            return claimableIn(entry).isZero();
        }
        return entry.cause().isEmpty() == (kind == ClaimKind.FIRST)
                && claimableIn(entry).isZero()
                && (!isSuspect(entry, failures)
                        || (kind == ClaimKind.SUSPECT
                                && result.retries().values().stream().noneMatch(Retry::suspect)));
    }

    void claimed(UnsettledItem entry, Claim claim, int failures) {
        if (takesOnlyRetries()) {
            Duration early = entry.due().isAfter(now) ? Duration.between(now, entry.due()) : Duration.ZERO;
            result.retries().put(claim, new Retry(failures, isSuspect(entry, failures), early));
        }
    }

    boolean takesOnlyRetries() {
        return kind == ClaimKind.RETRY || kind == ClaimKind.SUSPECT;
    }

    private boolean isSuspect(UnsettledItem entry, int failures) {
        return entry.cause().equals(ClaimTable.LEASE_EXPIRED) && failures >= Math.min(2, attempts - 1);
    }
}
