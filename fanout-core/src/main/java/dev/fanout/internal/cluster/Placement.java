// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.internal.store.Leases.Node;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Assigns each resource to the node with the highest score for it (rendezvous hashing; Thaler and Ravishankar, 1998).
 * All nodes compute the same owner from the same list, and a node that joins or leaves moves only its own share.
 *
 * <p>That alone gives three partitions to three different nodes in only two cases of nine. A child's partitions therefore
 * choose in turn among the nodes that still have room, at the price of some more moves. The first has the free choice.
 */
final class Placement {

    private Placement() {}

    /** Returns the resources of a group that a node should own. All nodes MUST list the group in the same order. */
    static List<String> share(List<String> group, List<Node> eligible, long node) {
        List<Long> open = new ArrayList<>(eligible.stream().map(Node::no).toList());
        if (!open.contains(node)) {
            return List.of();
        }
        int least = group.size() / open.size();
        int spare = group.size() % open.size();
        Map<Long, List<String>> shares = new HashMap<>();
        for (String resource : group) {
            List<String> share = shares.computeIfAbsent(owner(resource, open).orElseThrow(), any -> new ArrayList<>());
            share.add(resource);
            spare -= share.size() > least ? 1 : 0;
            int most = spare > 0 ? least + 1 : least;
            open.removeIf(one -> shares.getOrDefault(one, List.of()).size() >= most);
        }
        return shares.getOrDefault(node, List.of());
    }

    static OptionalLong owner(String resource, Collection<Long> nodes) {
        return nodes.stream()
                .max(Comparator.<Long>comparingLong(node -> score(resource, node))
                        .thenComparingLong(node -> node))
                .map(OptionalLong::of)
                .orElse(OptionalLong.empty());
    }

    /** The finalizer of MurmurHash3 (Appleby) over resource and node. */
    private static long score(String resource, long node) {
        long hash = node * 0x9e3779b97f4a7c15L;
        for (byte b : resource.getBytes(StandardCharsets.UTF_8)) {
            hash = (hash ^ b) * 0x100000001b3L;
        }
        hash ^= hash >>> 33;
        hash *= 0xff51afd7ed558ccdL;
        hash ^= hash >>> 33;
        hash *= 0xc4ceb9fe1a85ec53L;
        return hash ^ (hash >>> 33);
    }
}
