// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.PendingChanges;
import dev.fanout.testkit.internal.DocumentChangeRows;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Implements {@link PendingChanges} in memory, with the thresholds of {@code document_collapse_changes}. */
final class MemoryDocumentChanges implements PendingChanges, DocumentChangeRows {

    private static final int LARGE_BACKLOG = 100_000;

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;

    record ChangeRow(String dependency, Instant writtenAt) {}

    MemoryDocumentChanges(MemoryDatabase database, NodeConnection nodeConnection) {
        this.database = database;
        this.nodeConnection = nodeConnection;
    }

    @Override
    public boolean exist(String definition) {
        return nodeConnection.read(() -> !rows(definition).isEmpty());
    }

    @Override
    public boolean collapse() {
        return nodeConnection.write(() -> {
            List.copyOf(database.documentChanges.keySet()).forEach(this::collapse);
            return false;
        });
    }

    private void collapse(String definition) {
        List<ChangeRow> rows = rows(definition);
        Duration maxAge = rows.size() > LARGE_BACKLOG ? Duration.ofMinutes(5) : Duration.ofDays(1);
        rows.stream()
                .map(ChangeRow::writtenAt)
                .min(Comparator.naturalOrder())
                .filter(oldest -> rows.size() > 1 && oldest.plus(maxAge).isBefore(database.clock.instant()))
                .ifPresent(oldest -> replace(definition, Stream.of(new ChangeRow("unreadable", oldest))));
    }

    @Override
    public void insertChange(String definition, String dependency, Duration age) {
        nodeConnection.write(() -> {
            ChangeRow row = new ChangeRow(dependency, database.clock.instant().minus(age));
            replace(definition, Stream.concat(rows(definition).stream(), Stream.of(row)));
            database.wakes.changesCommitted(definition);
            return true;
        });
    }

    @Override
    public List<String> takeChanges(String definition, int limit) {
        return nodeConnection.write(() -> {
            List<ChangeRow> rows = rows(definition);
            replace(definition, rows.stream().skip(limit));
            return rows.stream().limit(limit).map(ChangeRow::dependency).toList();
        });
    }

    private List<ChangeRow> rows(String definition) {
        return database.documentChanges.getOrDefault(definition, List.of());
    }

    private void replace(String definition, Stream<ChangeRow> rows) {
        database.undoLog.put(database.documentChanges, definition, rows.toList());
    }
}
