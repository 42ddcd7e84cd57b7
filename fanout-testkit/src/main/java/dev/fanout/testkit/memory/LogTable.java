// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Codec;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.History.Ahead;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Repartitioning;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The published streams, by partition and position. */
final class LogTable {

    private final Map<StreamPartition, NavigableMap<Long, LogRow>> partitions = new HashMap<>();
    private final UndoLog undoLog;
    private final TenantTable tenants;

    LogTable(UndoLog undoLog) {
        this.undoLog = undoLog;
        this.tenants = new TenantTable(undoLog);
    }

    /** A published event with its position and tenant sequence (0 if none). Only parked rows can be replays. */
    record LogRow(long position, Instant committedAt, EventRow event, long tenantSequence, boolean replayed) {

        LogRow(long position, Instant committedAt, EventRow event, long tenantSequence) {
            this(position, committedAt, event, tenantSequence, false);
        }

        LogRecord record(Codec codec) {
            LogRecord record = new LogRecord(
                    position, committedAt, event.entityNo(), event.size(), event.event(codec, tenantSequence));
            return replayed ? record.asReplayed() : record;
        }

        /** Returns this parked or undecided event as it is stored after moving to another partition. */
        LogRow moved() {
            return position >= ParkedRecord.OF_HISTORY
                    ? this
                    : new LogRow(event.version() - Repartitioning.MOVED, committedAt, event, tenantSequence, replayed);
        }

        LogRow unplaced() {
            return new LogRow(ParkedRecord.OF_HISTORY + event.version(), committedAt, event, tenantSequence, replayed);
        }

        LogRow asNew() {
            return new LogRow(position, committedAt, event, tenantSequence);
        }

        LogRow asReplayed() {
            return new LogRow(position, committedAt, event, tenantSequence, true);
        }
    }

    /** Appends an event to a partition. Timestamps never decrease within the partition. */
    LogRow add(StreamPartition at, EventRow event, Instant now, boolean numbered) {
        NavigableMap<Long, LogRow> rows = partition(at);
        Instant committedAt =
                rows.isEmpty() || rows.lastEntry().getValue().committedAt().isBefore(now)
                        ? now
                        : rows.lastEntry().getValue().committedAt();
        long number = numbered ? tenants.add(at.stream(), event) : 0;
        LogRow logRow = new LogRow(head(at), committedAt, event, number);
        undoLog.put(rows, logRow.position(), logRow);
        return logRow;
    }

    /** Copies a partition's records from a position on, and at least its last one, to the same positions of another stream. */
    void copy(StreamPartition at, long position, int stream) {
        NavigableMap<Long, LogRow> target = partition(new StreamPartition(stream, at.partition()));
        from(at, Math.min(position, head(at) - 1)).forEach(row -> undoLog.put(target, row.position(), row));
    }

    /** Lets a stream continue the tenant sequences of another. */
    void continueSequences(int former, int stream) {
        tenants.copyLast(former, stream);
    }

    /** Returns the position after the last record. */
    long head(StreamPartition at) {
        NavigableMap<Long, LogRow> rows = partition(at);
        return rows.isEmpty() ? 0 : rows.lastKey() + 1;
    }

    /** Returns the position of the oldest retained record, or the head if there is none. */
    long first(StreamPartition at) {
        NavigableMap<Long, LogRow> rows = partition(at);
        return rows.isEmpty() ? 0 : rows.firstKey();
    }

    /** Returns the lowest partition whose set has not ended. A set ends when a later one loses a record. */
    int firstUnended(Layout.Stream stream) {
        for (int index = stream.currentSet().index(); index > 0; index--) {
            Layout.PartitionSet set = stream.set(index);
            if (IntStream.range(set.first(), set.end())
                    .anyMatch(partition -> first(new StreamPartition(stream.no(), partition)) > 0)) {
                return set.first();
            }
        }
        return 0;
    }

    /** Returns the position of the first record published after {@code moment}, or the head if there is none. */
    long due(StreamPartition at, Instant moment) {
        return partition(at).values().stream()
                .filter(logRow -> logRow.committedAt().isAfter(moment))
                .findFirst()
                .map(LogRow::position)
                .orElseGet(() -> head(at));
    }

    /** Returns whether a previously read record is unchanged at its position or was deleted by retention. */
    boolean holds(StreamPartition at, LogRecord record) {
        LogRow logRow = partition(at).get(record.position());
        if (logRow == null) {
            return record.position() < head(at);
        }
        return logRow.committedAt().equals(record.committedAt())
                && logRow.event().facts().id().equals(record.event().id());
    }

    Stream<EventRow> events() {
        return partitions.values().stream()
                .flatMap(rows -> rows.values().stream())
                .map(LogRow::event);
    }

