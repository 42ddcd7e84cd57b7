// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.HistoryPolicy;
import dev.fanout.internal.retention.HistoryRules;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.topology.UpstreamChain;
import dev.fanout.internal.upcast.Upcasters;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.HistoryPolicies;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Determines whether pruning or a changed stream keeps a rebuild from reproducing a child's store. */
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

    /**
     * Describes the events that the filter accepts, but that were appended before the stream had their entity type. An
     * explicit {@code publish} can look the same, so the result is a warning and never refuses a rebuild.
     */
    static Optional<String> findUnrouted(Store<?> store, int stream, ChildFilter filter, Upcasters upcasters) {
        List<String> types = HistoryPolicies.of(store).stream()
                .flatMap(policies -> policies.unrouted(stream).stream())
                .flatMap(found -> store.log().event(found.entity(), found.version()).stream())
                .map(upcasters::finalType)
                .filter(filter::passesType)
                .distinct()
                .sorted()
                .limit(10)
                .toList();
        return types.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "events such as " + types + " went only to other streams before the child's stream got their"
                                + " entity type, and a rebuild replays only the events of its own stream");
    }

    private static boolean lacksAppliedEvents(Store<?> store, Layout layout, String child) {
        return HistoryPolicies.of(store)
                .flatMap(policies -> layout.attachment(child).map(policies::lacksAppliedEvents))
                .orElse(false);
    }
}
