// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Decides how many items a consumer claims beyond its threads, and tracks those items until they start. They are given back
 * unless they start within {@link #START_WITHIN}. It reads no clock, and is not thread-safe.
 *
 * @param <I> an item
 */
final class ClaimAhead<I> {

    /** A claim takes as many further first attempts as the threads would finish in this time. */
    private static final long AHEAD = Duration.ofMillis(40).toNanos();

    private static final long START_WITHIN = Duration.ofMillis(100).toNanos();

    /** Larger claims are hardly cheaper per item, and a crash expires all their leases. */
    private static final int MAX_AHEAD = 500;

    private final int concurrency;
    private final long maxBytes;
    private final Function<I, ?> claimOf;

    /** The items that were claimed ahead of the threads at {@link #takenAt}, and have not started. */
    private final Map<Object, I> ahead = new LinkedHashMap<>();

    /** Items that were given back while a thread had their chain. */
    private final Set<I> withdrawn = Collections.newSetFromMap(new IdentityHashMap<>());

    private long takenAt;

    /** The successful calls since the last claim, and the time of all calls. */
    private int successes;

    private long callNanos;
    private long bytesPerItem = 1;

    /** {@code maxBytes} limits the payloads of one claim. */
    ClaimAhead(int concurrency, long maxBytes, Function<I, ?> claimOf) {
        this.concurrency = concurrency;
        this.maxBytes = maxBytes;
        this.claimOf = claimOf;
    }

    /**
     * Returns how many items to claim beyond the threads. The calls since the last claim are the only evidence, so a claim at most
     * doubles.
     *
     * @param idleNanos the time since the last call began
     */
    int further(long idleNanos) {
        long rounds = idleNanos > START_WITHIN ? 0 : AHEAD * successes / Math.max(1, callNanos);
        long fitting = Math.clamp(maxBytes / bytesPerItem - concurrency, 0, MAX_AHEAD);
        return (int) Math.min(Math.min(fitting, 2L * successes), rounds * concurrency);
    }

    /**
     * Records a claim. All its items count as ahead if they exceed the room, or follow others that have not started.
     *
     * @param bytes the size of their payloads
     * @param room how many items can start at once
     */
    void claimed(List<I> items, long bytes, int room, long now) {
        if (isEmpty()) {
            takenAt = now;
            successes = 0;
            callNanos = 0;
            bytesPerItem = 1 + bytes / items.size();
        }
        if (!isEmpty() || items.size() > room) {
            items.forEach(item -> ahead.put(claimOf.apply(item), item));
        }
    }

    void callEnded(boolean succeeded, long nanos) {
        callNanos += nanos;
        successes += succeeded ? 1 : 0;
    }

    boolean isEmpty() {
        return ahead.isEmpty();
    }

    List<I> items() {
        return List.copyOf(ahead.values());
    }

    /** Forgets an item that starts or is given back, and returns whether it was ahead. */
    boolean remove(I item) {
        return ahead.remove(claimOf.apply(item)) != null;
    }

    /** Returns the nanoseconds until the items must be given back. */
    long dueIn(long now) {
        return takenAt + START_WITHIN - now;
    }

    /** Marks an item that was given back while a thread has its chain, so that the thread neither starts nor releases it. */
    void withdraw(I item) {
        withdrawn.add(item);
    }

    boolean isWithdrawn(I item) {
        return withdrawn.contains(item);
    }

    /** Removes the mark when the thread reaches the item, and returns whether it had one. */
    boolean clearWithdrawal(I item) {
        return withdrawn.remove(item);
    }
}
