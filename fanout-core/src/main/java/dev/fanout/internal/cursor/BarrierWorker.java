// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.internal.cluster.Resource;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Repartitioning;
import java.time.Duration;

/**
 * Owns a partition that its child may not read yet, because the child is still in an earlier partition set. The owner
 * of the next set's first partition polls the store to pass the barrier; the others do nothing. Passing changes the
 * child's resources, so the reconciler then replaces these workers with cursors.
 */
public final class BarrierWorker implements Worker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(BarrierWorker.class);
    private static final Duration FIRST_PAUSE = Duration.ofMillis(20);

    private final Resource.PartitionResource<?> child;
    private final Repartitioning repartitioning;
    private final Duration longestPause;

    private Duration pause = FIRST_PAUSE;

    /** Creates a worker whose polls back off up to {@code longestPause}. */
    public BarrierWorker(Resource.PartitionResource<?> child, Repartitioning repartitioning, Duration longestPause) {
        this.child = child;
        this.repartitioning = repartitioning;
        this.longestPause = longestPause;
    }

    @Override
    public String name() {
        return child.name();
    }

    @Override
    public NextStep step() {
        Layout.PartitionSet reading = child.reading();
        if (child.partition().partition() != reading.end()) {
            return NextStep.ON_SIGNAL;
        }
        if (repartitioning.pass(child.attachment(), reading.index())) {
            LOG.info(
                    "child={} has finished the old partitions {} to {}",
                    child.attachment().child(),
                    reading.first(),
                    reading.end() - 1);
        }
        Duration doubled = pause.multipliedBy(2);
        pause = doubled.compareTo(longestPause) < 0 ? doubled : longestPause;
        return NextStep.after(pause);
    }
}
