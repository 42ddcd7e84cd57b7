// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.FanoutListener;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.topology.Announcements;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reports, once per change, the attached children that no live node can run. Waits one lease length first, because a
 * process stores its children before it joins, and a restarting process is briefly absent. Not thread-safe.
 */
public final class UnownedChildMonitor {

    private final long gracePeriod;
    private final FanoutListener listener;
    private final Map<String, Long> since = new HashMap<>();
    private final Set<String> reported = new HashSet<>();

    public UnownedChildMonitor(Duration gracePeriod, FanoutListener listener) {
        this.gracePeriod = gracePeriod.toNanos();
        this.listener = listener;
    }

    public void compare(Layout layout, List<Node> alive, long now) {
        Set<String> unowned = layout.attachments().stream()
                .filter(child -> !child.paused() && isUnowned(NodeCapabilities.requiredToRun(child, layout), alive))
                .map(Layout.Attachment::declared)
                .collect(Collectors.toSet());
        since.keySet().retainAll(unowned);
        reported.retainAll(unowned);
        for (String child : unowned) {
            if (now - since.computeIfAbsent(child, _ -> now) >= gracePeriod && reported.add(child)) {
                listener.unowned(child);
            }
        }
    }

    private static boolean isUnowned(Set<String> needs, List<Node> alive) {
        return alive.stream().noneMatch(node -> Announcements.hasAll(node, needs));
    }
}
