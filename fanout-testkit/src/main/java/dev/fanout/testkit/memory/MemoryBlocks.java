// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Parked.Action;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Implements {@link Blocks} in memory. */
record MemoryBlocks(MemoryDatabase database, NodeConnection nodeConnection, StoreConfig storeConfig) implements Blocks {

    @Override
    public List<Block> of(String queue, int partition) {
        return nodeConnection.read(() -> {
            Set<Long> instances = database.queues
                    .instances(queue)
                    .map(QueueTable.InstanceRow::no)
                    .collect(Collectors.toSet());
            return table().rows()
                    .filter(row -> row.partition() == partition)
                    .map(BlockTable.BlockRow::block)
                    .filter(block -> instances.contains(block.instance()))
                    .toList();
        });
    }

    @Override
    public List<LogRecord> undecided(long instance, long entityNo, long after, int limit, long bytes) {
        return nodeConnection.read(() -> table().find(instance, entityNo).stream()
                .flatMap(row -> LogTable.upTo(row.events().tailMap(after, false).values(), limit, bytes).stream())
                .map(row -> row.record(storeConfig.codec()))
                .toList());
    }

    @Override
    public List<ParkedEntity> parked(String queue, String tenant, String id, int limit) {
        return nodeConnection.read(() -> parked(queue, tenant, id)
                .sorted(Comparator.comparing(BlockTable.BlockRow::triedAt))
                .limit(limit)
                .filter(row -> !row.events().isEmpty())
                .map(MemoryBlocks::listed)
                .toList());
    }

    private Stream<BlockTable.BlockRow> parked(String queue, String tenant, String id) {
        return database.queues.find(queue, tenant, id).stream()
                .flatMap(one -> table().rows(one.no()))
                .filter(row -> row.block().parked());
    }

    private static ParkedEntity listed(BlockTable.BlockRow row) {
        EventRow first = row.events().firstEntry().getValue().event();
        return new ParkedEntity(
                first.entity(),
                first.version(),
                first.facts().id(),
                row.block().cause(),
                row.block().attempts(),
                row.triedAt(),
                row.triedAt(),
                row.events().size());
    }

    @Override
    public long unpark(String queue, String tenant, String id, Optional<EntityRef> entity, Action action) {
        long discards = action == Action.DISCARD ? Long.MAX_VALUE : 0;
        return unparkUntil(queue, tenant, id, entity, Parked.UNBOUNDED, discards);
    }

    @Override
    public long unparkUntil(
            String queue, String tenant, String id, Optional<EntityRef> entity, Instant until, long discards) {
        return unpark(queue, tenant, id, entity, until, discards, false);
    }

    @Override
    public void unparkOnSchedule(String queue, String id, EntityRef entity) {
        unpark(queue, entity.tenant(), id, Optional.of(entity), Parked.UNBOUNDED, 0, true);
    }

    private long unpark(
            String queue,
            String tenant,
            String id,
            Optional<EntityRef> entity,
            Instant until,
            long discards,
            boolean scheduled) {
        return nodeConnection.write(() -> {
            List<BlockTable.BlockRow> selected = parked(queue, tenant, id)
                    .filter(row -> !row.triedAt().isAfter(until))
                    .filter(row -> entity.isEmpty()
                            || entity.equals(database.entities.name(row.block().entityNo())))
                    .toList();
            for (BlockTable.BlockRow row : selected) {
                long instance = row.block().instance();
                row.events().keySet().stream()
                        .limit(discards)
                        .forEach(version -> database.outcomes.addDiscardedItem(
                                instance, row.block().entityNo(), version, database.clock.instant(), ""));
                database.queues.unparked(instance, table().unpark(row, discards, scheduled));
            }
            return (long) selected.size();
        });
    }

    private BlockTable table() {
        return database.queues.blocks;
    }
}
