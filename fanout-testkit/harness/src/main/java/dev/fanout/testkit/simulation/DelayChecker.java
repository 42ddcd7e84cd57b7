// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.simulation.AttachmentModel.PartitionModel;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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

    static Optional<Duration> stored(Storage<?> store) {
        return store.attachments().storedDelay(CHILD).map(Attachments.StoredDelay::delay);
    }

    void taken(Lease lease, Storage<?> store) {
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

    /** Compares a delay that a node has shortened with the nodes that it had seen alive. */
    void adopted(Duration expected, Duration declared, List<Leases.Node> alive) {
        if (declared.compareTo(expected) < 0) {
            alive.forEach(node -> checkShortened(node, declared));
        }
    }

    private void checkShortened(Leases.Node node, Duration delay) {
        Duration needed = declaredBy(node.name());
        if (node.children().contains(CHILD) && needed.compareTo(delay) > 0) {
            violations.violated(
                    Invariant.DELAY, "the delay fell to " + delay + " while " + node.name() + " declares " + needed);
        }
    }
}
