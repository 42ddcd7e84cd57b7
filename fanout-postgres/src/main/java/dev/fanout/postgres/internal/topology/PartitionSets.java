// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.topology;

import dev.fanout.internal.store.Layout;
import java.util.ArrayList;
import java.util.List;

/** Maps the column {@code stream.sealed_sets} to the partition sets of a layout. */
public final class PartitionSets {

    private PartitionSets() {}

    /** Returns the stream with these sealed sets. Its remaining partitions are the current set. */
    public static Layout.Stream withSealed(Layout.Stream stream, List<Integer> sealed) {
        List<Integer> sizes = new ArrayList<>(sealed);
        sizes.add(stream.partitions()
                - sealed.stream().mapToInt(Integer::intValue).sum());
        return new Layout.Stream(
                stream.no(),
                stream.name(),
                stream.entityTypes(),
                stream.partitions(),
                stream.lane(),
                stream.partitioner(),
                stream.retention(),
                sizes);
    }
}
