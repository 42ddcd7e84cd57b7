// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.HistoryPolicy;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Implements {@link History} in memory. */
abstract class MemoryHistoryPolicies implements History {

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
        return connection.read(() -> Map.copyOf(tables.rebuilds.compacted()));
    }

    @Override
    public Set<PrunedType> prunedTypes() {
        return connection.read(() -> tables.rebuilds.prunedTypes(tables.erasures));
    }

    @Override
    public List<Example> unrouted(int stream, Map<String, Long> joinedFrom) {
        return connection.read(() -> {
            Layout layout = tables.layout.layout();
            Set<String> awaited = new HashSet<>();
            tables.inclusions.roots(stream).stream()
                    .flatMap(root -> layout.stream(root).stream())
                    .forEach(root -> awaited.addAll(root.entityTypes()));
            boolean latest = HistoryPolicy.latest()
                    .equals(tables.layout.historyPolicies().get(stream));
            long imported = EventRow.last(progressOfImports());
            List<EventRow> found = new ArrayList<>();
            for (EventRow event : tables.entities.inserted(0, Integer.MAX_VALUE)) {
                EntityRef entity = event.entity();
                long stateBefore = joinedFrom.entrySet().stream()
                        .filter(joined -> !joined.getKey().equals(entity.type()))
                        .mapToLong(Map.Entry::getValue)
                        .reduce(imported, Math::min);
                if (tables.inclusions.has(stream, event)) {
                    awaited.remove(entity.type());
                } else if (awaited.contains(entity.type())
                        && mayBeRoutedByType(event, layout)
                        && !tables.entities.row(entity).orElseThrow().deleted()
                        && tables.entities.history(entity).stream()
                                .noneMatch(later -> tables.inclusions.has(stream, later)
                                        && (latest || later.seq() < stateBefore))) {
                    found.add(event);
                }
            }
            return examples(found);
        });
    }

    @Override
    public List<Example> beforeImports(int stream) {
        return connection.read(() -> {
            List<EventRow> progress = progressOfImports();
            return examples(tables.entities.inserted(0, Integer.MAX_VALUE).stream()
                    .filter(event -> event.seq() < EventRow.last(progress) && tables.inclusions.has(stream, event))
                    .filter(event -> progress.stream().noneMatch(step -> isImported(event, step)))
                    .toList());
        });
    }

    /** An import's progress follows its rows, and its header counts their events. */
    private boolean isImported(EventRow event, EventRow step) {
        return event.seq() >= step.seq() - Long.parseLong(step.facts().headers().getOrDefault("events", "0"))
                && event.seq() <= EventRow.last(List.copyOf(tables.entities.history(step.entity())));
    }

    private List<EventRow> progressOfImports() {
        return tables.entities.inserted(0, Integer.MAX_VALUE).stream()
                .filter(event -> event.entity().type().equals(BASELINE_TYPE))
                .toList();
    }

    private static List<Example> examples(List<EventRow> events) {
        Map<List<String>, Example> first = new LinkedHashMap<>();
        events.forEach(event -> first.putIfAbsent(
                List.of(event.entity().type(), event.facts().type()),
                new Example(event.entity(), event.version(), event.seq())));
        return List.copyOf(first.values());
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
                .filter(event -> tables.inclusions.has(stream, event))
                .toList();
        long end = inStream.isEmpty() ? 1 : inStream.getLast().version();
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
        return Optional.of(new Gap(
                end, types, tables.erasures.types(later.getFirst().entity().type())));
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
}
