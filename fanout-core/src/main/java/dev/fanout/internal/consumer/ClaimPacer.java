// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.store.Platform;
import java.time.Duration;

/** Decides how many first attempts one consumer claims at a time, and when it polls. Not thread-safe. */
final class ClaimPacer {

    /** Larger claims are no cheaper per item. */
    private static final int MAX_CLAIM = 1_000;

    /** The target time for handling one claim, during which other consumers cannot take its items. */
    private static final Duration FAST_CLAIM = Duration.ofMillis(200);

    private static final Duration SLOW_CLAIM = Duration.ofSeconds(1);

    private static final Duration FIRST_POLL = Duration.ofMillis(10);

    /** After this many empty claims, the backoff has reached the poll interval. */
    private static final int QUIET = 20;

    /** The time to the next poll while the {@link QueuePoller} polls for this consumer. */
    private static final long NO_POLL = Duration.ofDays(1).toNanos();

    private final int concurrency;
    private final Duration poll;
    private final Backoff idleBackoff;

    private int claimSize;
    private long claimedAt;
    private boolean lastClaimWasFull;
    private boolean hasSettled;
    private int emptyClaims;

    /** Whether the last claim found nothing, with no item in flight. */
    private boolean idle = true;

    /** When to look for the items of other processes. An earlier step claims only if this process knows a reason. */
    private long pollAt;

    ClaimPacer(int concurrency, Duration poll, Platform platform) {
        this.concurrency = concurrency;
        this.poll = poll;
        this.idleBackoff = new Backoff(platform, FIRST_POLL, poll);
        this.claimSize = concurrency;
        this.pollAt = platform.nanoTime();
    }

    int claimSize() {
        return claimSize;
    }

    /** Returns the nanoseconds until the next poll. */
    long pollIn(long now) {
        return pollAt - now;
    }

    void pollAt(long time) {
        pollAt = time;
    }

    /** Returns whether the last claims found nothing, with no item in flight. */
    boolean isQuiet() {
        return idle && emptyClaims > 0;
    }

    /** Records that the store has settled some items. */
    void settled() {
        hasSettled = true;
    }

    /** Records a claim that found nothing. */
    void foundNothing(long now, boolean polled, boolean hasItemsInFlight) {
        claimedAt = now;
        hasSettled = false;
        idle = !hasItemsInFlight;
        resetClaimSize();
        // Another process may hold the instance, and is not notified of the items that this one has enqueued.
        emptyClaims = !polled && idle ? 1 : Math.min(QUIET, emptyClaims + 1);
        pollAt = now + pollAfter(emptyClaims);
    }

    /** Records a claim that found items. */
    void found(long now, boolean polled, boolean wasFull, boolean enqueuesHere) {
        claimedAt = now;
        hasSettled = false;
        idle = false;
        lastClaimWasFull = wasFull;
        emptyClaims = enqueuesHere ? QUIET : 0;
        long nextPoll = now + pollAfter(emptyClaims + 1);
        pollAt = polled || nextPoll - pollAt < 0 ? nextPoll : pollAt;
    }

    /** Leaves some of the next items to other consumers. */
    void resetClaimSize() {
        claimSize = concurrency;
        lastClaimWasFull = false;
    }

    /** Returns the nanoseconds to the next poll. The consumer itself polls only sooner than the poll interval. */
    private long pollAfter(int empty) {
        boolean isRegular =
                empty >= QUIET || FIRST_POLL.multipliedBy(1L << (empty - 1)).compareTo(poll) >= 0;
        return isRegular ? NO_POLL : idleBackoff.delay(empty).toNanos();
    }

    /**
     * Adapts the claim size to the handler's speed. It grows only after a full claim, some of whose items are
     * settled: anything else says nothing about speed.
     */
    void adjustClaimSize(long now) {
        long sinceLast = now - claimedAt;
        if (lastClaimWasFull && hasSettled && sinceLast < FAST_CLAIM.toNanos()) {
            claimSize = Math.min(MAX_CLAIM, claimSize * 2);
        } else if (sinceLast > SLOW_CLAIM.toNanos()) {
            claimSize = Math.max(concurrency, claimSize / 2);
        }
    }
}
