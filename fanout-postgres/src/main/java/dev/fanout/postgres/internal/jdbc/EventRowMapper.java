// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.spi.LogRecord;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * Maps the rows of {@code publish.sql}, {@code read-log.sql} and similar statements to log records. Use one instance
 * per batch: it decodes repeated entities and type names once and shares them.
 *
 * <p>Times are read as microseconds, at a tenth of the cost of timestamp objects.
 */
public final class EventRowMapper {

    private static final long MICROS = 1_000_000;

    private final Codec codec;
    private final Map<Long, EntityRef> entities = new HashMap<>();
    private final Map<String, String> types = new HashMap<>();

    public EventRowMapper(Codec codec) {
        this.codec = codec;
    }

    /**
     * Reads one record from the current row.
     *
     * @param at the index of the position column; committed_at and the event's columns follow it
     * @param payload the payload, from the column after those
     * @param tenantSequence the event's sequence number within its tenant, or 0 if it has none
     */
    public LogRecord record(ResultSet row, int at, String payload, long tenantSequence) throws SQLException {
        return record(row, at, payload, tenantSequence, 0);
    }

    /** Reads one record whose event carries an incarnation. */
    public LogRecord record(ResultSet row, int at, String payload, long tenantSequence, int incarnation)
            throws SQLException {
        long entityNo = row.getLong(at + 2);
        Event event = new Event(
                row.getObject(at + 5, UUID.class),
                entity(row, at + 10, entityNo),
                row.getLong(at + 3),
                intern(row.getString(at + 6)),
                Payload.of(payload, codec),
                HeaderJson.decode(row.getString(at + 8)),
                instant(row.getLong(at + 9)),
                row.getBoolean(at + 7),
                incarnation,
                tenantSequence,
                false);
        return new LogRecord(row.getLong(at), instant(row.getLong(at + 1)), entityNo, row.getInt(at + 4), event);
    }

    private EntityRef entity(ResultSet row, int at, long entityNo) throws SQLException {
        EntityRef known = entities.get(entityNo);
        if (known == null) {
            known = new EntityRef(intern(row.getString(at)), intern(row.getString(at + 1)), row.getString(at + 2));
            entities.put(entityNo, known);
        }
        return known;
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
