// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.append;

import dev.fanout.EntityRef;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.store.Layout;

/** Assigns entities to partitions. Uses only tenant, type and id, so an entity has one partition in each set. */
public final class PartitionFunction {

    private PartitionFunction() {}

    /** Returns an entity's partition in the stream's current partition set. */
    public static int partition(EntityRef entity, Layout.Stream stream) {
        return stream.partition(entity, stream.currentSet());
    }

    /** Returns an entity's 64-bit hash, which is the same in every process. */
    public static long hash(EntityRef entity) {
        return Layout.Stream.hash(entity, Partitioner.ENTITY);
    }
}
