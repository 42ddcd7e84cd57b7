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
 * Looks past a slab in which every event that is left belongs to a held entity, for events of others: they need not wait for its
 * verdict, and only they can tell whether one event is broken or all is. They are settled ahead of the cursor, as others of the slab
 * are. Who fails there is held, too, and comes again when its time has come.
 *
 * <p>Invariant: of the records between the cursor and {@code seen}, each is settled or belongs to an entity that was {@code passed},
 * there or before.
 */
public final class RetryLookahead {

    /** With more entities held than that, what the child drives is likely down: others are tried, but not all of them. */
    private static final int MANY_HELD = 100;

    private static final int FEW = 8;

    /** So many slabs are read in a step that finds nobody: the next goes on there. */
    private static final int SLABS_AT_ONCE = 16;

    private final PartitionReader partitionReader;
    private final Settings settings;
    private final MemoryBudget memoryBudget;
    /** Where the first record is that was passed of an entity. */
    private final Map<Long, Long> passed = new HashMap<>();

    private long seen;
    private Optional<Duration> dueIn = Optional.empty();

    public RetryLookahead(PartitionReader partitionReader, Settings settings, MemoryBudget memoryBudget) {
        this.partitionReader = partitionReader;
        this.settings = settings;
        this.memoryBudget = memoryBudget;
    }

    /** Whether only held entities have anything left among some records. */
    public static boolean isNeeded(List<LogRecord> records, Set<Long> held, Map<Long, Disposition> settled) {
        return !held.isEmpty()
                && !records.isEmpty()
                && records.stream()
                        .allMatch(one -> held.contains(one.entityNo()) || settled.containsKey(one.position()));
    }

    /** Whether as much is settled ahead of the cursor as may be. */
    public boolean isFull(Map<Long, Disposition> settled) {
        return settled.size() >= TenantLookahead.SLABS_AHEAD * settings.slabRecords();
    }

    /**
     * Returns the next events of others: of some that are held and whose time has come, and always of some that never failed.
     *
     * @param slab what is before the cursor
     * @param held the entities that are held
     * @param waiting those of them whose time has not come
     * @param settled what is settled ahead of the cursor, by position
     * @param most how many {@linkplain MemoryBudget#places places} either may take
     * @return records in log order
     */
    public List<LogRecord> others(
            List<LogRecord> slab, Set<Long> held, Set<Long> waiting, Map<Long, Disposition> settled, int most) {
        List<LogRecord> unsettled = slab.stream()
                .filter(one -> !settled.containsKey(one.position()))
                .toList();
        Set<Long> left = new HashSet<>(waiting);
        unsettled.forEach(one -> left.add(one.entityNo()));
        comeBack(left);
        // the next slab may be smaller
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

    /** Who may be delivered again comes from where it was passed first. */
    private void comeBack(Set<Long> left) {
        passed.entrySet().removeIf(one -> {
            if (left.contains(one.getKey())) {
                return false;
            }
            seen = Math.min(seen, one.getValue());
            return true;
        });
    }

    /** Where nobody was found, how long until there may be, if that is known. */
    public Optional<Duration> dueIn() {
        return dueIn;
    }

    /** How far it has looked. */
    public long seen() {
        return seen;
    }

    /** Forgets what it has seen. */
    public void forget() {
        passed.clear();
        seen = 0;
    }
}
