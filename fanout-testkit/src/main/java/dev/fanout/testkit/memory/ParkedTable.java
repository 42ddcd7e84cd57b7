// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Cursors.Aside;
import dev.fanout.spi.Cursors.Blocked;
import dev.fanout.spi.Cursors.Freed;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Leases;
import dev.fanout.spi.Parked.Request;
import dev.fanout.spi.Parked.Wish;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Stores parked entities and their events. */
final class ParkedTable {

    private final Map<Key, Row> entities = new HashMap<>();
    private final Map<Key, NavigableMap<Long, LogTable.Row>> events = new HashMap<>();
    private final Journal journal;
    private long asked;

    ParkedTable(Journal journal) {
        this.journal = journal;
    }

    private record Key(int attachment, long entity) {}

    /** A requeue or discard request for an entity. {@code nth} gives the request order. */
    private record Asked(long nth, Wish wish, long upTo) {}

    private record Row(
            Key key,
            int partition,
            Blocked why,
            int attempts,
            Instant parkedAt,
            Instant lastTriedAt,
            int asks,
            @Nullable Asked asked) {

        Row again(Blocked other, Instant now) {
            Asked later = asks > other.answered() ? asked : null;
            return new Row(key, partition, other, attempts + other.attempts(), parkedAt, now, asks, later);
        }

        Row asked(Asked what) {
            return new Row(key, partition, why, attempts, parkedAt, lastTriedAt, asks + 1, what);
        }
    }

    boolean isParked(Layout.Attachment attachment, long entity) {
        return entities.containsKey(new Key(attachment.no(), entity));
    }

    /** Deletes the rows of ended attachments. */
    long sweep(IntPredicate over) {
        return journal.removeIf(entities, key -> over.test(key.attachment()))
                + journal.removeIf(events, key -> over.test(key.attachment()));
    }

    Stream<EventRow> events() {
        return events.values().stream().flatMap(rows -> rows.values().stream()).map(LogTable.Row::event);
    }

    /** Returns the partitions with pending requests. */
    Set<Leases.Asked> asked() {
        return entities.values().stream()
                .filter(row -> row.asked() != null)
                .map(row -> new Leases.Asked(row.key().attachment(), row.partition()))
                .collect(Collectors.toSet());
    }

    void advance(Advance step, Instant now, EntityTable stored, LogTable log) {
        for (Blocked one : step.parking().blocked()) {
            Key key = new Key(step.attachment().no(), one.entityNo());
            Row known = entities.get(key);
            Row row = new Row(key, step.partition(), one, one.attempts(), now, now, 0, null);
            journal.put(entities, key, known == null ? row : known.again(one, now));
        }
        for (Aside aside : step.parking().parked()) {
            park(step, aside, now, stored, log);
        }
        for (Freed freed : step.parking().freed()) {
            Key key = new Key(step.attachment().no(), freed.entityNo());
            journal.removeIf(events(key), version -> version <= freed.version());
            if (freed.unblocked()) {
                journal.remove(entities, key);
            }
        }
    }

    private void park(Advance step, Aside aside, Instant now, EntityTable stored, LogTable log) {
        Optional<LogTable.Row> row = log.at(step.attachment().stream(), step.partition(), aside.position());
        Instant committedAt = row.map(LogTable.Row::committedAt).orElse(now);
        long tenantSequence = row.map(LogTable.Row::tenantSequence).orElse(0L);
        stored.event(aside.entityNo(), aside.version())
                .ifPresent(event -> add(
                        new Key(step.attachment().no(), aside.entityNo()),
                        aside.version(),
                        new LogTable.Row(aside.position(), committedAt, event, tenantSequence, aside.replayed())));
    }

    private void add(Key key, long version, LogTable.Row row) {
        LogTable.Row known = events(key).get(version);
        if (known == null) {
            journal.put(events(key), version, row);
        } else if (known.position() > row.position()) {
            journal.put(events(key), version, known.replayed() ? row.asReplayed() : row.asNew());
        }
    }

