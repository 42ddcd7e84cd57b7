// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.EntityRef;
import dev.fanout.HistoryPage;
import dev.fanout.Settings;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.upcast.Upcasters;

/** Reads the history of an entity, in any process. */
public record EntityHistoryReader(Engine<?> engine) {

    /**
     * Reads the page that follows a version.
     *
     * @throws IllegalArgumentException if {@code after} is negative or {@code limit} is not positive
     */
    public HistoryPage read(EntityRef entity, long after, int limit) {
        if (after < 0) {
            throw new IllegalArgumentException("history of " + entity + " after version " + after
                    + ": versions begin at 1; use 0 to start at the oldest event");
        }
        if (limit < 1) {
            throw new IllegalArgumentException("history of " + entity + " with limit " + limit + ": use at least 1");
        }
        Settings settings = engine.engineConfig().settings();
        HistoryPage stored = engine.requireOpen()
                .history()
                .readEntity(entity, after, Math.min(limit, settings.slabRecords()), settings.slabBytes());
        Upcasters upcasters = engine.engineConfig().upcasters();
        return new HistoryPage(
                stored.events().stream().map(upcasters::upcastOrStored).toList(),
                stored.oldestVersion(),
                stored.latestVersion());
    }
}
