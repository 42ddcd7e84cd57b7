// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Codec;
import dev.fanout.Entity;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.HistoryPage;
import dev.fanout.Payload;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Appends.Result;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.History.Numbered;
import dev.fanout.internal.store.History.Page;
import dev.fanout.internal.store.LogRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Stores entities, their events and their idempotency keys. */
final class EntityTable {

    private final Map<EntityRef, EntityRow> rows = new HashMap<>();
    private final Map<EntityRef, NavigableMap<Long, EventRow>> events = new HashMap<>();
    private final NavigableMap<Long, EventRow> bySeq = new TreeMap<>();
    private final Map<Long, EntityRef> names = new HashMap<>();
    private final Map<IdempotencyKey, Result.Repeated> keys = new HashMap<>();
    private final Map<EntityRef, Collection<Route>> routesWhenPruned = new HashMap<>();
    private final Map<EntityRef, Long> lastTombstones = new HashMap<>();
    private final UndoLog undoLog;
    private final Sequence numbers;
    private final Sequence inserts;
    private final OutcomeTable outcomes;

    EntityTable(UndoLog undoLog, OutcomeTable outcomes) {
        this.outcomes = outcomes;
        this.undoLog = undoLog;
        this.numbers = undoLog.sequence(1, UndoLog.AHEAD);
        this.inserts = undoLog.sequence(1, UndoLog.AHEAD);
    }

    /** An entity as stored. */
    record EntityRow(long no, long version, OptionalLong sourceVersion, Optional<String> state, boolean deleted) {

        Entity entity(EntityRef ref, Codec codec) {
            return new Entity(ref, version, sourceVersion, state.map(json -> Payload.of(json, codec)), deleted);
        }
    }

    /** An idempotency key, unique per entity. */
    record IdempotencyKey(EntityRef entity, String key) {}

    /** The uncommitted writes of a transaction, or the planned writes of an append. */
    static final class EntityWrites {

        final Map<EntityRef, EntityRow> rows = new HashMap<>();
        final List<EventRow> events = new ArrayList<>();
        final Map<IdempotencyKey, Result.Repeated> keys = new HashMap<>();

        void addAll(EntityWrites more) {
            rows.putAll(more.rows);
            events.addAll(more.events);
            keys.putAll(more.keys);
        }
    }

    Optional<EntityRow> row(EntityRef entity) {
        return Optional.ofNullable(rows.get(entity));
    }

    /** Returns the tenants that have an entity, ascending. */
    List<String> tenants() {
        return rows.keySet().stream().map(EntityRef::tenant).distinct().sorted().toList();
    }

    Optional<Result.Repeated> key(IdempotencyKey key) {
        return Optional.ofNullable(keys.get(key));
    }

    /** Returns an entity's committed events in version order. */
    Collection<EventRow> history(EntityRef entity) {
        return Collections.unmodifiableCollection(events(entity).values());
    }

    Optional<EventRow> event(EntityRef entity, long version) {
        return Optional.ofNullable(events(entity).get(version));
    }

    private NavigableMap<Long, EventRow> events(EntityRef entity) {
        return events.computeIfAbsent(entity, e -> new TreeMap<>());
    }

    Optional<EntityRef> name(long no) {
        return Optional.ofNullable(names.get(no));
    }

    Optional<EventRow> event(long no, long version) {
        return name(no).flatMap(entity -> event(entity, version));
    }

    /** Returns the committed events of the entity with this number, in version order. */
    Collection<EventRow> history(long no) {
        return name(no).map(this::history).orElse(List.of());
    }

    /** Returns old events in insertion order, excluding each entity's latest. */
    Stream<EventRow> old(Instant before) {
        return events.values().stream()
                .flatMap(versions -> versions.values().stream().filter(event -> event.version() < versions.lastKey()))
                .filter(event -> event.occurredAt().isBefore(before))
                .sorted(Comparator.comparingLong(EventRow::seq));
    }

    /** Returns the events that follow a {@code seq}, in insertion order. */
    List<EventRow> inserted(long after, int limit) {
        return bySeq.tailMap(after, false).values().stream().limit(limit).toList();
    }

    Optional<EventRow> withSeq(long seq) {
        return Optional.ofNullable(bySeq.get(seq));
    }

    long lastSeq() {
        return bySeq.isEmpty() ? 0 : bySeq.lastKey();
    }

    /** Deletes an event with its outcomes, and its append's idempotency key if it is that append's first event. */
    void remove(EventRow event) {
        undoLog.put(routesWhenPruned, event.entity(), routes(event.entity()));
        undoLog.remove(bySeq, event.seq());
        outcomes.remove(event.entityNo(), event.version());
        undoLog.remove(events(event.entity()), event.version());
        undoLog.removeIf(keys, key -> key.entity().equals(event.entity()) && isOf(event, key));
    }

    /** Returns the last version of the append whose idempotency key is stored with an event, or 0. */
    long lastVersionOfKey(EventRow event) {
        return keys.entrySet().stream()
                .filter(key -> key.getKey().entity().equals(event.entity()) && isOf(event, key.getKey()))
                .mapToLong(key -> event.version() + key.getValue().events().size() - 1)
                .max()
                .orElse(0);
    }

