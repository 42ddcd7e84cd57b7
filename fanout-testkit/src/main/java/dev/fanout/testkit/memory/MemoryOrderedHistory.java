// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.internal.store.RebuildRecords.Place;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Implements {@link OrderedHistory} in memory. */
record MemoryOrderedHistory(MemoryDatabase database, NodeConnection nodeConnection, StoreConfig storeConfig)
        implements OrderedHistory {

    /** The partition whose checkpoint records {@link #expectOrder}. */
    private static final int MARKER = -1;

    @Override
    public long lastSequence() {
        return nodeConnection.read(database.entities::lastSeq);
    }

    @Override
    public Keys keys(int stream, long after, long upTo, int limit) {
        return nodeConnection.read(() -> {
            List<EventRow> events = database.entities.inserted(after, limit).stream()
                    .filter(event -> event.seq() <= upTo)
                    .toList();
            return new Keys(
                    events.stream().mapToLong(EventRow::seq).toArray(),
                    events.stream()
                            .mapToLong(event ->
                                    database.inclusions.has(stream, event) ? event.entityNo() : -event.entityNo())
                            .toArray());
        });
    }

    @Override
    public List<Long> inTenantPartition(Collection<Long> entities, int partition, int size) {
        return nodeConnection.read(() -> entities.stream()
                .distinct()
                .filter(no -> database.entities
                        .name(no)
                        .filter(entity -> Long.remainderUnsigned(Layout.Stream.hash(entity, Partitioner.TENANT), size)
                                == partition)
                        .isPresent())
                .toList());
    }

    /** The sequence of this store is never behind, so no event is inverted. */
    @Override
    public Events events(int stream, List<Long> sequences, long bytes) {
        return nodeConnection.read(() -> {
            List<EventRow> events = sequences.stream()
                    .flatMap(seq -> database.entities.withSeq(seq).stream())
                    .filter(event -> database.inclusions.has(stream, event))
                    .toList();
            List<LogRecord> records = new ArrayList<>();
            long remaining = bytes;
            for (EventRow event : events) {
                remaining -= event.size();
                if (remaining < 0 && !records.isEmpty()) {
                    break;
                }
                records.add(new LogRecord(
                        0, Instant.EPOCH, event.entityNo(), event.size(), event.event(storeConfig.codec())));
            }
            return new Events(records, EventRow.last(events.subList(0, records.size())), false);
        });
    }

    @Override
    public void expectOrder(Rebuilding rebuild) {
        nodeConnection.write(() -> {
            if (!database.rebuilds.place(rebuild.no(), MARKER).through()) {
                long entity = database.cursors.hasGates(rebuild.attachment()) ? 1 : 0;
                database.rebuilds.move(rebuild.no(), MARKER, new Place(0, entity, 0, 0, 0, true));
            }
            return true;
        });
    }

    @Override
    public boolean isUnordered(Rebuilding rebuild) {
        return nodeConnection.read(() -> isUnordered(database.rebuilds, rebuild));
    }

    static boolean isUnordered(RebuildTable rebuilds, Rebuilding rebuild) {
        return rebuilds.place(rebuild.no(), MARKER).through()
                && rebuilds.places(rebuild.no()).stream().anyMatch(place -> place.entity() > 0);
    }
}
