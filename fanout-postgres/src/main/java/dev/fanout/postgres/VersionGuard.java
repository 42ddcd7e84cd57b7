// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import dev.fanout.Event;
import dev.fanout.postgres.QueryRow.Snapshot;
import dev.fanout.postgres.QueryShape.Column;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Lowers a row's version for one delivery, because an upsert with a version guard ignores an event that it has applied. */
record VersionGuard(QueryRow row, Event event) {

    /** Returns the row with its lowered version. */
    Snapshot lower(Connection tx, Snapshot before) throws SQLException {
        Map<Column, @Nullable String> lowered = new HashMap<>();
        for (Column column : columns(before)) {
            String stored = before.values().get(column);
            long previous =
                    (Long.toString(event.gateVersion()).equals(stored) ? event.gateVersion() : event.version()) - 1;
            if (stored == null || new BigDecimal(stored).longValue() > previous) {
                lowered.put(column, Long.toString(previous));
            }
        }
        row.update(tx, lowered);
        return row.read(tx);
    }

    /** Undoes {@link #lower} in the columns that the projection has not written, and returns the row. */
    Snapshot restore(Connection tx, Snapshot before, Snapshot lowered) throws SQLException {
        Snapshot now = row.read(tx);
        Map<Column, @Nullable String> original = new HashMap<>();
        for (Column column : columns(before)) {
            if (Objects.equals(now.values().get(column), lowered.values().get(column))) {
                original.put(column, before.values().get(column));
            }
        }
        row.update(tx, original);
        return row.read(tx);
    }

    /**
     * Returns the uncompared columns that only the guard may keep from counting an event twice. If several columns could be
     * the version, any of them could also be a counter.
     */
    List<String> possibleCounters(Snapshot stored) {
        List<Column> versions = columns(stored);
        return row.shape().uncompared().stream()
                .filter(column -> row.shape()
                        .all()
                        .type(column)
                        .canAccumulate(stored.values().get(column)))
                .filter(column -> !versions.equals(List.of(column)))
                .map(Column::name)
                .toList();
    }

    /** Returns the uncompared columns to which a delivery may have added or appended. */
    List<Column> possiblyAccumulated(Snapshot before, Snapshot after) {
        List<Column> versions = columns(after);
        return before.changed(row.shape().uncompared(), after).stream()
                .filter(column -> {
                    ColumnType type = row.shape().all().type(column);
                    return type.isTextOrJson()
                            || type.canAccumulate(after.values().get(column));
                })
                .filter(column -> !versions.equals(List.of(column)) || !holdsVersion(column, after))
                .toList();
    }

    /** Returns whether a column other than the counters holds the event's version. */
    boolean hasVersion(Snapshot stored, List<Column> counters) {
        return columns(stored).stream().anyMatch(column -> !counters.contains(column) && holdsVersion(column, stored));
    }

    /** Returns whether a delivery shows that the row lacked events. */
    boolean wasBehind(Snapshot before, Snapshot after) {
        return before.exists()
                ? before.changed(columns(after), after).stream().anyMatch(column -> holdsVersion(column, after))
                : event.version() > 1;
    }

    /** Without a declared version column, takes those named like one, or else those that hold the event's version. */
    private List<Column> columns(Snapshot stored) {
        QueryShape shape = row.shape();
        List<Column> numbers = stored.values().keySet().stream()
                .filter(column -> shape.all().type(column).isInteger())
                .toList();
        List<Column> named = numbers.stream()
                .filter(column ->
                        shape.version() == null ? isNamedVersion(column, stored) : column.equals(shape.version()))
                .toList();
        return !named.isEmpty()
                ? named
                : numbers.stream()
                        .filter(shape.uncompared()::contains)
                        .filter(column -> holdsVersion(column, stored))
                        .toList();
    }

    /** A name such as {@code schema_version} is not enough: a crash before {@link #restore} would leave its value lowered. */
    private boolean isNamedVersion(Column column, Snapshot stored) {
        String name = column.name().toLowerCase(Locale.ROOT);
        return name.matches("(gate_?|event_?|entity_?)?version")
                || (name.contains("version") && holdsVersion(column, stored));
    }

    private boolean holdsVersion(Column column, Snapshot stored) {
        String value = stored.values().get(column);
        return Long.toString(event.version()).equals(value)
                || Long.toString(event.gateVersion()).equals(value);
    }
}
