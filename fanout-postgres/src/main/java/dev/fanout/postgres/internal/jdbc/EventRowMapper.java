// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.internal.store.LogRecord;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * Reads log records from a result with the columns of {@code fragment/event-columns.sql}. The caller moves the result's
 * cursor. An instance resolves the column indexes once, and decodes repeated entities and type names once.
 *
 * <p>Times are read as microseconds, at a tenth of the cost of timestamp objects.
 */
public final class EventRowMapper {

    private static final long MICROS = 1_000_000;

    private enum Column {
        POSITION,
        COMMITTED_AT,
        TENANT_SEQ,
        ENTITY_NO,
        VERSION,
        SIZE,
        EVENT_ID,
        EVENT_TYPE,
        DELETED,
        HEADERS,
        OCCURRED_AT,
        TENANT,
        ENTITY_TYPE,
        ENTITY_ID,
        PAYLOAD;

        private final String label = name().toLowerCase(Locale.ROOT);
    }

    private final ResultSet rows;
    private final Codec codec;
    private final Map<Column, Integer> indexes = new EnumMap<>(Column.class);
    private final Map<Long, EntityRef> entities = new HashMap<>();
    private final Map<String, String> types = new HashMap<>();

    public EventRowMapper(ResultSet rows, Codec codec) throws SQLException {
        this.rows = rows;
        this.codec = codec;
        for (Column column : Column.values()) {
            indexes.put(column, rows.findColumn(column.label));
        }
    }

    public long position() throws SQLException {
        return number(Column.POSITION);
    }

    public long entityNo() throws SQLException {
        return number(Column.ENTITY_NO);
    }

    public long version() throws SQLException {
        return number(Column.VERSION);
    }

    /** Reads the current row. */
    public LogRecord record() throws SQLException {
        return record(number(Column.TENANT_SEQ), 0);
    }

    /** Reads the current row, with a tenant sequence number and an incarnation from another source. */
    public LogRecord record(long tenantSequence, int incarnation) throws SQLException {
        return record(text(Column.PAYLOAD), tenantSequence, incarnation);
    }

    /** Reads the current row, unless the statement left out its payload. */
    public Optional<LogRecord> recordIfComplete() throws SQLException {
        return recordIfComplete(0);
    }

    public Optional<LogRecord> recordIfComplete(int incarnation) throws SQLException {
        String payload = text(Column.PAYLOAD);
        return payload == null
                ? Optional.empty()
                : Optional.of(record(payload, number(Column.TENANT_SEQ), incarnation));
    }

    private LogRecord record(String payload, long tenantSequence, int incarnation) throws SQLException {
        long entityNo = entityNo();
        Event event = new Event(
                rows.getObject(index(Column.EVENT_ID), UUID.class),
                entity(entityNo),
                version(),
                intern(text(Column.EVENT_TYPE)),
                Payload.of(payload, codec),
                HeaderJson.decode(text(Column.HEADERS)),
                instant(number(Column.OCCURRED_AT)),
                rows.getBoolean(index(Column.DELETED)),
                incarnation,
                tenantSequence,
                false);
        return new LogRecord(
                position(), instant(number(Column.COMMITTED_AT)), entityNo, rows.getInt(index(Column.SIZE)), event);
    }

    private EntityRef entity(long entityNo) throws SQLException {
        EntityRef known = entities.get(entityNo);
        if (known == null) {
            known = new EntityRef(
                    intern(text(Column.TENANT)), intern(text(Column.ENTITY_TYPE)), text(Column.ENTITY_ID));
            entities.put(entityNo, known);
        }
        return known;
    }

    private long number(Column column) throws SQLException {
        return rows.getLong(index(column));
    }

    private String text(Column column) throws SQLException {
        return rows.getString(index(column));
    }

    private int index(Column column) {
        return Objects.requireNonNull(indexes.get(column));
    }

    private String intern(String text) {
        String known = types.putIfAbsent(text, text);
        return known == null ? text : known;
    }

    /** Converts to microseconds since the epoch, the unit that the statements use. */
    public static long micros(Instant time) {
        return time.getEpochSecond() * MICROS + time.getNano() / 1_000;
    }

    /** Converts to microseconds, rounding up so that a delay never ends early. */
    public static long micros(Duration duration) {
        return duration.plusNanos(999).toNanos() / 1_000;
    }

    public static Instant instant(long micros) {
        return Instant.ofEpochSecond(Math.floorDiv(micros, MICROS), Math.floorMod(micros, MICROS) * 1_000);
    }
}
