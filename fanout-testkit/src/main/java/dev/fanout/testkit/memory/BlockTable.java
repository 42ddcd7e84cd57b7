// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.Blocks.Block;
import dev.fanout.internal.store.Blocks.Decided;
import dev.fanout.internal.store.Parked.RetryState;
import dev.fanout.testkit.internal.StoredWait;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongToIntFunction;
import java.util.stream.Stream;

/** Stores the entities blocked for queue instances, with their undecided events. */
final class BlockTable {

    private final Map<BlockKey, BlockRow> blocks =
            new TreeMap<>(Comparator.comparingLong(BlockKey::instance).thenComparingLong(BlockKey::entityNo));
    private final Map<BlockKey, Integer> scheduledRetries = new HashMap<>();
    private final UndoLog undoLog;

    BlockTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    private record BlockKey(long instance, long entityNo) {}

    /** A block, and its events by version. */
    record BlockRow(Block block, int partition, Instant triedAt, NavigableMap<Long, LogTable.LogRow> events) {}

    Stream<BlockRow> rows() {
        return blocks.values().stream();
    }

    Stream<BlockRow> rows(long instance) {
        return rows().filter(blockRow -> blockRow.block().instance() == instance);
    }

    Optional<BlockRow> find(long instance, long entityNo) {
        return Optional.ofNullable(blocks.get(new BlockKey(instance, entityNo)));
    }

    /** Lists an instance's parked entities. */
    Stream<StoredWait> waits(long instance, String queue) {
        return rows(instance)
                .filter(row -> row.block().parked())
                .map(row -> new StoredWait(
                        StoredWait.Kind.SCHEDULED,
                        queue,
                        scheduledRetries.getOrDefault(
                                new BlockKey(instance, row.block().entityNo()), 0),
                        row.triedAt()));
    }

    Stream<EventRow> events() {
        return rows().flatMap(blockRow -> blockRow.events().values().stream()).map(LogTable.LogRow::event);
    }

    void put(Block block, int partition, Instant now) {
        boolean requeued = !block.parked()
                && find(block.instance(), block.entityNo())
                        .filter(was -> was.block().parked() || was.block().requeued())
                        .isPresent();
        BlockRow blockRow = new BlockRow(
                new Block(
                        block.instance(), block.entityNo(), block.attempts(), block.parked(), block.cause(), requeued),
                partition,
                now,
                find(block.instance(), block.entityNo()).map(BlockRow::events).orElseGet(TreeMap::new));
        undoLog.put(blocks, new BlockKey(block.instance(), block.entityNo()), blockRow);
    }

    void add(long instance, LogTable.LogRow undecided) {
        long version = undecided.event().version();
        find(instance, undecided.event().entityNo())
                .filter(blockRow -> !blockRow.events().containsKey(version))
                .ifPresent(blockRow -> undoLog.put(blockRow.events(), version, undecided));
    }

    /** Moves the entities blocked for an instance to other partitions. */
    void move(long instance, LongToIntFunction partitionOf) {
        for (BlockRow row : rows(instance).toList()) {
            put(row.block(), partitionOf.applyAsInt(row.block().entityNo()), row.triedAt());
            new TreeMap<>(row.events()).forEach((version, event) -> undoLog.put(row.events(), version, event.moved()));
        }
    }

    void remove(Decided decided) {
        find(decided.instance(), decided.entityNo())
                .ifPresent(blockRow -> undoLog.removeIf(blockRow.events(), version -> version <= decided.upTo()));
        undoLog.remove(scheduledRetries, new BlockKey(decided.instance(), decided.entityNo()));
        if (decided.upTo() == Decided.ALL) {
            undoLog.remove(blocks, new BlockKey(decided.instance(), decided.entityNo()));
        }
    }

    void remove(Set<Long> instances) {
        undoLog.removeIf(blocks, blockKey -> instances.contains(blockKey.instance()));
    }

    /** Unparks an entity and returns the number of discarded events. */
    long unpark(BlockRow blockRow, long discards, boolean scheduled) {
        Block was = blockRow.block();
        if (!scheduled) {
            undoLog.remove(scheduledRetries, new BlockKey(was.instance(), was.entityNo()));
        }
        put(
                new Block(was.instance(), was.entityNo(), was.attempts(), false, was.cause()),
                blockRow.partition(),
                blockRow.triedAt());
        long upTo = blockRow.events().keySet().stream().limit(discards).reduce(0L, Math::max);
        return undoLog.removeIf(blockRow.events(), version -> version <= upTo);
    }

    /** Returns whether an entity waits for an automatic retry. */
    boolean isWaiting(BlockRow row, int retries, Instant staleUntil) {
        BlockKey key = new BlockKey(row.block().instance(), row.block().entityNo());
        return row.block().parked()
                && scheduledRetries.getOrDefault(key, 0) < retries
                && row.triedAt().isAfter(staleUntil);
    }

    Optional<RetryState> retryState(long instance, long entityNo) {
        int retries = scheduledRetries.getOrDefault(new BlockKey(instance, entityNo), 0);
        return find(instance, entityNo)
                .filter(row -> row.block().parked())
                .map(row ->
                        new RetryState(row.block().attempts(), false, true, true, false, retries, row.triedAt(), null));
    }

    /** Records a retry if the entity is parked and due, and returns whether it is. */
    boolean takeIfDue(BlockRow row, RetrySchedule schedule, boolean counts) {
        BlockKey key = new BlockKey(row.block().instance(), row.block().entityNo());
        int retries = scheduledRetries.getOrDefault(key, 0);
        boolean due = row.block().parked() && schedule.isDue(row.triedAt(), retries);
        if (due) {
            undoLog.put(scheduledRetries, key, retries + (counts ? 1 : 0));
            put(row.block(), row.partition(), schedule.now());
        }
        return due;
    }
}
