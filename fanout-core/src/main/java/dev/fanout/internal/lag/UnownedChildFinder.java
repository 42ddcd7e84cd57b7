// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.spi.Distances.Hosts;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds the attached children that no live node can run, from successive readings and this process's monotonic clock.
 * It needs no running node, so a process that only appends gets the same result. Not thread-safe.
 */
final class UnownedChildFinder {

    private final Duration leaseLength;
    private Map<String, Observation> observations = Map.of();

    private record Observation(Hosts hosts, long since) {}

    UnownedChildFinder(Duration leaseLength) {
        this.leaseLength = leaseLength;
    }

    void reset() {
        observations = Map.of();
    }

    /**
     * Returns the children whose hosts have been absent, or have sent no heartbeat, for the length of a lease. The wait
     * covers a restart, and a process that has stored its children and not yet joined.
     *
     * @param overdue whether events have waited long enough for a child that its lack of hosts needs no second reading
     */
    Set<String> unowned(List<Hosts> reading, Predicate<String> overdue, long now) {
        Map<String, Observation> current = new HashMap<>();
        Set<String> unowned = new HashSet<>();
        for (Hosts hosts : reading) {
            Observation before = observations.get(hosts.child());
            Observation observation =
                    before != null && before.hosts().equals(hosts) ? before : new Observation(hosts, now);
            current.put(hosts.child(), observation);
            boolean absent = hosts.nodes() == 0;
            Duration wait = absent ? leaseLength : hosts.leaseLength();
            if (now - observation.since() >= wait.toNanos() || (absent && overdue.test(hosts.child()))) {
                unowned.add(hosts.child());
            }
        }
        observations = current;
        return unowned;
    }
}
