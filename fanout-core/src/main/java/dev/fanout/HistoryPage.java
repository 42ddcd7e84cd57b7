// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.List;

/**
 * One page of an entity's history, as of one moment. The history holds every version from {@code oldestVersion} to
 * {@code latestVersion}, unless a {@link HistoryPolicy} has removed some of them.
 *
 * @param events the events of this page, in version order
 * @param oldestVersion the oldest version that is still stored; 0 if nothing was ever appended to the entity, and
 *     {@code latestVersion + 1} if all its events were removed
 * @param latestVersion the entity's current version; 0 if nothing was ever appended to it
 * @see Fanout#history(EntityRef, long, int)
 */
public record HistoryPage(List<Event> events, long oldestVersion, long latestVersion) {

    /** Copies the list. */
    public HistoryPage {
        events = List.copyOf(events);
    }

    /** {@return whether the versions below {@link #oldestVersion()} were removed from the history} */
    public boolean isPruned() {
        return oldestVersion > 1;
    }

    /** {@return whether later events follow this page} */
    public boolean hasMore() {
        return nextAfter() < latestVersion;
    }

    /** {@return the version after which the next page starts} */
    public long nextAfter() {
        return events.isEmpty() ? latestVersion : events.getLast().version();
    }
}
