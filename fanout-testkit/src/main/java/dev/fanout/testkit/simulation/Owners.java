// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.spi.Lease;
import dev.fanout.spi.Leases.Held;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/** Models lease ownership: each resource's highest token and holder, and the times of each node's heartbeats. */
final class Owners {

    private static final long NOBODY = -1;

    private final Verdict verdict;
    private final Map<String, Holder> holders = new HashMap<>();
    private final Map<Long, List<Long>> beats = new HashMap<>();
    private final Map<Long, Long> leaseNanos = new HashMap<>();

    /** Leases that had expired when a call returned and have not been renewed since. */
    private final Set<Lease> runOut = new HashSet<>();

    private record Holder(long token, long node, long times) {}

    Owners(Verdict verdict) {
        this.verdict = verdict;
    }

    void joined(long node, Duration lease, long now) {
        leaseNanos.put(node, lease.toNanos());
        beat(node, now);
    }

    void beat(long node, long now) {
        beats.computeIfAbsent(node, n -> new ArrayList<>()).add(now);
        runOut.removeIf(lease -> lease.node() == node);
    }

    /** Checks the start of a call to an external store. */
    void calling(Lease lease) {
        if (runOut.contains(lease)) {
            verdict.broken(Invariant.SILENCE, lease + " had run out by the end of its last call, and begins another");
        }
    }

    /** Records the end of a call to an external store. */
    void called(Lease lease, long now) {
        if (!isAlive(lease.node(), now + 1)) {
            runOut.add(lease);
        }
    }

    void gone(long node) {
        beats.remove(node);
    }

    /** Checks a lease takeover by a node that read the leases at {@code lookedAt}. */
    void taken(Lease lease, long lookedAt) {
        Holder before = holder(lease.resource());
        if (lease.token() <= before.token()) {
            verdict.broken(Invariant.FENCE, lease + " was given although token " + before.token() + " was before");
        }
        if (before.node() != lease.node() && isAlive(before.node(), lookedAt)) {
            verdict.broken(Invariant.OWNERSHIP, lease + " was taken from node " + before.node() + ", which is alive");
        }
        holders.put(lease.resource(), new Holder(lease.token(), lease.node(), before.times() + 1));
    }

    /**
     * Returns whether a node was alive at a time. Ignores a heartbeat at that exact time, which may have followed the
     * read.
     */
    private boolean isAlive(long node, long at) {
        long lease = leaseNanos.getOrDefault(node, 0L);
        return beats.getOrDefault(node, List.of()).stream().anyMatch(beat -> beat < at && at - beat < lease);
    }

    void released(Lease lease) {
        Holder known = holder(lease.resource());
        if (known.token() == lease.token() && known.node() == lease.node()) {
            holders.put(lease.resource(), new Holder(known.token(), NOBODY, known.times()));
        }
    }

    /**
     * Clears the partition owners of an ended attachment. Tokens may restart, because the sweep deletes the leases of
     * detached children; a stale writer is then recognised by its old attachment.
     */
    void raised(String child, int partitions) {
        for (int partition = 0; partition < partitions; partition++) {
            String resource = resource(child, partition);
            Holder known = holder(resource);
            holders.put(resource, new Holder(0, NOBODY, known.times() + 1));
        }
    }

    /** Checks a write committed under a lease. */
    void wrote(Lease lease) {
        Holder known = holder(lease.resource());
        boolean anothers = known.node() != NOBODY && known.node() != lease.node();
        if (lease.token() < known.token() || (lease.token() == known.token() && anothers)) {
            verdict.broken(Invariant.FENCE, lease + " committed a write although " + known + " had been given");
        }
    }

    boolean holds(Lease lease) {
        Holder known = holder(lease.resource());
        return known.token() == lease.token() && known.node() == lease.node();
    }

    /** Returns how often a resource changed owner. */
    long times(String resource) {
        return holder(resource).times();
    }

    /** Adopts the leases that survived a crash, which can undo a recent takeover. */
    void restored(List<Held> stored) {
        Map<String, Held> left = new HashMap<>();
        stored.forEach(held -> left.put(held.resource(), held));
        holders.replaceAll((resource, known) -> {
            Held held = left.getOrDefault(resource, new Held(resource, OptionalLong.empty(), 0));
            long node = held.node().orElse(NOBODY);
            boolean same = known.token() == held.token() && known.node() == node;
            return same ? known : new Holder(held.token(), node, known.times() + 1);
        });
    }

    static String resource(String child, int partition) {
        return "child/" + child + "/" + partition;
    }

    private Holder holder(String resource) {
        return holders.getOrDefault(resource, new Holder(0, NOBODY, 0));
    }
}
