// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.HistoryPolicy;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Pruning;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Implements {@link Pruning} in memory. */
final class MemoryPruning implements Pruning {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;

    MemoryPruning(MemoryDatabase database, NodeConnection nodeConnection) {
        this.database = database;
        this.nodeConnection = nodeConnection;
    }

    @Override
    public Map<Integer, HistoryPolicy> policies() {
        return nodeConnection.read(database.layout::historyPolicies);
    }

    @Override
    public void setPolicy(int stream, HistoryPolicy policy) {
        nodeConnection.write(() -> {
            database.layout.setHistoryPolicy(stream, policy);
            return true;
        });
    }

    @Override
    public Map<Integer, Instant> compacted() {
        return nodeConnection.read(() -> Map.copyOf(database.rebuilds.compacted()));
    }

    @Override
    public Set<PrunedType> prunedTypes() {
        return nodeConnection.read(() -> database.rebuilds.prunedTypes(database.erasures));
    }

    @Override
    public Routes routes(long after, int limit) {
        return nodeConnection.read(() -> {
            List<EventRow> events = database.entities.inserted(after, limit);
            Map<List<Integer>, Long> first = new LinkedHashMap<>();
            events.forEach(event -> first.putIfAbsent(PolicyPruning.route(event), event.seq()));
            return new Routes(first, Math.max(after, EventRow.last(events)), events.size() == limit);
        });
    }

    @Override
    public Batch prune(Lease lease, Rule rule, Instant now, long after, int limit) {
        return nodeConnection.writeAsync(() -> {
            database.leases.fence(lease);
            return new PolicyPruning(database, rule, now).prune(after, limit);
        });
    }

    /** This store keeps no summary. */
    @Override
    public boolean summarizeLogs() {
        return false;
    }

    /** This store keeps no scans. */
    @Override
    public Progress resume() {
        return new Progress(0, Map.of());
    }

    @Override
    public Set<Integer> prunable(Set<Integer> streams, Instant before) {
        return nodeConnection.read(() -> database.entities
                .old(before)
                .flatMap(event -> event.streams().stream())
                .filter(streams::contains)
                .collect(Collectors.toSet()));
    }

    @Override
    public Pruned prune(Instant before, long after, int limit) {
        return nodeConnection.write(() -> {
            List<EventRow> old = database.prunable(before, after, limit);
            old.forEach(event -> {
                database.entities.remove(event);
                database.rebuilds.pruned(event, before);
            });
            return new Pruned(old.size(), EventRow.last(old));
        });
    }

    @Override
    public Expired expire(Lease lease, Instant before, Set<Integer> needed, long after, int limit) {
        return nodeConnection.writeAsync(() -> {
            database.leases.fence(lease);
            return new HistoryExpiry(database).expire(before, needed, after, limit);
        });
    }

    @Override
    public Map<Integer, Instant> pruned() {
        return nodeConnection.read(() -> database.inclusions.spread(database.rebuilds.pruned()));
    }
}
