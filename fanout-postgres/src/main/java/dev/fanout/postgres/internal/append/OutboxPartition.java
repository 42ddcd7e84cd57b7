// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.append;

import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.Layout;

/**
 * Encodes a route for the column {@code outbox.partition}. For a repartitioned stream, the value includes the size of
 * the partition set that the route was computed for. The relay then hashes only rows that name another size, or none
 * (the function {@code reroute} in V14).
 */
public final class OutboxPartition {

    private static final int SIZE_FACTOR = 65_536;

    private OutboxPartition() {}

    public static int of(Route route) {
        Layout.PartitionSet set = route.set();
        return set == null ? route.partition() : set.size() * SIZE_FACTOR + route.partition() - set.first();
    }
}
