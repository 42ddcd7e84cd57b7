// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.internal.rebuild.PartitionBackfill.BackfillTarget;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.internal.store.OrderedHistory.Events;
import dev.fanout.internal.store.OrderedHistory.Keys;
import dev.fanout.internal.store.RebuildRecords.Place;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads the history by sequence number. It lists the keys of all events, and then loads only those of its partition.
 * <p>All events behind the child's cursor had committed when the rebuild began, so a page that misses an open transaction
 * misses only events of the cursor.
 * <p>A checkpoint holds the negated sequence number in place of the entity's. A reader by entity then
 * starts at the first entity, and the gates drop the duplicates. A backfill with a positive number continues by entity.
 */
final class AppendOrderSource implements PageSource {

    private static final SanitizingLogger LOG = SanitizingLogger.of(AppendOrderSource.class);
    private static final int KEYS_PER_QUERY = 16_384;
    private static final int ENTITIES_PER_BLOCK = 4_096;

    /** Limits {@link #blocks} to about 1 MB. */
    private static final int MAX_BLOCKS = 1_024;

    private final OrderedHistory history;
    private final BackfillTarget target;
    private final BackfillCutoff cutoff;
    private final CompactionCheck compactionCheck;
    private final int partitions;

    /** The partition's index in the current set; negative for a sealed partition, which has no entities. */
    private final int index;

    private final long upTo;

    /** Two bits per entity: whether its partition is known, and whether it is this one. */
    private final Map<Long, BitSet> blocks = new HashMap<>();

    private Keys keys = new Keys(new long[0], new long[0]);
    private int next;
    private long after;
    private long examined;

    /**
     * A checkpoint MUST NOT pass an event that is left to the log. If retention removed it before a restart, a later
     * version could come from the history without it.
     */
    private boolean holdsCheckpoint;

    AppendOrderSource(
            OrderedHistory history,
            BackfillTarget target,
            BackfillCutoff cutoff,
            CompactionCheck compactionCheck,
            Place from) {
        this.history = history;
        this.target = target;
        this.cutoff = cutoff;
        this.compactionCheck = compactionCheck;
        this.partitions = target.set().size();
        this.index = target.partition().partition() - target.set().first();
        this.upTo = index < 0 ? 0 : history.lastSequence();
        this.after = -from.entity();
        this.examined = from.examined();
    }

    @Override
    public BackfillPage next(int limit, long bytes) {
        if (next == keys.sequences().length && !readKeys()) {
            return new BackfillPage(List.of(), -after, ALL, examined, Then.FINISH);
        }
        List<Long> wanted = new ArrayList<>();
        long last = after;
        for (int i = next; i < keys.sequences().length && wanted.size() < limit; i++) {
            last = keys.sequences()[i];
            if (isOwn(keys.entities()[i])) {
                wanted.add(last);
            }
        }
        List<LogRecord> records = List.of();
        if (!wanted.isEmpty()) {
            Events read = history.events(target.stream(), wanted, bytes);
            if (read.inverted()) {
                return continueByEntity("events were appended while the database's sequences were behind");
            }
            // After a server crash, a sequence number may belong to another event.
            records = read.records().stream()
                    .filter(record -> isOwn(record.entityNo()))
                    .toList();
            cutoff.scanInAppendOrder(records);
            if (cutoff.hasRepeats(records)) {
                return continueByEntity(
                        "a reattached upstream child is repeating events; rebuild again when they have arrived");
            }
            holdsCheckpoint |=
                    records.stream().anyMatch(record -> cutoff.isInTransit(record) && !cutoff.isParkedUpstream(record));
            if (!read.records().isEmpty() && read.records().size() < wanted.size()) {
                last = read.last();
            }
        }
        List<LogRecord> backfilled =
                records.stream().filter(record -> !cutoff.isInTransit(record)).toList();
        compactionCheck.onPage(records, backfilled);
        advanceTo(last);
        return new BackfillPage(backfilled, -after, ALL, examined, holdsCheckpoint ? Then.CONTINUE : Then.CHECKPOINT);
    }

    /** Every partition sees every key, so each counts only its share as examined. */
    private void advanceTo(long last) {
        for (; next < keys.sequences().length && keys.sequences()[next] <= last; next++) {
            if (keys.sequences()[next] % partitions == index
                    && Math.abs(keys.entities()[next]) <= target.rebuild().lastEntity()) {
                examined++;
            }
        }
        after = last;
    }

    private BackfillPage continueByEntity(String reason) {
        LOG.warn(
                "child={} replays partition={} entity by entity instead of in append order, because {}",
                target.rebuild().child(),
                target.partition().partition(),
                reason);
        return new BackfillPage(List.of(), 1, 0, 0, Then.CHECKPOINT);
    }

    private boolean readKeys() {
        if (after >= upTo) {
            return false;
        }
        Keys read = history.keys(target.stream(), after, upTo, KEYS_PER_QUERY);
        if (partitions > 1) {
            findOwnEntities(read);
        }
        keys = read;
        next = 0;
        return read.sequences().length > 0;
    }

    private void findOwnEntities(Keys read) {
        if (blocks.size() > MAX_BLOCKS) {
            blocks.clear();
        }
        List<Long> unknown = Arrays.stream(read.entities())
                .filter(entity -> entity > 0 && !block(entity).get(bit(entity)))
                .boxed()
                .toList();
        if (!unknown.isEmpty()) {
            history.inTenantPartition(unknown, index, partitions)
                    .forEach(entity -> block(entity).set(bit(entity) + 1));
            unknown.forEach(entity -> block(entity).set(bit(entity)));
        }
    }

    private boolean isOwn(long entity) {
        return entity > 0
                && entity <= target.rebuild().lastEntity()
                && (partitions == 1 || block(entity).get(bit(entity) + 1));
    }

    private BitSet block(long entity) {
        return blocks.computeIfAbsent(entity / ENTITIES_PER_BLOCK, any -> new BitSet());
    }

    private static int bit(long entity) {
        return 2 * (int) (entity % ENTITIES_PER_BLOCK);
    }
}
