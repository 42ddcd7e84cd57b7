// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec;
import dev.fanout.StreamSpec;
import dev.fanout.testkit.memory.MemoryTransaction;

/**
 * Declares streams that keep each tenant's order, and children with a strict order. {@link Application} adds batches, and
 * {@link OrderChecker} checks every run, with or without this workload.
 */
record OrderWorkload(Options options) implements FeatureWorkload {

    @Override
    public StreamSpec stream(Node node, StreamSpec spec) {
        boolean mayBeSplit = options.partitions() > 1 || options.has(Use.REPARTITIONS);
        return mayBeSplit ? spec.partitioner(StreamSpec.Partitioner.TENANT) : spec;
    }

    @Override
    public ChildSpec<MemoryTransaction> child(Node node, Child child, ChildSpec<MemoryTransaction> spec) {
        return child.isStrict() ? spec.strictOrder() : spec;
    }
}
