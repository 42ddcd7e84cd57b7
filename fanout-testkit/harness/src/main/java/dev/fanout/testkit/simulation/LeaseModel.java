// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases.Held;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/** Models lease ownership: each resource's highest token and holder, and the times of each node's heartbeats. */
final class LeaseModel {

    private static final long NO_OWNER = -1;

    private final ViolationReporter violations;
    private final Map<String, Holder> holders = new HashMap<>();
    private final Map<Long, List<Long>> heartbeats = new HashMap<>();
    private final Map<Long, Long> leaseNanos = new HashMap<>();

    /** Leases that had expired when a call returned. A later heartbeat does not renew them. */
    private final Set<Lease> expired = new HashSet<>();

    /** The last lease taken on each resource, until its node releases it. A revocation does not end it. */
    private final Map<String, Lease> unreleased = new HashMap<>();

    private final Set<Lease> lost = new HashSet<>();

    private record Holder(long token, long node, long ownerChanges) {}

    LeaseModel(ViolationReporter violations) {
        this.violations = violations;
    }

    void joined(long node, Duration lease, long now) {
        leaseNanos.put(node, lease.toNanos());
        heartbeat(node, now);
    }

    void heartbeat(long node, long now) {
        heartbeats.computeIfAbsent(node, n -> new ArrayList<>()).add(now);
    }

    /** Checks the start of a call to an external store. */
    void callStarted(Lease lease) {
        if (expired.contains(lease)) {
            violations.violated(
                    Invariant.SILENCE, lease + " expired during the previous call, but another call started");
        }
    }

    /** Records the end of a call to an external store. */
    void callEnded(Lease lease, long now) {
        if (!isAlive(lease.node(), now + 1)) {
            expired.add(lease);
        }
    }

    void nodeRemoved(long node) {
        heartbeats.remove(node);
        unreleased.values().stream().filter(lease -> lease.node() == node).forEach(lost::add);
    }

    /** Checks a lease takeover by a node that read the leases at {@code lookedAt}. */
    void taken(Lease lease, long readAt) {
        Holder before = holder(lease.resource());
        if (lease.token() <= before.token()) {
            violations.violated(Invariant.FENCE, lease + " was granted after token " + before.token());
        }
        if (before.node() != lease.node() && isAlive(before.node(), readAt)) {
            violations.violated(
                    Invariant.OWNERSHIP, lease + " was taken from node " + before.node() + ", which is alive");
        }
        holders.put(lease.resource(), new Holder(lease.token(), lease.node(), before.ownerChanges() + 1));
        // A database crash can undo a token, which is then granted again.
        expired.remove(lease);
        Lease previous = unreleased.put(lease.resource(), lease);
        if (previous != null && previous.node() != lease.node()) {
            lost.add(previous);
        }
    }

    /** Returns whether a takeover or a crash ended a lease, so that the next owner did not wait for its worker. */
    boolean wasLost(Lease lease) {
        return lost.contains(lease);
    }

    /**
     * Returns whether a node was alive at a time. Ignores a heartbeat at that exact time, which may have followed the
     * read.
     */
    boolean isAlive(long node, long at) {
        long lease = leaseNanos.getOrDefault(node, 0L);
        return heartbeats.getOrDefault(node, List.of()).stream().anyMatch(beat -> beat < at && at - beat < lease);
    }

    /** Records a release. After a revocation, the owner releases the lease under the raised token. */
    void released(Lease lease) {
        unreleased.computeIfPresent(lease.resource(), (resource, held) -> held.node() == lease.node() ? null : held);
        Holder known = holder(lease.resource());
        if (known.token() <= lease.token() && known.node() == lease.node()) {
            holders.put(lease.resource(), new Holder(known.token(), NO_OWNER, known.ownerChanges()));
        }
    }

    /**
     * Clears the partition owners of an ended attachment. Tokens may restart, because the sweep deletes the leases of
     * detached children; a stale writer is then recognised by its old attachment.
     */
    void clearOwners(String child, int partitions) {
        for (int partition = 0; partition < partitions; partition++) {
            String resource = resource(child, partition);
            Holder known = holder(resource);
            holders.put(resource, new Holder(0, NO_OWNER, known.ownerChanges() + 1));
        }
    }

    /** Checks a write committed under a lease. */
    void wrote(Lease lease) {
        Holder known = holder(lease.resource());
        boolean ownedByOther = known.node() != NO_OWNER && known.node() != lease.node();
        if (lease.token() < known.token() || (lease.token() == known.token() && ownedByOther)) {
            violations.violated(Invariant.FENCE, lease + " committed a write although " + known + " holds the lease");
        }
    }

    boolean holds(Lease lease) {
        Holder known = holder(lease.resource());
        return known.token() == lease.token() && known.node() == lease.node();
    }

    /** Returns how often a resource changed owner. */
    long ownerChanges(String resource) {
        return holder(resource).ownerChanges();
    }

    /** Adopts the leases that survived a crash, which can undo a recent takeover. */
    void restored(List<Held> stored) {
        lost.addAll(unreleased.values());
        Map<String, Held> surviving = new HashMap<>();
        stored.forEach(held -> surviving.put(held.resource(), held));
        holders.replaceAll((resource, known) -> {
            Held held = surviving.getOrDefault(resource, new Held(resource, OptionalLong.empty(), 0));
            long node = held.node().orElse(NO_OWNER);
            boolean same = known.token() == held.token() && known.node() == node;
            return same ? known : new Holder(held.token(), node, known.ownerChanges() + 1);
        });
    }

    static String resource(String child, int partition) {
        return "child/" + child + "/" + partition;
    }

    private Holder holder(String resource) {
        return holders.getOrDefault(resource, new Holder(0, NO_OWNER, 0));
    }
}