    private boolean isOf(EventRow event, IdempotencyKey key) {
        Result.Repeated append = keys.get(key);
        return append != null && append.events().getFirst().version() == event.version();
    }

    /** Replaces the content of an entity's events, and deletes its idempotency keys. */
    void rewrite(EntityRef entity, UnaryOperator<NewEvent> change) {
        history(entity).forEach(event -> undoLog.set(event.content(), change.apply(event.facts())));
        undoLog.removeIf(keys, key -> key.entity().equals(entity));
    }

    /** Returns the latest route to each stream that an entity's events were appended to, including pruned events. */
    Collection<Route> routes(EntityRef entity) {
        Map<Integer, Route> latest = new TreeMap<>();
        routesWhenPruned.getOrDefault(entity, List.of()).forEach(route -> latest.put(route.stream(), route));
        history(entity).forEach(event -> event.facts().routes().forEach(route -> latest.put(route.stream(), route)));
        return latest.values();
    }

    Stream<EntityRef> ofTenant(String tenant) {
        return rows.keySet().stream().filter(entity -> entity.tenant().equals(tenant));
    }

    /** Returns the highest entity number. */
    long last() {
        return names.keySet().stream().mapToLong(Long::longValue).max().orElse(0);
    }

    /** Returns the number of events in the history. */
    long events() {
        return events.values().stream().mapToLong(Map::size).sum();
    }

    /** Returns the entities in a number range, in ascending order. */
    List<Numbered> numbered(long from, long to, int limit) {
        return names.entrySet().stream()
                .filter(entry -> entry.getKey() >= from && entry.getKey() <= to)
                .sorted(Map.Entry.comparingByKey())
                .limit(limit)
                .map(entry -> new Numbered(
                        entry.getKey(),
                        entry.getValue(),
                        row(entry.getValue()).map(EntityRow::version).orElse(0L)))
                .toList();
    }

    /** Allocates an entity number. As with a sequence, a rollback leaves a permanent gap. */
    long nextNo() {
        return numbers.next();
    }

    long nextSeq() {
        return inserts.next();
    }

    void commit(EntityWrites entityWrites) {
        entityWrites.rows.forEach((entity, entityRow) -> {
            undoLog.put(rows, entity, entityRow);
            undoLog.put(names, entityRow.no(), entity);
        });
        entityWrites.keys.forEach((key, repeat) -> undoLog.put(keys, key, repeat));
        entityWrites.events.forEach(event -> undoLog.put(events(event.entity()), event.version(), event));
        entityWrites.events.forEach(event -> undoLog.put(bySeq, event.seq(), event));
        entityWrites.events.stream()
                .filter(event -> event.facts().deleted())
                .forEach(event -> undoLog.put(lastTombstones, event.entity(), event.version()));
    }

    /** Returns the version of an entity's last tombstone, even if it was pruned, or 0. */
    long lastTombstone(EntityRef entity) {
        return lastTombstones.getOrDefault(entity, 0L);
    }

    /** Reads a page of events for {@code History.readEntity}. */
    HistoryPage page(EntityRef entity, long after, int limit, long bytes, Codec codec, int incarnation) {
        NavigableMap<Long, EventRow> versions = events.getOrDefault(entity, Collections.emptyNavigableMap());
        List<Event> page = new ArrayList<>();
        long remaining = bytes;
        for (EventRow event : versions.tailMap(after, false).values()) {
            remaining -= event.size();
            if (page.size() == limit || (remaining < 0 && !page.isEmpty())) {
                break;
            }
            page.add(event.event(codec).in(incarnation));
        }
        return new HistoryPage(
                page,
                versions.isEmpty() ? row(entity).map(row -> row.version() + 1).orElse(0L) : versions.firstKey(),
                row(entity).map(EntityRow::version).orElse(0L));
    }

    /** Reads a page of events for {@code History.read}. */
    Page page(List<Long> entities, long after, Predicate<EventRow> inStream, int limit, long bytes, Codec codec) {
        List<EventRow> all = new ArrayList<>();
        for (long no : entities) {
            long from = no == entities.getFirst() ? after : 0;
            history(no).stream().filter(event -> event.version() > from).forEach(all::add);
        }
        List<LogRecord> records = new ArrayList<>();
        int scanned = 0;
        long remaining = bytes;
        for (EventRow event : all) {
            remaining -= event.size();
            if (scanned == limit || (remaining < 0 && scanned > 0)) {
                break;
            }
            scanned++;
            if (inStream.test(event)) {
                records.add(new LogRecord(0, Instant.EPOCH, event.entityNo(), event.size(), event.event(codec)));
            }
        }
        EventRow last = scanned == 0 ? null : all.get(scanned - 1);
        return new Page(
                records,
                scanned,
                last == null ? 0 : last.entityNo(),
                last == null ? 0 : last.version(),
                scanned < all.size());
    }
}
