// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Event;
import dev.fanout.internal.store.Tenants;
import java.util.List;

/** Implements {@link Tenants} in memory. */
final class MemoryTenants implements Tenants {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final StoreConfig storeConfig;

    MemoryTenants(MemoryDatabase database, NodeConnection nodeConnection, StoreConfig storeConfig) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.storeConfig = storeConfig;
    }

    @Override
    public List<Event> read(int stream, String tenant, long after, int limit, long bytes) {
        return nodeConnection.read(() ->
                LogTable.upTo(database.log.ofTenant(stream, tenant, after), limit, bytes).stream()
                        .map(logRow -> logRow.event()
                                .event(storeConfig.codec(), logRow.tenantSequence())
                                .in(database.layout.incarnation()))
                        .toList());
    }
}
