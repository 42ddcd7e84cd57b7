// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.Rebuild;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Cursors.Earlier;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.History.Ahead;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks the events of a partition that a child had applied ahead of its cursor before a rebuild. A replay in append
 * order leaves them to the log, so the rebuild waits until they are applied, parked or behind the cursor.
 * <p>An event that the child never applied may hold the cursor forever, and filtered events behind it leave no trace.
 * The wait behind such an event therefore ends after a timeout without progress.
 */
final class PendingReplays {

    private static final SanitizingLogger LOG = SanitizingLogger.of(PendingReplays.class);
    private static final int PAGE = 5_000;

    private final Storage<?> store;
    private final Rebuilding rebuild;
    private final Attachment child;
    private final StreamPartition partition;
    private final Duration timeout;
    private long from;
    private Map<Long, Long> lastMissing = Map.of();
    private long progressAt;

    PendingReplays(
            Storage<?> store, Rebuilding rebuild, Attachment child, StreamPartition partition, Duration timeout) {
        this.store = store;
        this.rebuild = rebuild;
        this.child = child;
        this.partition = partition;
        this.timeout = timeout;
    }

    /** Returns whether the rebuild must keep waiting. */
    boolean remain() {
        if (rebuild.state() == Rebuild.State.FILLING
                && !store.rebuilds().place(rebuild, partition.partition()).through()) {
            return true;
        }
        long cursor = store.cursors().cursor(child, partition.partition()).position();
        from = Math.max(from, cursor);
        while (true) {
            Ahead page = store.history().ahead(partition, from, PAGE);
            Map<Long, Long> missing = missing(page);
            if (!missing.isEmpty()) {
                return !isStalled(missing, cursor);
            }
            if (page.next() - from < PAGE) {
                return false;
            }
            from = page.next();
        }
    }

    /** Returns the applied versions of a page's entities that have yet to reach their earlier ones. */
    private Map<Long, Long> missing(Ahead page) {
        Earlier earlier = store.cursors()
                .earlier(child, partition.partition(), page.versions().keySet());
        Map<Long, Gate> gates = store.cursors().gates(child, earlier.versions().keySet());
        Map<Long, Long> missing = new HashMap<>();
        page.versions().forEach((entity, first) -> {
            long received = earlier.versions().getOrDefault(entity, 0L);
            Gate gate = gates.getOrDefault(entity, Gate.OPEN);
            if (first <= received && gate.version() < received && !gate.parked()) {
                missing.put(entity, gate.version());
            }
        });
        return missing;
    }

    private boolean isStalled(Map<Long, Long> missing, long cursor) {
        long now = store.platform().nanoTime();
        if (!missing.equals(lastMissing)
                || !missing(store.history().ahead(partition, cursor, 1)).isEmpty()
                || !store.rebuilds().isOwned(child.child())) {
            lastMissing = missing;
            progressAt = now;
        }
        boolean stalled = Duration.ofNanos(now - progressAt).compareTo(timeout) > 0;
        if (stalled) {
            LOG.warn(
                    "the rebuild of child={} stops waiting for events behind a failing event of partition={}: fix or discard that event",
                    child.child(),
                    partition.partition());
        }
        return stalled;
    }
}
