// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lookahead;

import dev.fanout.Settings;
import dev.fanout.internal.delivery.Disposition;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.spi.Log;
import dev.fanout.spi.LogRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds events of other entities beyond a batch whose remaining events all belong to entities in retry backoff. Those
 * events need not wait, and only their results can distinguish a poison event from an outage. They are settled ahead of
 * the cursor. An entity that fails there also enters backoff, and is selected again when its retry is due.
 *
 * <p>Invariant: each record between the cursor and {@code scannedTo} is settled, or its entity is in {@code firstSkipped} with
 * that position or an earlier one.
 */
public final class RetryLookahead {

    /** With more failing entities than this the target is probably down, so only a few new entities are probed. */
    private static final int OUTAGE_THRESHOLD = 100;

    private static final int OUTAGE_PROBES = 8;

    /** The maximum number of batches to scan in one step. The next step resumes the scan. */
    private static final int MAX_BATCHES_PER_SCAN = 16;

    private final PartitionReader partitionReader;
    private final Settings settings;
    private final MemoryBudget memoryBudget;
    /** The position of the first skipped record of each entity. */
    private final Map<Long, Long> firstSkipped = new HashMap<>();

    private long scannedTo;
    private Optional<Duration> dueIn = Optional.empty();

    public RetryLookahead(PartitionReader partitionReader, Settings settings, MemoryBudget memoryBudget) {
        this.partitionReader = partitionReader;
        this.settings = settings;
        this.memoryBudget = memoryBudget;
    }

    /** Returns whether all unsettled records belong to failing entities. */
    public static boolean isNeeded(List<LogRecord> records, Set<Long> failing, Map<Long, Disposition> settled) {
        return !failing.isEmpty()
                && !records.isEmpty()
                && records.stream()
                        .allMatch(one -> failing.contains(one.entityNo()) || settled.containsKey(one.position()));
    }

    /** Returns whether the limit of records settled ahead of the cursor is reached. */
    public boolean isFull(Map<Long, Disposition> settled) {
        return settled.size() >= TenantLookahead.MAX_BATCHES_AHEAD * settings.slabRecords();
    }

    /**
     * Returns the next deliverable events beyond the batch, in log order. Entities whose retry is due and entities that
     * have not failed have separate quotas, so retries cannot starve the latter.
     *
     * @param batch the batch at the cursor
     * @param failing the failing entities
     * @param waiting those whose backoff has not expired
     * @param settled the records settled ahead of the cursor, by position
     * @param limit each quota, in {@linkplain MemoryBudget#slots record slots}
     */
    public List<LogRecord> scan(
            List<LogRecord> batch, Set<Long> failing, Set<Long> waiting, Map<Long, Disposition> settled, int limit) {
        List<LogRecord> unsettled = batch.stream()
                .filter(one -> !settled.containsKey(one.position()))
                .toList();
        Set<Long> blocked = new HashSet<>(waiting);
        unsettled.forEach(one -> blocked.add(one.entityNo()));
        rewind(blocked);
        // The next batch may be smaller.
        unsettled.forEach(this::skip);
        scannedTo = Math.max(scannedTo, batch.get(batch.size() - 1).position() + 1);
        long from = scannedTo;
        int allowed = failing.size() > OUTAGE_THRESHOLD ? Math.min(OUTAGE_PROBES, limit) : limit;
        int freshQuota = allowed;
        int retryQuota = limit;
        List<LogRecord> others = new ArrayList<>();
        for (int read = 0; read < MAX_BATCHES_PER_SCAN; read++) {
            Log.Slab next =
                    partitionReader.readBeyond(from, memoryBudget.maxBatchRecords(), memoryBudget.maxBatchBytes());
            dueIn = next.dueIn();
            if (next.records().isEmpty()) {
                return others;
            }
            for (LogRecord record : next.records()) {
                boolean isFailing = failing.contains(record.entityNo());
                if (settled.containsKey(record.position())) {
                    continue;
                }
                if (blocked.contains(record.entityNo()) || (isFailing && retryQuota <= 0)) {
                    blocked.add(record.entityNo());
                    skip(record);
                } else if (isFailing) {
                    retryQuota -= memoryBudget.slots(record);
                    others.add(record);
                } else if (freshQuota > 0) {
                    freshQuota -= memoryBudget.slots(record);
                    others.add(record);
                } else {
                    return others;
                }
            }
            from = next.records().get(next.records().size() - 1).position() + 1;
            if (others.isEmpty()) {
                scannedTo = from;
            } else if (freshQuota < allowed) {
                return others;
            }
        }
        dueIn = Optional.of(Duration.ZERO);
        return others;
    }

    private void skip(LogRecord record) {
        firstSkipped.merge(record.entityNo(), record.position(), Math::min);
    }

    /** Rewinds the scan to the first skipped record of each entity that is deliverable again. */
    private void rewind(Set<Long> blocked) {
        firstSkipped.entrySet().removeIf(one -> {
            if (blocked.contains(one.getKey())) {
                return false;
            }
            scannedTo = Math.min(scannedTo, one.getValue());
            return true;
        });
    }

    /** After a scan that found nothing, returns the time until it may find something, if known. */
    public Optional<Duration> dueIn() {
        return dueIn;
    }

    /** Returns the position that the scan has reached. */
    public long scannedTo() {
        return scannedTo;
    }

    /** Resets the scan. */
    public void reset() {
        firstSkipped.clear();
        scannedTo = 0;
    }
}
