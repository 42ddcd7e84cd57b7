// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

/** Stores the last erasure of each entity, and counts the erasures. */
final class ErasureTable {

    private final Map<Long, ErasureRow> rows = new HashMap<>();
    private final Map<String, Set<String>> types = new HashMap<>();
    private final Map<Long, Boolean> expired = new HashMap<>();
    private final AtomicReference<Long> count = new AtomicReference<>(0L);
    private final AtomicReference<Instant> clearedAt = new AtomicReference<>(Instant.MIN);
    private final UndoLog undoLog;

    ErasureTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    /** {@code lastAttachment} is the highest attachment number at the time of the erasure. */
    record ErasureRow(String tenant, long version, Instant erasedAt, int lastAttachment, boolean typesRecorded) {}

    void add(long entityNo, ErasureRow row) {
        undoLog.put(rows, entityNo, row);
        undoLog.set(count, count() + 1);
    }

    Optional<ErasureRow> find(long entityNo) {
        return Optional.ofNullable(rows.get(entityNo));
    }

    void addTypes(String entityType, List<String> eventTypes) {
        Set<String> all = new HashSet<>(types(entityType));
        all.addAll(eventTypes);
        undoLog.put(types, entityType, Set.copyOf(all));
    }

    /** Returns the types of the events that were erased from entities of a type. */
    Set<String> types(String entityType) {
        return types.getOrDefault(entityType, Set.of());
    }

    /** Records that a history window has removed an entity's gates or queue receipts. */
    void markExpired(long entityNo) {
        undoLog.put(expired, entityNo, true);
    }

    boolean hasExpired(long entityNo) {
        return expired.containsKey(entityNo);
    }

    long count() {
        return Objects.requireNonNull(count.get());
    }

    /** Returns the version of the tombstone that ended an entity's last erasure, or 0. */
    long version(long entityNo) {
        ErasureRow row = rows.get(entityNo);
        return row == null ? 0 : row.version();
    }

    /** Returns whether a child's failure at a given time may quote an event as it was before its erasure. */
    boolean mayQuote(long entityNo, long version, Instant failedAt, Duration grace) {
        ErasureRow row = rows.get(entityNo);
        return row != null
                && version < row.version()
                && failedAt.isBefore(row.erasedAt().plus(grace));
    }

    /** Returns the tenants with an erasure whose grace period had not ended when causes were last cleared. */
    Set<String> tenantsToClear(Duration grace) {
        Instant last = Objects.requireNonNull(clearedAt.get());
        return rows.values().stream()
                .filter(row -> row.erasedAt().plus(grace).isAfter(last))
                .map(ErasureRow::tenant)
                .collect(Collectors.toSet());
    }

    void cleared(Instant now) {
        undoLog.set(clearedAt, now);
    }
}
