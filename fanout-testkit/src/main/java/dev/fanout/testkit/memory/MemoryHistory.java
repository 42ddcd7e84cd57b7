// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.HistoryPage;
import dev.fanout.HistoryPolicy;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.StreamPartition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Reads the stored events of entities. */
record MemoryHistory(MemoryDatabase database, NodeConnection nodeConnection, StoreConfig storeConfig)
        implements History {

    @Override
    public List<Numbered> entities(long from, long to, int limit) {
        return nodeConnection.read(() -> database.entities.numbered(from, to, limit));
    }

    @Override
    public Page read(List<Long> entities, long after, int stream, int limit, long bytes) {
        return nodeConnection.read(() -> database.entities.page(
                entities, after, event -> database.inclusions.has(stream, event), limit, bytes, storeConfig.codec()));
    }

    @Override
    public HistoryPage readEntity(EntityRef entity, long after, int limit, long bytes) {
        return nodeConnection.read(() -> database.entities.page(
                entity, after, limit, bytes, storeConfig.codec(), database.layout.incarnation()));
    }

    @Override
    public Optional<Routed> routed(EntityRef entity, int limit) {
        return nodeConnection.read(() -> {
            List<EventRow> all = List.copyOf(database.entities.history(entity));
            List<EventRow> events = all.subList(Math.max(0, all.size() - limit), all.size());
            Map<Integer, Long> versions = new HashMap<>();
            events.forEach(event -> database.inclusions
                    .streamsOf(event)
                    .forEach(stream -> versions.merge(stream, event.version(), Math::max)));
            return versions.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new Routed(
                            events.getFirst().entityNo(),
                            versions,
                            all.size() < limit ? 0 : events.getFirst().version()));
        });
    }

    @Override
    public Tenants tenantsOf(String type, String id, int limit) {
        return nodeConnection.read(() -> {
            List<String> all = database.entities.tenants();
            List<String> names = all.stream()
                    .limit(limit)
                    .filter(tenant -> database.entities
                            .row(new EntityRef(tenant, type, id))
                            .isPresent())
                    .toList();
            return new Tenants(names, all.size() <= limit);
        });
    }

    @Override
    public Ahead ahead(StreamPartition partition, long from, int limit) {
        return nodeConnection.read(() -> database.log.ahead(partition, from, limit));
    }

    @Override
    public OptionalLong firstAhead(StreamPartition partition, long from, int limit, long entityNo, long after) {
        return nodeConnection.read(() -> database.log.firstAhead(partition, from, limit, entityNo, after));
    }

    @Override
    public Map<Long, Long> unpublished(int stream) {
        return nodeConnection.read(
                () -> EventRow.lowest(database.outbox.events(stream, database.inclusions.of(stream))));
    }

    @Override
    public List<Example> unrouted(int stream, Map<String, Long> joinedFrom) {
        return nodeConnection.read(() -> {
            Layout layout = database.layout.layout();
            Set<String> awaited = new HashSet<>();
            database.inclusions.roots(stream).stream()
                    .flatMap(root -> layout.stream(root).stream())
                    .forEach(root -> awaited.addAll(root.entityTypes()));
            boolean latest = HistoryPolicy.latest()
                    .equals(database.layout.historyPolicies().get(stream));
            long imported = EventRow.last(progressOfImports());
            List<EventRow> found = new ArrayList<>();
            for (EventRow event : database.entities.inserted(0, Integer.MAX_VALUE)) {
                EntityRef entity = event.entity();
                long stateBefore = joinedFrom.entrySet().stream()
                        .filter(joined -> !joined.getKey().equals(entity.type()))
                        .mapToLong(Map.Entry::getValue)
                        .reduce(imported, Math::min);
                if (database.inclusions.has(stream, event)) {
                    awaited.remove(entity.type());
                } else if (awaited.contains(entity.type())
                        && mayBeRoutedByType(event, layout)
                        && !database.entities.row(entity).orElseThrow().deleted()
                        && database.entities.history(entity).stream()
                                .noneMatch(later -> database.inclusions.has(stream, later)
                                        && (latest || later.seq() < stateBefore))) {
                    found.add(event);
                }
            }
            return examples(found);
        });
    }

    @Override
    public List<Example> beforeImports(int stream) {
        return nodeConnection.read(() -> {
            List<EventRow> progress = progressOfImports();
            return examples(database.entities.inserted(0, Integer.MAX_VALUE).stream()
                    .filter(event -> event.seq() < EventRow.last(progress) && database.inclusions.has(stream, event))
                    .filter(event -> progress.stream().noneMatch(step -> isImported(event, step)))
                    .toList());
        });
    }

    /** An import's progress follows its rows, and its header counts their events. */
    private boolean isImported(EventRow event, EventRow step) {
        return event.seq() >= step.seq() - Long.parseLong(step.facts().headers().getOrDefault("events", "0"))
                && event.seq() <= EventRow.last(List.copyOf(database.entities.history(step.entity())));
    }

    private List<EventRow> progressOfImports() {
        return database.entities.inserted(0, Integer.MAX_VALUE).stream()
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
        return nodeConnection.read(() -> database.cursors.gates(child, 0).entrySet().stream()
                .anyMatch(gate ->
                        database.entities.event(gate.getKey(), gate.getValue()).isEmpty()));
    }

    @Override
    public Map<Long, Gap> gaps(int stream, Collection<Long> entities) {
        return nodeConnection.read(() -> {
            Map<Long, Gap> gaps = new HashMap<>();
            entities.forEach(entity -> gap(stream, entity).ifPresent(gap -> gaps.put(entity, gap)));
            return gaps;
        });
    }

    private Optional<Gap> gap(int stream, long entity) {
        List<EventRow> inStream = database.entities.history(entity).stream()
                .filter(event -> database.inclusions.has(stream, event))
                .toList();
        long end = inStream.isEmpty() ? 1 : inStream.getLast().version();
        while (database.entities.event(entity, end - 1).isPresent()) {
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
                end, types, database.erasures.types(later.getFirst().entity().type())));
    }
}
