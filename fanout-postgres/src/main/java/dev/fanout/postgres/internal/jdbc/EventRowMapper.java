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
 * Makes records of the rows that {@code publish.sql}, {@code read-log.sql} and its kin return. One for each slab: what repeats within it
 * (entities, types) is decoded once and shared.
 *
 * <p>Times come as microseconds, which cost a tenth of a timestamp object.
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
     * Reads one record.
     *
     * @param row the row
     * @param at the column of the position; committed_at and the event follow in the order of the statements
     * @param payload the payload, in the column behind those
     * @param tenantSequence the number among the tenant's events, which comes last; 0 for none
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
                shared(row.getString(at + 6)),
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
            known = new EntityRef(shared(row.getString(at)), shared(row.getString(at + 1)), row.getString(at + 2));
            entities.put(entityNo, known);
        }
        return known;
    }

    private String shared(String text) {
        String known = types.putIfAbsent(text, text);
        return known == null ? text : known;
    }

    /** Microseconds, as the statements compare and return times. */
    public static long micros(Instant time) {
        return time.getEpochSecond() * MICROS + time.getNano() / 1_000;
    }

    /** Rounded up: what is due a little later is not early. */
    public static long micros(Duration duration) {
        return duration.plusNanos(999).toNanos() / 1_000;
    }

    public static Instant instant(long micros) {
        return Instant.ofEpochSecond(Math.floorDiv(micros, MICROS), Math.floorMod(micros, MICROS) * 1_000);
    }
}
