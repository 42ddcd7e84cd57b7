// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

import java.util.HashSet;
import java.util.Set;

/**
 * Tracks the recent successes and failures of a child across its partitions on this node, to judge whether its target
 * is up. An instance's filter function has its own, per partition. Thread-safe.
 */
public final class ChildHealth {

    /** Up to this many entities may all be poison. More that fail while nothing succeeds are treated as an outage. */
    public static final int MAX_POISON_ENTITIES = 8;

    /** The entities that have failed since the last success, up to one more than {@link #MAX_POISON_ENTITIES}. */
    private final Set<Long> failing = new HashSet<>();

    private long recoveredThrough;
    private long failureSequence;
    private boolean outageSuspected;
    private long successes;
    private long recoveries;
    private long recoveredAt;

    /** Records a failed call or the first failure of an entity, and returns the failure's sequence number. */
    public synchronized long nextFailureSequence() {
        return ++failureSequence;
    }

    /** Returns the sequence number of the latest first failure. */
    public synchronized long failureSequence() {
        return failureSequence;
    }

    /**
     * Records a successful call. It proves recovery only from failures that preceded its start.
     *
     * @param sequenceAtStart the value of {@link #failureSequence()} when the call began
     */
    synchronized void succeeded(long sequenceAtStart) {
        recoveredThrough = Math.max(recoveredThrough, sequenceAtStart);
        outageSuspected = false;
        successes++;
        failing.clear();
    }

    /** Records a failure of an entity, and returns how many have failed since the last success. */
    public synchronized int failed(long entity) {
        if (failing.size() <= MAX_POISON_ENTITIES) {
            failing.add(entity);
        }
        return failing.size();
    }

    /** Records that an entity is no longer retried, although it did not succeed. */
    synchronized void dropped(long entity) {
        // An overflowed set does not know all its members, so only a success may shrink it.
        if (failing.size() <= MAX_POISON_ENTITIES) {
            failing.remove(entity);
        }
    }

    /** Returns whether at most one entity has failed since the last success. */
    public synchronized boolean isSingleFailure() {
        return failing.size() <= 1;
    }

    /** Records that a retry has succeeded. */
    public synchronized void recovered(long now) {
        recoveries++;
        recoveredAt = now;
    }

    synchronized boolean hasRecoveredSince(long time) {
        return recoveries > 0 && recoveredAt - time >= 0;
    }

    synchronized long recoveries() {
        return recoveries;
    }

    /** Returns the number of successful calls. */
    public synchronized long successes() {
        return successes;
    }

    /** Returns whether a call that began after the given failure has succeeded. */
    synchronized boolean hasSucceededSince(long firstFailure) {
        return recoveredThrough >= firstFailure;
    }

    /**
     * Classifies a failure, and suspects an outage if nothing has succeeded since the event first failed.
     *
     * @param firstFailure the sequence number of the event's first failure
     * @return {@code COUNTED} if a call has succeeded since that failure and no new entity failed after the call
     */
    synchronized FailureVerdict classify(long firstFailure) {
        outageSuspected |= !hasSucceededSince(firstFailure);
        return outageSuspected ? FailureVerdict.UNDECIDED : FailureVerdict.COUNTED;
    }
}
