// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.util.List;

/**
 * Stores, with a lease, what its owners were doing when they died. The store counts a death when another node takes a lease
 * that was neither released nor revoked, or when the owner is removed. An open note then becomes a crash of its event.
 */
public interface CrashNotes {

    /** The deaths after which a partition runs one event at a time. */
    int DEATHS_TO_ISOLATE = 2;

    /**
     * The record of a lease.
     *
     * @param deaths the deaths since the last {@link #resetDeaths}
     * @param events an event's key for each death during its call
     */
    record Crashes(int deaths, List<String> events) {
        public static final Crashes NONE = new Crashes(0, List.of());
    }

    Crashes crashes(Lease lease);

    /** Notes that a call begins. Throws a {@code FencedException} if the lease is stale. */
    void openNote(Lease lease, String event);

    /** Closes the caller's note, and sets the event's crashes. Accepts a stale lease, whose owner has evidently survived. */
    void closeNote(Lease lease, String event, int crashes);

    /** Sets the deaths to zero, unless the lease is stale. */
    void resetDeaths(Lease lease);
}
