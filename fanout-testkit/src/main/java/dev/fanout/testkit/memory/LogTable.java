// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Codec;
import dev.fanout.spi.History.Ahead;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.StreamPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/** The published streams, by partition and position. */
final class LogTable {

    private final Map<StreamPartition, NavigableMap<Long, Row>> partitions = new HashMap<>();
    private final Journal journal;
    private final TenantTable tenants;

    LogTable(Journal journal) {
        this.journal = journal;
        this.tenants = new TenantTable(journal);
    }

    /** A published event with its position and tenant sequence (0 if none). Only parked rows can be replays. */
    record Row(long position, Instant committedAt, EventRow event, long tenantSequence, boolean replayed) {

        Row(long position, Instant committedAt, EventRow event, long tenantSequence) {
            this(position, committedAt, event, tenantSequence, false);
        }

        LogRecord record(Codec codec) {
            LogRecord record = new LogRecord(
                    position, committedAt, event.entityNo(), event.size(), event.event(codec, tenantSequence));
            return replayed ? record.asReplayed() : record;
        }

        Row asNew() {
            return new Row(position, committedAt, event, tenantSequence);
        }

        Row asReplayed() {
            return new Row(position, committedAt, event, tenantSequence, true);
        }
    }

    /** Appends an event to a partition. Timestamps never decrease within the partition. */
    Row add(StreamPartition at, EventRow event, Instant now, boolean numbered) {
        NavigableMap<Long, Row> rows = partition(at);
        Instant committedAt =
                rows.isEmpty() || rows.lastEntry().getValue().committedAt().isBefore(now)
                        ? now
                        : rows.lastEntry().getValue().committedAt();
        long number = numbered ? tenants.add(at.stream(), event) : 0;
        Row row = new Row(head(at), committedAt, event, number);
        journal.put(rows, row.position(), row);
        return row;
    }

    /** Returns the position after the last record. */
    long head(StreamPartition at) {
        NavigableMap<Long, Row> rows = partition(at);
        return rows.isEmpty() ? 0 : rows.lastKey() + 1;
    }

    /** Returns the position of the oldest retained record, or the head if there is none. */
    long first(StreamPartition at) {
        NavigableMap<Long, Row> rows = partition(at);
        return rows.isEmpty() ? 0 : rows.firstKey();
    }

    /** Returns the position of the first record published after {@code moment}, or the head if there is none. */
    long due(StreamPartition at, Instant moment) {
        return partition(at).values().stream()
                .filter(row -> row.committedAt().isAfter(moment))
                .findFirst()
                .map(Row::position)
                .orElseGet(() -> head(at));
    }

    /** Returns whether a previously read record is unchanged at its position or was deleted by retention. */
    boolean holds(StreamPartition at, LogRecord record) {
        Row row = partition(at).get(record.position());
        if (row == null) {
            return record.position() < head(at);
        }
        return row.committedAt().equals(record.committedAt())
                && row.event().facts().id().equals(record.event().id());
    }

    Stream<EventRow> events() {
        return partitions.values().stream()
                .flatMap(rows -> rows.values().stream())
                .map(Row::event);
    }

    /** Returns the heads of existing streams, ignoring records that await the sweep. */
    Map<StreamPartition, Long> heads(IntPredicate streams) {
        Map<StreamPartition, Long> heads = new HashMap<>();
        partitions.forEach((at, rows) -> {
            if (!rows.isEmpty() && streams.test(at.stream())) {
                heads.put(at, head(at));
            }
        });
        return heads;
    }

    Collection<Row> from(StreamPartition at, long position) {
        return partition(at).tailMap(position).values();
    }

    /** Returns the entities that have records at or after a position. */
    Ahead ahead(StreamPartition at, long position, int limit) {
        List<Row> rows = from(at, position).stream().limit(limit).toList();
        long next = rows.isEmpty() ? position : rows.get(rows.size() - 1).position() + 1;
        return new Ahead(EventRow.lowest(rows.stream().map(Row::event)), next);
    }

    Optional<Row> at(int stream, int partition, long position) {
        return Optional.ofNullable(
                partition(new StreamPartition(stream, partition)).get(position));
    }

    /** Returns the leading rows within the count and byte limits, always including the first. */
    static List<Row> upTo(Collection<Row> rows, int limit, long bytes) {
        List<Row> some = new ArrayList<>();
        long left = bytes;
        for (Row row : rows) {
            left -= row.event().size();
            if (some.size() == limit || (left < 0 && !some.isEmpty())) {
                break;
            }
            some.add(row);
        }
        return some;
    }

    /** Deletes the oldest records, stopping at the first that is too recent. Always keeps the last record. */
    long removeOld(StreamPartition at, Instant before, int limit) {
        NavigableMap<Long, Row> rows = partition(at);
        long removed = 0;
        while (removed < limit
                && rows.size() > 1
                && rows.firstEntry().getValue().committedAt().isBefore(before)) {
            tenants.remove(at.stream(), rows.firstEntry().getValue());
            removed += journal.remove(rows, rows.firstKey());
        }
        return removed;
    }

    /** Deletes a stream's records, then its tenant rows. */
    long remove(int stream, int limit) {
        long removed = removeStreams(no -> no == stream, limit);
        return removed > 0 ? removed : tenants.remove(stream, limit);
    }

    /** Returns a tenant's events in sequence order. */
    Collection<Row> ofTenant(int stream, String tenant, long after) {
        return tenants.after(stream, tenant, after);
    }

    /** Returns the retained events of all tenants. */
    Stream<EventRow> ofTenants() {
        return tenants.events();
    }

    /** Deletes records of the matching streams. */
    long removeStreams(IntPredicate streams, int limit) {
        long removed = 0;
        for (Map.Entry<StreamPartition, NavigableMap<Long, Row>> entry : partitions.entrySet()) {
            while (streams.test(entry.getKey().stream())
                    && removed < limit
                    && !entry.getValue().isEmpty()) {
                removed += journal.remove(entry.getValue(), entry.getValue().firstKey());
            }
        }
        return removed;
    }

    void age(StreamPartition at, long to, Duration by) {
        NavigableMap<Long, Row> rows = partition(at);
        List.copyOf(rows.headMap(to).values())
                .forEach(row -> journal.put(
                        rows,
                        row.position(),
                        new Row(row.position(), row.committedAt().minus(by), row.event(), row.tenantSequence())));
    }

    /** Deletes a range of records regardless of age. */
    long remove(StreamPartition at, long from, long to) {
        NavigableMap<Long, Row> rows = partition(at);
        return journal.removeIf(rows, position -> position >= from && position < to);
    }

    private NavigableMap<Long, Row> partition(StreamPartition at) {
        return partitions.computeIfAbsent(at, p -> new TreeMap<>());
    }
}
