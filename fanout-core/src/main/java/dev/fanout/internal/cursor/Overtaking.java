// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Settings;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Looks through the log behind a cursor's slab for events of tenants that have little there, so that they need not wait for one that
 * has much. Those found overtake: they are settled ahead of the cursor, as others are that pass a held entity.
 *
 * <p>Each record is looked at once, and that takes no more than a quarter of the cursor's time. What belongs to a tenant of the
 * {@link #crowd()} is left to the cursor.
 *
 * <p>Invariant: of the records between {@code begun} and {@code seen}, each is settled, waits here, or belongs to the crowd. Whoever is
 * left out once MUST stay so until the cursor has caught up: a later event of an entity would overtake an earlier one, and the gate
 * would drop that.
 */
final class Overtaking {

    /** Whoever has more than this part of a slab waiting is of the crowd, if there is no room for all. */
    private static final int CROWDING = 8;

    /** So many slabs may be settled ahead of the cursor: all of that is remembered until it comes there. */
    static final int SLABS_AHEAD = 8;

    /** How many times as long as a look takes is the next not worth while. */
    private static final int REST = 3;

    private final Reading reading;
    private final Settings settings;
    private final Budget budget;
    private final Platform platform;
    private final Set<String> crowd = new HashSet<>();
    private final List<LogRecord> waiting = new ArrayList<>();
    private final List<LogRecord> newcomers = new ArrayList<>();
    private long begun;
    private long seen;
    private Pause rest;

    Overtaking(Reading reading, Settings settings, Budget budget, Platform platform) {
        this.reading = reading;
        this.settings = settings;
        this.budget = budget;
        this.platform = platform;
        this.rest = new Pause(platform.nanoTime(), Duration.ZERO);
    }

    /** The tenants that are left out. */
    Set<String> crowd() {
        return crowd;
    }

    /** How far it has looked. */
    long seen() {
        return seen;
    }

    /**
     * Returns what may overtake.
     *
     * @param cursor where the cursor stands
     * @param end the position behind its slab, which may be nearer than it was: what waits is kept until the cursor has passed it
     * @param settled what is settled ahead of the cursor, by position
     * @return records in log order, some of them maybe of entities that are held or parked
     */
    List<LogRecord> behind(long cursor, long end, Map<Long, Fate> settled) {
        if (end < begun || end >= seen) {
            forget();
            begun = end;
            seen = end;
        }
        waiting.removeIf(record -> record.position() < cursor || settled.containsKey(record.position()));
        lookOn(settled);
        newcomers.clear();
        return waiting.stream().filter(record -> record.position() >= end).toList();
    }

    /**
     * Returns who has come since {@link #behind}, or since somebody was returned, if it is anybody but one tenant.
     *
     * @param tenant whose events are next
     * @param settled what is settled ahead of the cursor, by position
     * @return records in log order. They MUST all be taken before it is asked again: else an entity's later event would come first
     */
    List<LogRecord> newcomers(String tenant, Map<Long, Fate> settled) {
        lookOn(settled);
        if (newcomers.stream().allMatch(one -> tenant(one).equals(tenant))) {
            return List.of();
        }
        List<LogRecord> come = List.copyOf(newcomers);
        newcomers.clear();
        return come;
    }

    private void lookOn(Map<Long, Fate> settled) {
        long now = platform.nanoTime();
        if (rest.left(now).isZero() && room() > 0 && settled.size() < SLABS_AHEAD * settings.slabRecords()) {
            look();
            long done = platform.nanoTime();
            rest = new Pause(done, Duration.ofNanos(REST * (done - now)));
        }
    }

    /** Half a slab: the other half is the cursor's. */
    private int room() {
        return settings.slabRecords() / 2 - places(waiting.stream());
    }

    private int places(Stream<LogRecord> records) {
        return (int) Math.min(records.mapToLong(budget::places).sum(), Integer.MAX_VALUE);
    }

    private void look() {
        List<LogRecord> page =
                reading.readOn(seen, budget.slabRecords(), budget.slabBytes()).records();
        if (places(page.stream().filter(this::mayPass)) > room()) {
            leaveOut(page);
        }
        int room = room();
        for (LogRecord record : page) {
            if (mayPass(record)) {
                room -= budget.places(record);
                if (room < 0) {
                    return;
                }
                waiting.add(record);
                newcomers.add(record);
            }
            seen = record.position() + 1;
        }
    }

    /** Not all can pass: whoever has much of it stays behind. */
    private void leaveOut(List<LogRecord> page) {
        Map<String, Integer> counts = new HashMap<>();
        Stream.concat(waiting.stream(), page.stream().filter(this::mayPass))
                .forEach(record -> counts.merge(tenant(record), budget.places(record), Integer::sum));
        int many = settings.slabRecords() / CROWDING;
        counts.forEach((tenant, count) -> {
            if (count > many) {
                crowd.add(tenant);
            }
        });
        waiting.removeIf(record -> !mayPass(record));
        newcomers.removeIf(record -> !mayPass(record));
    }

    private boolean mayPass(LogRecord record) {
        return !crowd.contains(tenant(record));
    }

    /** Forgets what it has seen. */
    void forget() {
        crowd.clear();
        waiting.clear();
        newcomers.clear();
        begun = 0;
        seen = 0;
    }

    private static String tenant(LogRecord record) {
        return record.event().entity().tenant();
    }
}
