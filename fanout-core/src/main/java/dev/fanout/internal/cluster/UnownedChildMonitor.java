// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.FanoutListener;
import dev.fanout.internal.runtime.SafeLogger;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Leases.Node;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Says, once per change, which attached children no live node can run. Not before the length of a lease: a process stores its
 * children before it joins as a node, and one that is replaced is away for a moment. Not safe for use by many threads.
 */
public final class UnownedChildMonitor {

    private static final SafeLogger LOG = SafeLogger.of(UnownedChildMonitor.class);

    private final long patience;
    private final FanoutListener listener;
    private final Map<String, Long> since = new HashMap<>();
    private final Set<String> told = new HashSet<>();

    public UnownedChildMonitor(Duration patience, FanoutListener listener) {
        this.patience = patience.toNanos();
        this.listener = listener;
    }

    public void compare(Layout layout, List<Node> alive, long now) {
        Set<String> unowned = layout.attachments().stream()
                .filter(child -> !child.paused() && isUnowned(NodeCapabilities.toRun(child, layout), alive))
                .map(Layout.Attachment::declared)
                .collect(Collectors.toSet());
        since.keySet().retainAll(unowned);
        told.retainAll(unowned);
        for (String child : unowned) {
            since.putIfAbsent(child, now);
            if (now - since.getOrDefault(child, now) >= patience && told.add(child)) {
                LOG.warn(
                        "child={} is attached, and no live node can run it: start a process that declares it and knows its events,"
                                + " for a queue with the functions that its instances filter by, after a rebuild beside with a"
                                + " projection that implements Generations, during a rebuild with the children that its events come by,"
                                + " or detach it",
                        child);
                listener.unowned(child);
            }
        }
    }

    private static boolean isUnowned(Set<String> needs, List<Node> alive) {
        return alive.stream().noneMatch(node -> node.children().containsAll(needs));
    }
}
