// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.ChildSpec;
import dev.fanout.Inspectable;
import dev.fanout.Rebuild.Form;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.Upstream;
import dev.fanout.internal.topology.ChildRegistry;
import dev.fanout.internal.topology.DeclarationMapper;
import dev.fanout.internal.topology.EngineConfig;
import dev.fanout.internal.topology.ProjectionCapabilities;
import dev.fanout.internal.topology.UpstreamChain;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Starts the drills that are due. Each node checks the children that it declares, and the first node starts the drill.
 *
 * @param <T> the store's transaction handle
 */
public record DrillScheduler<T>(Storage<T> store, EngineConfig<T> engineConfig, ChildRegistry<T> childRegistry) {

    private static final SanitizingLogger LOG = SanitizingLogger.of(DrillScheduler.class);
    private static final Duration LONGEST = Duration.ofDays(36_500);
    private static final Duration NEVER = ChronoUnit.FOREVER.getDuration();

    public void run() {
        for (ChildSpec<T> child : childRegistry.all()) {
            if (ProjectionCapabilities.generations(child) instanceof Inspectable<?> generations) {
                Duration every = every(child.name(), generations);
                if (every.compareTo(LONGEST) <= 0 && isDue(child.name(), every) && hasCompleteHistory(child)) {
                    begin(child);
                }
            }
        }
    }

    /** A failure in user code must not abort the rest of the sweep. */
    private static Duration every(String child, Inspectable<?> generations) {
        try {
            Duration every = generations.drillEvery();
            return every.isPositive() ? every : NEVER;
        } catch (RuntimeException broken) {
            LOG.warn("child={} has no drills: drillEvery() returned null or threw", child, broken);
            return NEVER;
        }
    }

    /** Uses the database's clock, which also dated the attachment and the end of the last rebuild. */
    private boolean isDue(String child, Duration every) {
        Instant latest = store.retention().now().minus(every);
        return store.rebuilds()
                        .beginning(child)
                        .filter(began -> !began.at().isAfter(latest))
                        .isPresent()
                && store.rebuilds()
                        .latest(child)
                        .map(last ->
                                last.ended().filter(end -> !end.isAfter(latest)).isPresent())
                        .orElse(true);
    }

    /**
     * Returns whether the history is complete for the child. Events that were pruned, or came through a former parent,
     * would show as false differences. A child attached differently than declared here is left to other nodes.
     */
    private boolean hasCompleteHistory(ChildSpec<T> child) {
        Layout layout = store.leases().survey().layout();
        Layout.Attachment attached = layout.attachment(child.name()).orElse(null);
        if (attached == null) {
            return false;
        }
        UpstreamChain chain = UpstreamChain.to(child, engineConfig, childRegistry, layout);
        return chain.unknown().isEmpty()
                && HistoryGaps.find(store, layout, child.name(), chain).isEmpty()
                && Upstream.roots(attached, store.attachments().all()).size() == 1;
    }

    private void begin(ChildSpec<T> child) {
        try {
            store.rebuilds()
                    .begin(new RebuildRecords.Order(
                            child.name(), Form.DRILL, false, false, DeclarationMapper.epoch(store.platform())));
        } catch (StartRefusedException notNow) {
            LOG.info("no drill of child={} now: {}", child.name(), notNow.getMessage());
        }
    }
}
