// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.spi.Log;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.StreamPartition;
import dev.fanout.spi.internal.LogHeads;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Implements {@link Log} in memory. */
final class MemoryLog implements Log, LogHeads {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final StoreConfig storeConfig;

    MemoryLog(MemoryDatabase database, NodeConnection nodeConnection, StoreConfig storeConfig) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.storeConfig = storeConfig;
    }

    @Override
    public Slab read(StreamPartition partition, long from, int limit, long bytes, Duration delay) {
        return nodeConnection.read(() -> {
            Instant due =
                    delay.isZero() ? Instant.MAX : database.clock.instant().minus(delay);
            List<LogRecord> records = new ArrayList<>();
            long left = bytes;
            for (LogTable.LogRow row : database.log.from(partition, from)) {
                if (row.committedAt().isAfter(due)) {
                    return new Slab(records, Optional.of(Duration.between(due, row.committedAt())));
                }
                left -= row.event().size();
                if (records.size() == limit || (left < 0 && !records.isEmpty())) {
                    break;
                }
                records.add(row.record(storeConfig.codec()));
            }
            return new Slab(records, Optional.empty());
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
    public Map<Long, Long> erasedUpTo(Map<Long, Long> from) {
        return nodeConnection.read(() -> database.log
                .events()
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
}
