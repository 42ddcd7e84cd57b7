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
 * tenants ({@link #noisyTenants()}) are left to the cursor.
 *
 * <p>Invariant: each record between {@code begun} and {@code scannedTo} is settled, is buffered here, or belongs to a noisy
 * tenant. A tenant that was skipped once MUST stay skipped until the cursor has caught up. Otherwise a later event of
 * an entity would be delivered first, and the gate would drop the earlier one.
 */
public final class TenantLookahead {

    /** When the buffer overflows, a tenant is noisy if it has more than the batch size divided by this. */
    private static final int NOISY_DIVISOR = 8;

    /**
     * How many batches may be settled ahead of the cursor. Their dispositions stay in memory until the cursor passes
     * them.
     */
    static final int MAX_BATCHES_AHEAD = 8;

    /** The pause after a scan, as a multiple of the scan's duration. */
    private static final int PAUSE_FACTOR = 3;

    private final PartitionReader partitionReader;
    private final Settings settings;
    private final MemoryBudget memoryBudget;
    private final Platform platform;
    private final Set<String> noisyTenants = new HashSet<>();
    private final List<LogRecord> buffer = new ArrayList<>();
    private final List<LogRecord> arrivals = new ArrayList<>();
    private long begun;
    private long scannedTo;
    private Deadline pause;

    public TenantLookahead(
            PartitionReader partitionReader, Settings settings, MemoryBudget memoryBudget, Platform platform) {
        this.partitionReader = partitionReader;
        this.settings = settings;
        this.memoryBudget = memoryBudget;
        this.platform = platform;
        this.pause = new Deadline(platform.nanoTime(), Duration.ZERO);
    }

    /** Returns the noisy tenants, which the scan skips. */
    public Set<String> noisyTenants() {
        return noisyTenants;
    }

    /** Returns the position that the scan has reached. */
    public long scannedTo() {
        return scannedTo;
    }

    /**
     * Returns the records that may be delivered ahead of the cursor.
     *
     * @param cursor the cursor's position
     * @param end the position after the batch. It may move back, so records stay buffered until the cursor passes them
     * @param settled the records settled ahead of the cursor, by position
     * @return records in log order, possibly of failing or parked entities
     */
    public List<LogRecord> beyondBatch(long cursor, long end, Map<Long, Disposition> settled) {
        if (end < begun || end >= scannedTo) {
            reset();
            begun = end;
            scannedTo = end;
        }
        buffer.removeIf(record -> record.position() < cursor || settled.containsKey(record.position()));
        scanIfDue(settled);
        arrivals.clear();
        return buffer.stream().filter(record -> record.position() >= end).toList();
    }

    /**
     * Returns the records found since {@link #beyondBatch} or the last non-empty result, unless all belong to {@code
     * tenant}.
     *
     * @param tenant the tenant whose events are next
     * @param settled the records settled ahead of the cursor, by position
     * @return records in log order. The caller MUST plan them all before it calls again, or an entity's later event
     *     would come first
     */
    public List<LogRecord> arrivals(String tenant, Map<Long, Disposition> settled) {
        scanIfDue(settled);
        if (arrivals.stream().allMatch(one -> tenant(one).equals(tenant))) {
            return List.of();
        }
        List<LogRecord> arrived = List.copyOf(arrivals);
        arrivals.clear();
        return arrived;
    }

    private void scanIfDue(Map<Long, Disposition> settled) {
        long now = platform.nanoTime();
        if (pause.remaining(now).isZero()
                && freeSlots() > 0
                && settled.size() < MAX_BATCHES_AHEAD * settings.slabRecords()) {
            scan();
            long done = platform.nanoTime();
            pause = new Deadline(done, Duration.ofNanos(PAUSE_FACTOR * (done - now)));
        }
    }

    /**
     * Returns the free slots of the buffer, which holds half a batch. The other half is for the records at the cursor.
     */
    private int freeSlots() {
        return settings.slabRecords() / 2 - slots(buffer.stream());
    }

    private int slots(Stream<LogRecord> records) {
        return (int) Math.min(records.mapToLong(memoryBudget::slots).sum(), Integer.MAX_VALUE);
    }

    private void scan() {
        List<LogRecord> page = partitionReader
                .readBeyond(scannedTo, memoryBudget.maxBatchRecords(), memoryBudget.maxBatchBytes())
                .records();
        if (slots(page.stream().filter(this::isQuiet)) > freeSlots()) {
            excludeNoisyTenants(page);
        }
        int freeSlots = freeSlots();
        for (LogRecord record : page) {
            if (isQuiet(record)) {
                freeSlots -= memoryBudget.slots(record);
                if (freeSlots < 0) {
                    return;
                }
                buffer.add(record);
                arrivals.add(record);
            }
            scannedTo = record.position() + 1;
        }
    }

    /** Marks the tenants with many records as noisy, and drops their records from the buffer. */
    private void excludeNoisyTenants(List<LogRecord> page) {
        Map<String, Integer> counts = new HashMap<>();
        Stream.concat(buffer.stream(), page.stream().filter(this::isQuiet))
                .forEach(record -> counts.merge(tenant(record), memoryBudget.slots(record), Integer::sum));
        int many = settings.slabRecords() / NOISY_DIVISOR;
        counts.forEach((tenant, count) -> {
            if (count > many) {
                noisyTenants.add(tenant);
            }
        });
        buffer.removeIf(record -> !isQuiet(record));
        arrivals.removeIf(record -> !isQuiet(record));
    }

    private boolean isQuiet(LogRecord record) {
        return !noisyTenants.contains(tenant(record));
    }

    /** Resets the scan. */
    public void reset() {
        noisyTenants.clear();
        buffer.clear();
        arrivals.clear();
        begun = 0;
        scannedTo = 0;
    }

    private static String tenant(LogRecord record) {
        return record.event().entity().tenant();
    }
}
