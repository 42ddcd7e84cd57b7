// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.HistoryPolicy;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.UpstreamChain;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Determines which children miss the events that the policy {@code latest} has pruned.
 *
 * <p>That policy declares that an entity's newest event replaces the earlier ones. The declaration covers a child only
 * while it is the policy of the child's stream, or of the nearest stream upstream that has one. The policy of a source
 * also covers the children of an including stream, unless they join entities and so may need a source's earlier states.
 *
 * @param cutoffs the time before which events are missing, by stream number
 * @param policies the current policies, by stream number
 * @param sources the streams that each stream includes
 */
public record CompactedStreams(
        Map<Integer, Instant> cutoffs, Map<Integer, HistoryPolicy> policies, Map<Integer, List<Integer>> sources) {

    /** Reads the current state from a store. */
    public static CompactedStreams read(Storage<?> store) {
        return new CompactedStreams(store.pruning().compacted(), store.pruning().policies(), Inclusions.sources(store));
    }

    /** Returns the time before which a child's history lacks events that its policy promises to keep. */
    public Optional<Instant> missingBefore(Layout layout, Attachment child, boolean joins) {
        int own = UpstreamChain.rootStream(layout, child);
        return keepsOnlyLatest(layout, child)
                ? Optional.empty()
                : Inclusions.roots(own, sources).stream()
                        .filter(root ->
                                joins || root == own || !HistoryPolicy.latest().equals(policies.get(root)))
                        .flatMap(root -> Stream.ofNullable(cutoffs.get(root)))
                        .max(Instant::compareTo);
    }

    /** Returns whether the policy {@code latest} covers a child. */
    boolean keepsOnlyLatest(Layout layout, Attachment child) {
        HistoryPolicy policy = HistoryPolicy.all();
        for (Attachment parent : UpstreamChain.upstream(layout, child)) {
            policy = policies.getOrDefault(parent.stream(), policy);
        }
        return policies.getOrDefault(child.stream(), policy).equals(HistoryPolicy.latest());
    }
}
