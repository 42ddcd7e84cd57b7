// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Stores each tenant's events in streams with tenant sequences. Keeps each tenant's last event, so that sequence
 * numbers are never reused.
 */
final class TenantTable {

    private final Map<Key, NavigableMap<Long, LogTable.Row>> tenants = new HashMap<>();
    private final Journal journal;

    TenantTable(Journal journal) {
        this.journal = journal;
    }

    private record Key(int stream, String tenant) {}

    /** Assigns the tenant's next sequence number to an event. */
    long add(int stream, EventRow event) {
        NavigableMap<Long, LogTable.Row> rows =
                rows(new Key(stream, event.entity().tenant()));
        long number = rows.isEmpty() ? 1 : rows.lastKey() + 1;
        journal.put(rows, number, new LogTable.Row(0, Instant.EPOCH, event, number));
        return number;
    }

    /** Returns a tenant's events after a sequence number. */
    Collection<LogTable.Row> after(int stream, String tenant, long number) {
        return rows(new Key(stream, tenant)).tailMap(number, false).values();
    }

    /** Deletes an expired record and its tenant's earlier records. Always keeps the tenant's last record. */
    void remove(int stream, LogTable.Row record) {
        NavigableMap<Long, LogTable.Row> rows =
                rows(new Key(stream, record.event().entity().tenant()));
        long last = rows.isEmpty() ? 0 : rows.lastKey();
        journal.removeIf(rows, number -> number <= record.tenantSequence() && number < last);
    }

    Stream<EventRow> events() {
        return tenants.values().stream().flatMap(rows -> rows.values().stream()).map(LogTable.Row::event);
    }

    /** Deletes a stream's rows. */
    long remove(int stream, int limit) {
        long removed = 0;
        for (Map.Entry<Key, NavigableMap<Long, LogTable.Row>> entry : tenants.entrySet()) {
            while (entry.getKey().stream() == stream
                    && removed < limit
                    && !entry.getValue().isEmpty()) {
                removed += journal.remove(entry.getValue(), entry.getValue().firstKey());
            }
        }
        return removed;
    }

    private NavigableMap<Long, LogTable.Row> rows(Key key) {
        return tenants.computeIfAbsent(key, k -> new TreeMap<>());
    }
}