    /**
     * Clears the replay flag of events parked by the new generation that the old one had parked as first deliveries.
     */
    void renew(Layout.Attachment copy, Layout.Attachment old) {
        for (Row row : rows(copy).toList()) {
            NavigableMap<Long, LogTable.Row> known = events(row.key());
            events(new Key(old.no(), row.key().entity())).forEach((version, before) -> {
                LogTable.Row both = known.get(version);
                if (both != null && !before.replayed()) {
                    journal.put(known, version, both.asNew());
                }
            });
        }
    }

    List<Request> requests(
            Layout.Attachment attachment, int partition, int limit, LongFunction<Optional<EntityRef>> names) {
        return rows(attachment)
                .filter(row -> row.partition() == partition && row.asked() != null)
                .sorted(Comparator.comparingLong(row -> nth(row)))
                .limit(limit)
                .flatMap(row -> request(row, names).stream())
                .toList();
    }

    private static long nth(Row row) {
        Asked what = row.asked();
        return what == null ? 0 : what.nth();
    }

    private static Optional<Request> request(Row row, LongFunction<Optional<EntityRef>> names) {
        Asked what = row.asked();
        long entity = row.key().entity();
        return what == null
                ? Optional.empty()
                : names.apply(entity).map(name -> new Request(entity, name, what.wish(), what.upTo(), row.asks()));
    }

    Collection<LogTable.Row> events(Layout.Attachment attachment, long entity) {
        return events(new Key(attachment.no(), entity)).values();
    }

    Optional<LogTable.Row> event(Layout.Attachment attachment, long entity, long version) {
        return Optional.ofNullable(events(new Key(attachment.no(), entity)).get(version));
    }

    /** Counts a partition's parked events in a position range. */
    long count(Layout.Attachment attachment, int partition, long from, long to) {
        return rows(attachment)
                .filter(row -> row.partition() == partition)
                .flatMap(row -> events(row.key()).values().stream())
                .filter(event -> event.position() >= from && event.position() < to)
                .count();
    }

    /** Records a request for an entity, or for all entities, and returns the number affected. */
    long request(Layout.Attachment attachment, Optional<Long> entity, Wish wish) {
        List<Row> meant = rows(attachment)
                .filter(row -> entity.isEmpty() || entity.get() == row.key().entity())
                .sorted(Comparator.comparingLong(row -> row.key().entity()))
                .toList();
        for (Row row : meant) {
            NavigableMap<Long, LogTable.Row> waiting = events(row.key());
            long upTo = waiting.isEmpty() ? row.why().version() : waiting.lastKey();
            journal.put(entities, row.key(), row.asked(new Asked(asked++, wish, upTo)));
        }
        return meant.size();
    }

    List<ParkedEntity> list(int attachment, int limit, EntityTable stored) {
        return rows(attachment)
                .sorted(Comparator.comparing(Row::parkedAt)
                        .thenComparingLong(row -> row.key().entity()))
                .limit(limit)
                .flatMap(row -> listed(row, stored).stream())
                .toList();
    }

    private Optional<ParkedEntity> listed(Row row, EntityTable stored) {
        Blocked why = row.why();
        return stored.event(why.entityNo(), why.version())
                .map(event -> new ParkedEntity(
                        event.entity(),
                        why.version(),
                        event.facts().id(),
                        why.cause(),
                        row.attempts(),
                        row.parkedAt(),
                        row.lastTriedAt(),
                        events(row.key()).size()));
    }

    private Stream<Row> rows(Layout.Attachment attachment) {
        return rows(attachment.no());
    }

    private Stream<Row> rows(int attachment) {
        return entities.values().stream().filter(row -> row.key().attachment() == attachment);
    }

    private NavigableMap<Long, LogTable.Row> events(Key key) {
        return events.computeIfAbsent(key, k -> new TreeMap<>());
    }
}
