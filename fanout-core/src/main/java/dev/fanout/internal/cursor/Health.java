// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

/**
 * What a child did lately, in all its partitions on this node: whether what it drives works. Safe for use by many threads.
 */
public final class Health {

    private long successes;
    private long alarms;
    private boolean suspect;

    /** Nothing has been tried. */
    public Health() {}

    /** Notes that an entity has begun to fail. */
    synchronized void alarmed() {
        alarms++;
    }

    /** How often one has. */
    synchronized long alarms() {
        return alarms;
    }

    /**
     * Notes that what the child drives took something. A call that began before the last alarm does not prove that it works since.
     *
     * @param alarmsBefore {@link #alarms()} when the call began
     */
    synchronized void succeeded(long alarmsBefore) {
        if (alarms == alarmsBefore) {
            successes++;
            suspect = false;
        }
    }

    /** Whether something new has failed, and nothing succeeded after that. */
    synchronized boolean isSuspect() {
        return suspect;
    }

    /** How often it did, so that one can tell later whether it has since. */
    synchronized long successes() {
        return successes;
    }

    /**
     * Notes that an event failed. If nothing has succeeded since it first did, what the child drives may be what is broken.
     *
     * @param successesBefore how often it had succeeded when the event first failed
     * @return whether the event is at fault: something has succeeded since it first failed, and nothing new failed after
     *     that
     */
    synchronized boolean isAtFault(long successesBefore) {
        suspect |= successes == successesBefore;
        return !suspect;
    }
}
