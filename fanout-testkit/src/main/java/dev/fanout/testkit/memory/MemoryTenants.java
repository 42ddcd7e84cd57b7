// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Event;
import dev.fanout.spi.Tenants;
import java.util.List;

/** Implements {@link Tenants} in memory. */
final class MemoryTenants implements Tenants {

    private final MemoryDatabase database;
    private final Link link;
    private final Opened opened;

    MemoryTenants(MemoryDatabase database, Link link, Opened opened) {
        this.database = database;
        this.link = link;
        this.opened = opened;
    }

    @Override
    public List<Event> read(int stream, String tenant, long after, int limit, long bytes) {
        return link.read(() -> LogTable.upTo(database.log.ofTenant(stream, tenant, after), limit, bytes).stream()
                .map(row ->
                        row.event().event(opened.codec(), row.tenantSequence()).in(database.layout.incarnation()))
                .toList());
    }
}
