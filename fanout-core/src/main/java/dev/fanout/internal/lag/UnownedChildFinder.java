// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.internal.store.Lag.Hosts;
import dev.fanout.internal.store.NodeLiveness;
import dev.fanout.internal.store.NodeLiveness.Observed;
import dev.fanout.internal.store.NodeLiveness.State;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the attached children that no live node can run, from successive readings and this process's monotonic clock.
 * It needs no running node, so a process that only appends gets the same result. Not thread-safe.
 */
final class UnownedChildFinder {

    private final NodeLiveness<Hosts> liveness;
    private List<Observed<Hosts>> latest = List.of();

    UnownedChildFinder(Duration leaseLength) {
        this.liveness = new NodeLiveness<>(
                Hosts::child, Hosts::heartbeats, hosts -> hosts.nodes() == 0 ? leaseLength : hosts.leaseLength());
    }

    void reset() {
        liveness.reset();
    }

    boolean awaitsHeartbeat() {
        return latest.stream().anyMatch(hosts -> hosts.node().nodes() > 0 && hosts.state() == State.CHECKING);
    }

    /**
     * Returns the children whose hosts have been absent, or have sent no heartbeat, for the length of a lease. The wait
     * covers a restart, and a process that has stored its children and not yet joined.
     *
     * @param overdue whether events have waited long enough for a child that its lack of hosts needs no second reading
     */
    Set<String> unowned(List<Hosts> reading, Predicate<String> overdue, long now) {
        latest = liveness.observe(reading, now, now);
        return latest.stream()
                .filter(hosts -> hosts.state() == State.DEAD
                        || (hosts.node().nodes() == 0
                                && overdue.test(hosts.node().child())))
                .map(hosts -> hosts.node().child())
                .collect(Collectors.toSet());
    }
}
