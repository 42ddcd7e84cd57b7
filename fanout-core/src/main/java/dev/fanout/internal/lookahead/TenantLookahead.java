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
 * Scans the log beyond the cursor's batch for events of quiet tenants, so that they need not wait for a noisy tenant's
 * backlog. These events are settled ahead of the cursor.
 *
 * <p>Each record is scanned once, and scanning takes at most a quarter of the cursor's time. Events of the noisy
 * tenants ({@link #crowd()}) are left to the cursor.
 *
 * <p>Invariant: each record between {@code begun} and {@code seen} is settled, is buffered here, or belongs to a noisy
 * tenant. A tenant that was skipped once MUST stay skipped until the cursor has caught up. Otherwise a later event of
 * an entity would be delivered first, and the gate would drop the earlier one.
 */
public final class TenantLookahead {

    /** When the buffer overflows, a tenant is noisy if it has more than the batch size divided by this. */
    private static final int CROWDING = 8;

    /**
     * How many batches may be settled ahead of the cursor. Their dispositions stay in memory until the cursor passes
     * them.
     */
    static final int SLABS_AHEAD = 8;

    /** The pause after a scan, as a multiple of the scan's duration. */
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

    /** Returns the noisy tenants, which the scan skips. */
    public Set<String> crowd() {
        return crowd;
    }

    /** Returns the position that the scan has reached. */
    public long seen() {
        return seen;
    }

    /**
     * Returns the records that may be delivered ahead of the cursor.
     *
     * @param cursor the cursor's position
     * @param end the position after the batch. It may move back, so records stay buffered until the cursor passes them
     * @param settled the records settled ahead of the cursor, by position
     * @return records in log order, possibly of failing or parked entities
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
     * Returns the records found since {@link #behind} or the last non-empty result, unless all belong to {@code
     * tenant}.
     *
     * @param tenant the tenant whose events are next
     * @param settled the records settled ahead of the cursor, by position
     * @return records in log order. The caller MUST plan them all before it calls again, or an entity's later event
     *     would come first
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

    /**
     * Returns the free slots of the buffer, which holds half a batch. The other half is for the records at the cursor.
     */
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

    /** Marks the tenants with many records as noisy, and drops their records from the buffer. */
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

    /** Resets the scan. */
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
