// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.HistoryPolicy;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Lease;
import dev.fanout.spi.internal.HistoryPolicies;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Implements {@link HistoryPolicies} in memory. */
class MemoryHistoryPolicies implements HistoryPolicies {

    private final MemoryDatabase tables;
    private final NodeConnection connection;

    MemoryHistoryPolicies(MemoryDatabase tables, NodeConnection connection) {
        this.tables = tables;
        this.connection = connection;
    }

    @Override
    public Map<Integer, HistoryPolicy> policies() {
        return connection.read(tables.layout::historyPolicies);
    }

    @Override
    public void setPolicy(int stream, HistoryPolicy policy) {
        connection.write(() -> {
            tables.layout.setHistoryPolicy(stream, policy);
            return true;
        });
    }

    @Override
    public Map<Integer, Instant> compacted() {
        return connection.read(tables.rebuilds::compacted);
    }

    @Override
    public List<Unrouted> unrouted(int stream) {
        return connection.read(() -> {
            Layout layout = tables.layout.layout();
            Set<String> awaited = new HashSet<>(
                    layout.stream(stream).map(Layout.Stream::entityTypes).orElse(Set.of()));
            List<EventRow> events = tables.entities.inserted(0, Integer.MAX_VALUE);
            long stateBefore = HistoryPolicy.latest()
                            .equals(tables.layout.historyPolicies().get(stream))
                    ? Long.MAX_VALUE
                    : EventRow.last(events.stream()
                            .filter(event -> event.entity().type().equals(BASELINE_TYPE))
                            .toList());
            Map<List<String>, Unrouted> found = new LinkedHashMap<>();
            for (EventRow event : events) {
                EntityRef entity = event.entity();
                if (event.streams().contains(stream)) {
                    awaited.remove(entity.type());
                } else if (awaited.contains(entity.type())
                        && mayBeRoutedByType(event, layout)
                        && !tables.entities.row(entity).orElseThrow().deleted()
                        && tables.entities.history(entity).stream()
                                .noneMatch(later -> later.streams().contains(stream) && later.seq() < stateBefore)) {
                    found.putIfAbsent(
                            List.of(entity.type(), event.facts().type()), new Unrouted(entity, event.version()));
                }
            }
            return List.copyOf(found.values());
        });
    }

    private static boolean mayBeRoutedByType(EventRow event, Layout layout) {
        return event.streams().stream()
                .anyMatch(no -> layout.stream(no)
                        .map(other ->
                                other.entityTypes().contains(event.entity().type()))
                        .orElse(true));
    }

    @Override
    public boolean lacksAppliedEvents(Attachment child) {
        return connection.read(() -> tables.cursors.gates(child, 0).entrySet().stream()
                .anyMatch(gate ->
                        tables.entities.event(gate.getKey(), gate.getValue()).isEmpty()));
    }

    @Override
    public Map<Long, Gap> gaps(int stream, Collection<Long> entities) {
        return connection.read(() -> {
            Map<Long, Gap> gaps = new HashMap<>();
            entities.forEach(entity -> gap(stream, entity).ifPresent(gap -> gaps.put(entity, gap)));
            return gaps;
        });
    }

    private Optional<Gap> gap(int stream, long entity) {
        List<EventRow> inStream = tables.entities.history(entity).stream()
                .filter(event -> event.streams().contains(stream))
                .toList();
        long end = inStream.isEmpty() ? 1 : inStream.get(inStream.size() - 1).version();
        while (tables.entities.event(entity, end - 1).isPresent()) {
            end--;
        }
        long first = end;
        List<EventRow> later =
                inStream.stream().filter(event -> event.version() >= first).toList();
        if (end == 1 || later.stream().anyMatch(event -> event.facts().deleted())) {
            return Optional.empty();
        }
        Map<String, Long> types = new HashMap<>();
        later.forEach(event -> types.put(event.facts().type(), event.version()));
        return Optional.of(
                new Gap(end, types, tables.erasures.types(later.get(0).entity().type())));
    }

    @Override
    public Routes routes(long after, int limit) {
        return connection.read(() -> {
            List<EventRow> events = tables.entities.inserted(after, limit);
            Map<List<Integer>, Long> first = new LinkedHashMap<>();
            events.forEach(event -> first.putIfAbsent(PolicyPruning.route(event), event.seq()));
            return new Routes(first, Math.max(after, EventRow.last(events)), events.size() == limit);
        });
    }

    @Override
    public Batch prune(Lease lease, Rule rule, Instant now, long after, int limit) {
        return connection.writeAsync(() -> {
            tables.leases.fence(lease);
            return new PolicyPruning(tables, rule, now).prune(after, limit);
        });
    }
}
