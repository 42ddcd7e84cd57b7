// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

/**
 * What a child did lately, in all its partitions on this node: whether what it drives works. Safe for use by many threads.
 */
public final class Health {

    private long proven;
    private long alarms;
    private boolean suspect;

    /** Nothing has been tried. */
    public Health() {}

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
