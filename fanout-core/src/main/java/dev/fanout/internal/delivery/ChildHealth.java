// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import java.util.HashSet;
import java.util.Set;

/**
 * What a child did lately, in all its partitions on this node: whether what it drives works. Safe for use by many threads.
 */
public final class ChildHealth {

    /** Up to this many entities may all be poison. More that fail while nothing succeeds are treated as an outage. */
    public static final int FEW = 8;

    /** The entities that have failed since the last success, up to one more than {@link #FEW}. */
    private final Set<Long> failing = new HashSet<>();

    private long lastJoined;
    private long proven;
    private long alarms;
    private boolean suspect;

    /** Nothing has been tried. */
    public ChildHealth() {}

    /** Notes that an entity has begun to fail; returns the number of that alarm. */
    synchronized long alarm() {
        return ++alarms;
    }

    /** How often one has. */
    synchronized long alarms() {
        return alarms;
    }

    /**
     * Notes that what the child drives took something. A call that began before an alarm does not prove that it works since.
     *
     * @param alarmsBefore {@link #alarms()} when the call began
     */
    synchronized void succeeded(long alarmsBefore) {
        proven = Math.max(proven, alarmsBefore);
        suspect = false;
        failing.clear();
    }

    /** Records a failure of an entity. */
    synchronized void failed(long entity, long now) {
        if (failing.size() <= FEW && failing.add(entity)) {
            lastJoined = now;
        }
    }

    /** Records that an entity is no longer retried, although it did not succeed. */
    synchronized void dropped(long entity) {
        // An overflowed set does not know all its members, so only a success may shrink it.
        if (failing.size() <= FEW) {
            failing.remove(entity);
        }
    }

    /** Returns whether at most one entity has failed since the last success. */
    synchronized boolean isSingleFailure() {
        return failing.size() <= 1;
    }

    /** Returns whether only a few entities fail and no other has joined them for so many nanoseconds, as it would in an outage. */
    synchronized boolean isConfinedFor(long nanos, long now) {
        return failing.size() <= FEW && now - lastJoined >= nanos;
    }

    /** Whether something new has failed, and nothing succeeded after that. */
    synchronized boolean isSuspect() {
        return suspect;
    }

    /** Whether a call has succeeded that began after an alarm. */
    synchronized boolean hasWorkedSince(long alarm) {
        return proven >= alarm;
    }

    /**
     * Notes that an event failed. If nothing has succeeded since it first did, what the child drives may be what is broken.
     *
     * @param alarm the number of its first failure
     * @return whether the event is at fault: something has succeeded since it first failed, and nothing new failed after
     *     that
     */
    synchronized boolean isAtFault(long alarm) {
        suspect |= !hasWorkedSince(alarm);
        return !suspect;
    }
}
