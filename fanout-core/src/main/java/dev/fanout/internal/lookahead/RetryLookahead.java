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
 * <p>Invariant: each record between the cursor and {@code seen} is settled, or its entity is in {@code passed} with
 * that position or an earlier one.
 */
public final class RetryLookahead {

    /** With more failing entities than this the target is probably down, so only a few new entities are probed. */
    private static final int MANY_HELD = 100;

    private static final int FEW = 8;

    /** The maximum number of batches to scan in one step. The next step resumes the scan. */
    private static final int SLABS_AT_ONCE = 16;

    private final PartitionReader partitionReader;
    private final Settings settings;
    private final MemoryBudget memoryBudget;
    /** The position of the first skipped record of each entity. */
    private final Map<Long, Long> passed = new HashMap<>();

    private long seen;
    private Optional<Duration> dueIn = Optional.empty();

    public RetryLookahead(PartitionReader partitionReader, Settings settings, MemoryBudget memoryBudget) {
        this.partitionReader = partitionReader;
        this.settings = settings;
        this.memoryBudget = memoryBudget;
    }

    /** Returns whether all unsettled records belong to failing entities. */
    public static boolean isNeeded(List<LogRecord> records, Set<Long> held, Map<Long, Disposition> settled) {
        return !held.isEmpty()
                && !records.isEmpty()
                && records.stream()
                        .allMatch(one -> held.contains(one.entityNo()) || settled.containsKey(one.position()));
    }

    /** Returns whether the limit of records settled ahead of the cursor is reached. */
    public boolean isFull(Map<Long, Disposition> settled) {
        return settled.size() >= TenantLookahead.SLABS_AHEAD * settings.slabRecords();
    }

    /**
     * Returns the next deliverable events beyond the batch, in log order. Entities whose retry is due and entities that
     * have not failed have separate quotas, so retries cannot starve the latter.
     *
     * @param slab the batch at the cursor
     * @param held the failing entities
     * @param waiting those whose backoff has not expired
     * @param settled the records settled ahead of the cursor, by position
     * @param most each quota, in {@linkplain MemoryBudget#places record slots}
     */
    public List<LogRecord> others(
            List<LogRecord> slab, Set<Long> held, Set<Long> waiting, Map<Long, Disposition> settled, int most) {
        List<LogRecord> unsettled = slab.stream()
                .filter(one -> !settled.containsKey(one.position()))
                .toList();
        Set<Long> left = new HashSet<>(waiting);
        unsettled.forEach(one -> left.add(one.entityNo()));
        comeBack(left);
        // The next batch may be smaller.
        unsettled.forEach(this::pass);
        seen = Math.max(seen, slab.get(slab.size() - 1).position() + 1);
        long from = seen;
        int allowed = held.size() > MANY_HELD ? Math.min(FEW, most) : most;
        int strangers = allowed;
        int known = most;
        List<LogRecord> others = new ArrayList<>();
        for (int read = 0; read < SLABS_AT_ONCE; read++) {
            Log.Slab next = partitionReader.readOn(from, memoryBudget.slabRecords(), memoryBudget.slabBytes());
            dueIn = next.dueIn();
            if (next.records().isEmpty()) {
                return others;
            }
            for (LogRecord record : next.records()) {
                boolean isHeld = held.contains(record.entityNo());
                if (settled.containsKey(record.position())) {
                    continue;
                }
                if (left.contains(record.entityNo()) || (isHeld && known <= 0)) {
                    left.add(record.entityNo());
                    pass(record);
                } else if (isHeld) {
                    known -= memoryBudget.places(record);
                    others.add(record);
                } else if (strangers > 0) {
                    strangers -= memoryBudget.places(record);
                    others.add(record);
                } else {
                    return others;
                }
            }
            from = next.records().get(next.records().size() - 1).position() + 1;
            if (others.isEmpty()) {
                seen = from;
            } else if (strangers < allowed) {
                return others;
            }
        }
        dueIn = Optional.of(Duration.ZERO);
        return others;
    }

    private void pass(LogRecord record) {
        passed.merge(record.entityNo(), record.position(), Math::min);
    }

    /** Rewinds the scan to the first skipped record of each entity that is deliverable again. */
    private void comeBack(Set<Long> left) {
        passed.entrySet().removeIf(one -> {
            if (left.contains(one.getKey())) {
                return false;
            }
            seen = Math.min(seen, one.getValue());
            return true;
        });
    }

    /** After a scan that found nothing, returns the time until it may find something, if known. */
    public Optional<Duration> dueIn() {
        return dueIn;
    }

    /** Returns the position that the scan has reached. */
    public long seen() {
        return seen;
    }

    /** Resets the scan. */
    public void forget() {
        passed.clear();
        seen = 0;
    }
}