    /** Returns the event of the last record of each matching partition. */
    Stream<EventRow> lastEvents(Predicate<StreamPartition> matches) {
        return List.copyOf(partitions.keySet()).stream()
                .filter(matches)
                .map(this::partition)
                .filter(rows -> !rows.isEmpty())
                .map(rows -> rows.lastEntry().getValue().event());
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

    Collection<LogRow> from(StreamPartition at, long position) {
        return partition(at).tailMap(position).values();
    }

    /** Returns the entities that have records at or after a position. */
    Ahead ahead(StreamPartition at, long position, int limit) {
        List<LogRow> rows = from(at, position).stream().limit(limit).toList();
        long next = rows.isEmpty() ? position : rows.getLast().position() + 1;
        return new Ahead(EventRow.lowest(rows.stream().map(LogRow::event)), next);
    }

    OptionalLong firstAhead(StreamPartition at, long position, int limit, long entityNo, long after) {
        OptionalLong found = from(at, position).stream()
                .limit(limit)
                .map(LogRow::event)
                .filter(event -> event.entityNo() == entityNo && event.version() > after)
                .mapToLong(EventRow::version)
                .findFirst();
        return found.isPresent() || from(at, position + limit - 1).isEmpty() ? found : OptionalLong.of(0);
    }

    Optional<LogRow> at(int stream, int partition, long position) {
        return Optional.ofNullable(
                partition(new StreamPartition(stream, partition)).get(position));
    }

    /** Returns the leading rows within the count and byte limits, always including the first. */
    static List<LogRow> upTo(Collection<LogRow> rows, int limit, long bytes) {
        List<LogRow> some = new ArrayList<>();
        long left = bytes;
        for (LogRow logRow : rows) {
            left -= logRow.event().size();
            if (some.size() == limit || (left < 0 && !some.isEmpty())) {
                break;
            }
            some.add(logRow);
        }
        return some;
    }

    /** Deletes the oldest records, stopping at the first that is held or too recent. Always keeps the last record. */
    long removeOld(StreamPartition at, Instant before, long held, int limit) {
        NavigableMap<Long, LogRow> rows = partition(at);
        long removed = 0;
        while (removed < limit
                && rows.size() > 1
                && rows.firstKey() < held
                && rows.firstEntry().getValue().committedAt().isBefore(before)) {
            tenants.remove(at.stream(), rows.firstEntry().getValue());
            removed += undoLog.remove(rows, rows.firstKey());
        }
        return removed;
    }

    /** Deletes a stream's records, then its tenant rows. */
    long remove(int stream, int limit) {
        long removed = removeStreams(no -> no == stream, limit);
        return removed > 0 ? removed : tenants.remove(stream, limit);
    }

    /** Returns a tenant's events in sequence order. */
    Collection<LogRow> ofTenant(int stream, String tenant, long after) {
        return tenants.after(stream, tenant, after);
    }

    /** Returns the retained events of all tenants. */
    Stream<EventRow> ofTenants() {
        return tenants.events();
    }

    /** Deletes records of the matching streams. */
    long removeStreams(IntPredicate streams, int limit) {
        long removed = 0;
        for (Map.Entry<StreamPartition, NavigableMap<Long, LogRow>> entry : partitions.entrySet()) {
            while (streams.test(entry.getKey().stream())
                    && removed < limit
                    && !entry.getValue().isEmpty()) {
                removed += undoLog.remove(entry.getValue(), entry.getValue().firstKey());
            }
        }
        return removed;
    }

    void age(StreamPartition at, long to, Duration by) {
        NavigableMap<Long, LogRow> rows = partition(at);
        List.copyOf(rows.headMap(to).values())
                .forEach(logRow -> undoLog.put(
                        rows,
                        logRow.position(),
                        new LogRow(
                                logRow.position(),
                                logRow.committedAt().minus(by),
                                logRow.event(),
                                logRow.tenantSequence())));
    }

    /** Makes a stream's records older, but moves none beyond {@code oldest}. */
    void ageUntil(int stream, Duration by, Instant oldest) {
        partitions.forEach((at, rows) -> {
            for (LogRow row : at.stream() == stream ? List.copyOf(rows.values()) : List.<LogRow>of()) {
                if (row.committedAt().isAfter(oldest)) {
                    Instant aged = row.committedAt().minus(by);
                    Instant time = aged.isAfter(oldest) ? aged : oldest;
                    undoLog.put(
                            rows, row.position(), new LogRow(row.position(), time, row.event(), row.tenantSequence()));
                }
            }
        });
    }

    /** Deletes a range of records regardless of age. */
    long remove(StreamPartition at, long from, long to) {
        NavigableMap<Long, LogRow> rows = partition(at);
        return undoLog.removeIf(rows, position -> position >= from && position < to);
    }

    private NavigableMap<Long, LogRow> partition(StreamPartition at) {
        return partitions.computeIfAbsent(at, p -> new TreeMap<>());
    }
}
