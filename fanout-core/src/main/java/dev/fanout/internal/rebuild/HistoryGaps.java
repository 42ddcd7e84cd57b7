// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.HistoryPolicy;
import dev.fanout.internal.retention.HistoryRules;
import dev.fanout.internal.topology.UpstreamChain;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.HistoryPolicies;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Determines whether pruning keeps a rebuild from reproducing a child's store. */
final class HistoryGaps {

    private HistoryGaps() {}

    /**
     * Returns why a rebuild would be incomplete. A window counts before it has removed anything, so that a rebuild does not
     * work in a test and then fail in production.
     */
    static Optional<String> find(Store<?> store, Layout layout, String child, UpstreamChain chain) {
        int root = layout.stream(chain.root()).map(Layout.Stream::no).orElse(-1);
        HistoryRules rules = HistoryRules.read(store);
        Optional<Duration> window = rules.window(root);
        Instant pruned = store.history().pruned().get(root);
        if (window.isPresent()) {
            return Optional.of("stream '" + chain.root() + "' has a history window of "
                    + HistoryPolicy.window(window.get()) + ", so older events are pruned from its history");
        }
        if (pruned != null) {
            return Optional.of("events before " + pruned + " were pruned from its history");
        }
        if (rules.wereEverSet() && !chain.filters().isEmpty() && lacksAppliedEvents(store, layout, child)) {
            return Optional.of(
                    "the history policy 'latest' has pruned events that it applied, and kept newer ones that its"
                            + " filter rejects or that it has missed");
        }
        return Optional.empty();
    }

    private static boolean lacksAppliedEvents(Store<?> store, Layout layout, String child) {
        return HistoryPolicies.of(store)
                .flatMap(policies -> layout.attachment(child).map(policies::lacksAppliedEvents))
                .orElse(false);
    }
}
