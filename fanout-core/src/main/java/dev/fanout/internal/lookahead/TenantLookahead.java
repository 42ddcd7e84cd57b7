// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lookahead;

import dev.fanout.Settings;
import dev.fanout.internal.delivery.Disposition;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.runtime.Deadline;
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
public final class TenantLookahead {

    /** Whoever has more than this part of a slab waiting is of the crowd, if there is no room for all. */
    private static final int CROWDING = 8;

    /** So many slabs may be settled ahead of the cursor: all of that is remembered until it comes there. */
    static final int SLABS_AHEAD = 8;

    /** How many times as long as a look takes is the next not worth while. */
    private static final int REST = 3;

    private final PartitionReader partitionReader;
    private final Settings settings;
    private final MemoryBudget memoryBudget;
    private final Platform platform;
    private final Set<String> crowd = new HashSet<>();
    private final List<LogRecord> waiting = new ArrayList<>();
    private final List<LogRecord> newcomers = new ArrayList<>();
    private long begun;
    private long seen;
    private Deadline rest;

    public TenantLookahead(
            PartitionReader partitionReader, Settings settings, MemoryBudget memoryBudget, Platform platform) {
        this.partitionReader = partitionReader;
        this.settings = settings;
        this.memoryBudget = memoryBudget;
        this.platform = platform;
        this.rest = new Deadline(platform.nanoTime(), Duration.ZERO);
    }

    /** The tenants that are left out. */
    public Set<String> crowd() {
        return crowd;
    }

    /** How far it has looked. */
    public long seen() {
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
    public List<LogRecord> behind(long cursor, long end, Map<Long, Disposition> settled) {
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
    public List<LogRecord> newcomers(String tenant, Map<Long, Disposition> settled) {
        lookOn(settled);
        if (newcomers.stream().allMatch(one -> tenant(one).equals(tenant))) {
            return List.of();
        }
        List<LogRecord> come = List.copyOf(newcomers);
        newcomers.clear();
        return come;
    }

    private void lookOn(Map<Long, Disposition> settled) {
        long now = platform.nanoTime();
        if (rest.left(now).isZero() && room() > 0 && settled.size() < SLABS_AHEAD * settings.slabRecords()) {
            look();
            long done = platform.nanoTime();
            rest = new Deadline(done, Duration.ofNanos(REST * (done - now)));
        }
    }

    /** Half a slab: the other half is the cursor's. */
    private int room() {
        return settings.slabRecords() / 2 - places(waiting.stream());
    }

    private int places(Stream<LogRecord> records) {
        return (int) Math.min(records.mapToLong(memoryBudget::places).sum(), Integer.MAX_VALUE);
    }

    private void look() {
        List<LogRecord> page = partitionReader
                .readOn(seen, memoryBudget.slabRecords(), memoryBudget.slabBytes())
                .records();
        if (places(page.stream().filter(this::mayPass)) > room()) {
            leaveOut(page);
        }
        int room = room();
        for (LogRecord record : page) {
            if (mayPass(record)) {
                room -= memoryBudget.places(record);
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
                .forEach(record -> counts.merge(tenant(record), memoryBudget.places(record), Integer::sum));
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
    public void forget() {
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
