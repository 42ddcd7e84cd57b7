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

    private final Map<TenantKey, NavigableMap<Long, LogTable.LogRow>> tenants = new HashMap<>();
    private final UndoLog undoLog;

    TenantTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    private record TenantKey(int stream, String tenant) {}

    /** Assigns the tenant's next sequence number to an event. */
    long add(int stream, EventRow event) {
        NavigableMap<Long, LogTable.LogRow> rows =
                rows(new TenantKey(stream, event.entity().tenant()));
        long number = rows.isEmpty() ? 1 : rows.lastKey() + 1;
        undoLog.put(rows, number, new LogTable.LogRow(0, Instant.EPOCH, event, number));
        return number;
    }

    /** Copies each tenant's last event to another stream. */
    void copyLast(int former, int stream) {
        new HashMap<>(tenants).forEach((key, rows) -> {
            if (key.stream() == former && !rows.isEmpty()) {
                undoLog.put(
                        rows(new TenantKey(stream, key.tenant())),
                        rows.lastKey(),
                        rows.lastEntry().getValue());
            }
        });
    }

    /** Returns a tenant's events after a sequence number. */
    Collection<LogTable.LogRow> after(int stream, String tenant, long number) {
        return rows(new TenantKey(stream, tenant)).tailMap(number, false).values();
    }

    /** Deletes an expired record and its tenant's earlier records. Always keeps the tenant's last record. */
    void remove(int stream, LogTable.LogRow record) {
        NavigableMap<Long, LogTable.LogRow> rows =
                rows(new TenantKey(stream, record.event().entity().tenant()));
        long last = rows.isEmpty() ? 0 : rows.lastKey();
        undoLog.removeIf(rows, number -> number <= record.tenantSequence() && number < last);
    }

    Stream<EventRow> events() {
        return tenants.values().stream().flatMap(rows -> rows.values().stream()).map(LogTable.LogRow::event);
    }

    /** Deletes a stream's rows. */
    long remove(int stream, int limit) {
        long removed = 0;
        for (Map.Entry<TenantKey, NavigableMap<Long, LogTable.LogRow>> entry : tenants.entrySet()) {
            while (entry.getKey().stream() == stream
                    && removed < limit
                    && !entry.getValue().isEmpty()) {
                removed += undoLog.remove(entry.getValue(), entry.getValue().firstKey());
            }
        }
        return removed;
    }

    private NavigableMap<Long, LogTable.LogRow> rows(TenantKey tenantKey) {
        return tenants.computeIfAbsent(tenantKey, k -> new TreeMap<>());
    }
}
