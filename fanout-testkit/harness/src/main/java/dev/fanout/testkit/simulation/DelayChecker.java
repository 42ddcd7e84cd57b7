// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.DeclaredDelays;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Store;
import dev.fanout.testkit.simulation.AttachmentModel.PartitionModel;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Checks that no rollout shortens a delay that a live node declares, and that each owner keeps the stored delay. */
final class DelayChecker {

    private static final String CHILD = Child.REDELAYED.name();
    private static final String LEASES = "child/" + CHILD + "/";

    private final ViolationReporter violations;
    private final DatabaseClock clock;
    private final Map<String, Duration> declaredByNode = new HashMap<>();

    /** The stored delay when each lease was taken. A change of the delay revokes the leases. */
    private final Map<Lease, Duration> storedByLease = new HashMap<>();

    DelayChecker(ViolationReporter violations, DatabaseClock clock) {
        this.violations = violations;
        this.clock = clock;
    }

    void declare(String node, Duration delay) {
        declaredByNode.put(node, delay);
    }

    Duration declaredBy(String node) {
        return declaredByNode.getOrDefault(node, Duration.ZERO);
    }

    static Optional<Duration> stored(Store<?> store) {
        return store.extension(DeclaredDelays.class)
                .flatMap(delays -> delays.storedDelay(CHILD))
                .map(DeclaredDelays.StoredDelay::delay);
    }

    void taken(Lease lease, Store<?> store) {
        if (lease.resource().startsWith(LEASES)) {
            stored(store).ifPresent(delay -> storedByLease.put(lease, delay));
        }
    }

    /** Checks a delivery from the log. Backfilled and parked events may have become due under a shorter delay. */
    void delivering(AttachmentModel target, Lease lease, Entry entry, boolean replayed) {
        Duration delay = storedByLease.get(lease);
        if (delay == null || replayed || target.isEnded()) {
            return;
        }
        PartitionModel source = target.partitionOf(entry);
        boolean fromLog = source != null
                && entry.position() >= source.startPosition
                && !entry.log().wasRemoved(entry.position())
                && !target.entityModel(entry.entityNo()).wasParked;
        if (fromLog && entry.at().plus(delay).isAfter(clock.latest())) {
            violations.violated(Invariant.DELAY, target + " received " + entry + " within its delay of " + delay);
        }
    }

    /** Wraps a node's store operations, and compares each shortened delay with the nodes that it had seen alive. */
    DeclaredDelays checked(DeclaredDelays delays, Supplier<List<Leases.Node>> alive) {
        return new DeclaredDelays() {
            @Override
            public Optional<StoredDelay> storedDelay(String child) {
                return delays.storedDelay(child);
            }

            @Override
            public boolean adoptDelay(String child, Duration expected, Duration declared) {
                boolean adopted = delays.adoptDelay(child, expected, declared);
                if (adopted && declared.compareTo(expected) < 0) {
                    alive.get().forEach(node -> checkShortened(node, declared));
                }
                return adopted;
            }
        };
    }

    private void checkShortened(Leases.Node node, Duration delay) {
        Duration needed = declaredBy(node.name());
        if (node.children().contains(CHILD) && needed.compareTo(delay) > 0) {
            violations.violated(
                    Invariant.DELAY, "the delay fell to " + delay + " while " + node.name() + " declares " + needed);
        }
    }
}
