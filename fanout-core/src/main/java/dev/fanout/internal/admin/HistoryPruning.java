// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.ChildSpec.Kind;
import dev.fanout.HistoryNeededException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.spi.Attachments;
import dev.fanout.spi.History;
import dev.fanout.spi.History.Pruned;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Store;
import dev.fanout.spi.Upstream;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Removes old history on the caller's thread, batch by batch, if no child needs it. */
public final class HistoryPruning {

    private static final SanitizingLogger LOG = SanitizingLogger.of(HistoryPruning.class);
    private static final int BATCH_SIZE = 10_000;

    private final Store<?> store;

    public HistoryPruning(Store<?> store) {
        this.store = store;
    }

    /**
     * Removes events older than a given age, and returns their number.
     *
     * @param forced whether to prune even if children need the events
     * @throws HistoryNeededException if children need the events and {@code forced} is false
     */
    public long run(Duration olderThan, boolean forced) {
        History history = store.history();
        Duration age = olderThan.compareTo(StreamSpec.LONGEST_RETENTION) > 0 ? StreamSpec.LONGEST_RETENTION : olderThan;
        Instant before = store.retention().now().minus(age);
        Set<String> needing = needing(history, before);
        if (!needing.isEmpty() && !forced) {
            throw new HistoryNeededException(needing);
        }
        long removed = 0;
        Pruned batch = history.prune(before, 0, BATCH_SIZE);
        while (batch.events() > 0) {
            removed += batch.events();
            batch = history.prune(before, batch.last(), BATCH_SIZE);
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

    /** Excludes queues: they are never rebuilt from the history, and pruning keeps their pending items. */
    private Set<String> needing(History history, Instant before) {
        Layout layout = store.leases().survey().layout();
        List<Attachments.Stored> all = store.attachments().all();
        Set<String> queues = all.stream()
                .filter(child -> child.attachment().kind().equals(Kind.QUEUE.name()))
                .map(child -> child.attachment().child())
                .collect(Collectors.toSet());
        Map<String, Set<Integer>> roots = new TreeMap<>();
        layout.attachments().stream()
                .filter(child -> child.target().isEmpty() && !queues.contains(child.declared()))
                .forEach(child -> roots.put(child.declared(), Upstream.roots(child, all)));
        Set<Integer> concerned =
                history.prunable(roots.values().stream().flatMap(Set::stream).collect(Collectors.toSet()), before);
        Set<String> needing = new TreeSet<>(roots.keySet());
        needing.removeIf(child -> Collections.disjoint(concerned, roots.get(child)));
        return needing;
    }
}
