// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.HistoryNeededException;
import dev.fanout.Rebuild;
import dev.fanout.StreamSpec;
import dev.fanout.internal.problem.IncompleteRebuilds;
import dev.fanout.internal.retention.HistoryDependents;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Pruning;
import dev.fanout.internal.store.Pruning.Pruned;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Removes old history on the caller's thread, batch by batch, if no child needs it. */
public record HistoryPruning(Storage<?> store) {

    private static final SanitizingLogger LOG = SanitizingLogger.of(HistoryPruning.class);
    private static final int BATCH_SIZE = 10_000;

    /**
     * Removes events older than a given age, and returns their number.
     *
     * @param forced whether to prune even if children need the events
     * @throws HistoryNeededException if children need the events and {@code forced} is false
     */
    public long run(Duration olderThan, boolean forced) {
        Pruning pruning = store.pruning();
        Duration age = olderThan.compareTo(StreamSpec.LONGEST_RETENTION) > 0 ? StreamSpec.LONGEST_RETENTION : olderThan;
        Instant before = store.retention().now().minus(age);
        HistoryDependents dependents = HistoryDependents.read(store);
        Set<String> needing = dependents.needing(pruning.prunable(dependents.streams(), before));
        if (!needing.isEmpty() && !forced) {
            throw new HistoryNeededException(needing);
        }
        long removed = 0;
        Pruned batch = prune(before, 0, needing);
        while (batch.events() > 0) {
            removed += batch.events();
            batch = prune(before, batch.last(), needing);
        }
        if (needing.isEmpty() || removed == 0) {
            LOG.info("pruned history before={} events={}", before, removed);
        } else {
            LOG.warn(
                    "pruned history before={} events={} by force: children={} can't be rebuilt from earlier events",
                    before,
                    removed,
                    needing);
        }
        return removed;
    }

    /** Prunes one batch, and reports the backfills that overlap it: a rebuild checks the history only when it starts. */
    private Pruned prune(Instant before, long after, Set<String> needing) {
        Set<Rebuilding> overlapping = new LinkedHashSet<>(backfills(needing));
        Pruned batch = store.pruning().prune(before, after, BATCH_SIZE);
        if (batch.events() > 0) {
            overlapping.addAll(backfills(needing));
            overlapping.forEach(rebuild -> IncompleteRebuilds.report(
                    store,
                    rebuild,
                    "its history was pruned by force during the rebuild",
                    IncompleteRebuilds.Supply.PRUNED));
        }
        return batch;
    }

    private List<Rebuilding> backfills(Set<String> children) {
        return store.leases().survey().layout().rebuilds().stream()
                .filter(rebuild -> children.contains(rebuild.child())
                        && rebuild.form() != Rebuild.Form.DRILL
                        && rebuild.state() == Rebuild.State.FILLING)
                .toList();
    }
}
