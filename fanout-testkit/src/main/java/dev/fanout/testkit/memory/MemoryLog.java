// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.spi.Log;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.StreamPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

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
    public Optional<Event> event(EntityRef entity, long version) {
        return nodeConnection.read(() -> database.entities.history(entity).stream()
                .filter(row -> row.version() == version)
                .findFirst()
                .map(row -> row.event(storeConfig.codec())));
    }
}
