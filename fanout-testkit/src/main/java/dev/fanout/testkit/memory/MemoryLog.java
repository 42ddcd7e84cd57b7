// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Implements {@link Log} in memory. */
final class MemoryLog implements Log {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final StoreConfig storeConfig;

    MemoryLog(MemoryDatabase database, NodeConnection nodeConnection, StoreConfig storeConfig) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.storeConfig = storeConfig;
    }

    @Override
    public Batch read(StreamPartition partition, long from, int limit, long bytes, Duration delay) {
        return nodeConnection.read(() -> {
            Instant due =
                    delay.isZero() ? Instant.MAX : database.clock.instant().minus(delay);
            List<LogRecord> records = new ArrayList<>();
            long left = bytes;
            for (LogTable.LogRow row : database.log.from(partition, from)) {
                if (row.committedAt().isAfter(due)) {
                    return new Batch(records, Optional.of(Duration.between(due, row.committedAt())));
                }
                left -= row.event().size();
                if (records.size() == limit || (left < 0 && !records.isEmpty())) {
                    break;
                }
                records.add(row.record(storeConfig.codec()));
            }
            return new Batch(records, Optional.empty());
        });
    }

    @Override
    public Optional<Snapshot> heads(String name) {
        return nodeConnection.read(() -> database.layout.layout().stream(name)
                .map(stream -> new Snapshot(
                        System.identityHashCode(database) + "/" + database.layout.incarnation(),
                        database.layout.incarnation(),
                        database.erasures.count(),
                        stream.no(),
                        stream.setSizes(),
                        IntStream.range(0, stream.partitions())
                                .mapToObj(partition -> head(stream.no(), partition))
                                .toList())));
    }

    private Head head(int stream, int partition) {
        long head = database.log.head(new StreamPartition(stream, partition));
        return database.log
                .at(stream, partition, head - 1)
                .map(last -> new Head(head, last.committedAt()))
                .orElse(Head.EMPTY);
    }

    @Override
    public List<Optional<Duration>> upstreamWaits(String stream) {
        return nodeConnection.read(() ->
                database.layout.layout().stream(stream).map(this::waitsBefore).orElse(List.of()));
    }

    private List<Optional<Duration>> waitsBefore(Layout.Stream stream) {
        List<Optional<Duration>> waits = new ArrayList<>();
        Layout.Attachment child = database.layout.layout().feeding(stream).orElse(null);
        if (child != null) {
            Layout.Stream parent = database.layout.stream(child.stream()).orElseThrow();
            waits.addAll(waitsBefore(parent));
            waits.add(waitAt(child, parent));
        } else if (stream.entityTypes().isEmpty()
                && database.layout.children().stream()
                        .anyMatch(detached -> detached.attachment().target().orElse(-1) == stream.no())) {
            waits.add(Optional.of(Duration.ZERO));
        }
        waits.add(longestWait(database.outbox.rows(stream.lane()).stream().map(OutboxTable.OutboxRow::writtenAt)));
        return waits;
    }

    private Optional<Duration> waitAt(Layout.Attachment child, Layout.Stream parent) {
        if (database.parked.entities(child, false).stream()
                .anyMatch(entity -> !database.parked.events(child, entity).isEmpty())) {
            return Optional.of(Duration.ZERO);
        }
        return longestWait(IntStream.range(0, parent.partitions())
                .mapToObj(partition -> database.log.from(
                        new StreamPartition(parent.no(), partition),
                        database.cursors.cursor(child, partition).position()))
                .flatMap(pending -> pending.stream().limit(1))
                .map(LogTable.LogRow::committedAt));
    }

    private Optional<Duration> longestWait(Stream<Instant> arrivals) {
        Instant now = database.clock.instant();
        return arrivals.min(Instant::compareTo)
                .map(oldest -> oldest.isBefore(now) ? Duration.between(oldest, now) : Duration.ZERO);
    }

    @Override
    public Map<Long, Long> erasedUpTo(Map<Long, Long> from) {
        return nodeConnection.read(() -> Stream.concat(database.log.events(), database.outbox.events())
                .filter(row -> row.version() >= from.getOrDefault(row.entityNo(), Long.MAX_VALUE)
                        && row.event(storeConfig.codec()).erased())
                .collect(Collectors.toMap(EventRow::entityNo, EventRow::version, Math::max)));
    }

    @Override
    public Optional<Event> event(EntityRef entity, long version) {
        return nodeConnection.read(() -> database.entities.history(entity).stream()
                .filter(row -> row.version() == version)
                .findFirst()
                .map(row -> row.event(storeConfig.codec())));
    }

    @Override
    public boolean hasWaiting(int lane, Frontier frontier, int rows) {
        return nodeConnection.read(() -> database.outbox.rows(lane, frontier).size() >= rows);
    }

    @Override
    public boolean containsAll(StreamPartition partition, List<LogRecord> records) {
        return nodeConnection.read(() -> records.stream()
                .allMatch(record -> database.log
                        .at(partition.stream(), partition.partition(), record.position())
                        .filter(row -> row.committedAt().equals(record.committedAt())
                                && row.event()
                                        .id()
                                        .event()
                                        .equals(record.event().id()))
                        .isPresent()));
    }

    @Override
    public long firstReadable(StreamPartition partition, long from) {
        return read(partition, from, 1, 1, Duration.ZERO).records().stream()
                .mapToLong(LogRecord::position)
                .findFirst()
                .orElse(from);
    }

    @Override
    public boolean hasUnrouted(
            StreamPartition partition,
            long from,
            long to,
            Set<String> types,
            boolean ofEntities,
            int stream,
            Instant since) {
        return nodeConnection.read(() -> database.log.from(partition, from).stream()
                .takeWhile(row -> row.position() < to)
                .map(LogTable.LogRow::event)
                .anyMatch(event -> types.contains(
                                ofEntities
                                        ? event.entity().type()
                                        : event.facts().type())
                        && !database.inclusions.has(stream, event)
                        && !event.occurredAt().isBefore(since)));
    }

    @Override
    public List<Event> readTenant(int stream, String tenant, long after, int limit, long bytes) {
        return nodeConnection.read(() ->
                LogTable.upTo(database.log.ofTenant(stream, tenant, after), limit, bytes).stream()
                        .map(logRow -> logRow.event()
                                .event(storeConfig.codec(), logRow.tenantSequence())
                                .in(database.layout.incarnation()))
                        .toList());
    }
}
