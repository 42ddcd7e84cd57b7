// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Start;
import dev.fanout.Queue.State;
import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Queues.Behind;
import dev.fanout.internal.store.Queues.Item;
import dev.fanout.internal.store.Queues.Registration;
import dev.fanout.internal.store.StreamPartition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.IntPredicate;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Stores queue instances, their items, their delivery records and their catch-up state. */
final class QueueTable {

    private final Map<Long, InstanceRow> instances = new TreeMap<>();
    private final Map<Long, NavigableMap<Long, QueuedItem>> items = new HashMap<>();
    private final NavigableMap<DeliveryKey, ItemPosition> delivered = new TreeMap<>();
    private final Map<CatchUpKey, Behind> behind = new TreeMap<>(Comparator.comparingInt(CatchUpKey::attachment)
            .thenComparingInt(CatchUpKey::partition)
            .thenComparingLong(CatchUpKey::instance));
    private final Map<Long, Boolean> paused = new HashMap<>();
    private final Map<Long, Long> lost = new HashMap<>();
    private final Map<Long, Long> discarded = new HashMap<>();

    /** The instances and entities whose delivery records were pruned, with version 0. */
    private final Map<DeliveryKey, Boolean> receipts = new HashMap<>();

    final BlockTable blocks;
    private final Map<Long, Instant> failingSince = new HashMap<>();
    private final UndoLog undoLog;
    private final Sequence numbers;
    private final Sequence changes;
    private final Sequence itemNumbers;

    QueueTable(UndoLog undoLog) {
        this.undoLog = undoLog;
        this.blocks = new BlockTable(undoLog);
        this.numbers = undoLog.sequence(1, UndoLog.AHEAD);
        this.changes = undoLog.sequence(1, UndoLog.AHEAD);
        this.itemNumbers = undoLog.sequence(1, UndoLog.AHEAD);
    }

    /** An instance. */
    record InstanceRow(long no, long change, String queue, boolean removed, boolean late, Registration registration) {

        InstanceSpec spec() {
            return registration.spec();
        }

        private boolean is(String otherQueue, String tenant, String id) {
            return !removed
                    && queue.equals(otherQueue)
                    && spec().tenant().equals(tenant)
                    && spec().id().equals(id);
        }
    }

    /** An event that waits for an instance. */
    record QueuedItem(long no, long instance, long entityNo, long version, Instant since) {}

    private record DeliveryKey(long instance, long entityNo, long version) implements Comparable<DeliveryKey> {

        @Override
        public int compareTo(DeliveryKey other) {
            if (instance != other.instance) {
                return Long.compare(instance, other.instance);
            }
            return entityNo == other.entityNo
                    ? Long.compare(version, other.version)
                    : Long.compare(entityNo, other.entityNo);
        }

        boolean isOfSameQueue(DeliveryKey other) {
            return instance == other.instance && entityNo == other.entityNo;
        }
    }

    private record ItemPosition(StreamPartition partition, long position) {}

    private record CatchUpKey(int attachment, int partition, long instance) {}

    Stream<InstanceRow> instances() {
        return instances.values().stream();
    }

    Stream<InstanceRow> instances(String queue) {
        return instances().filter(instanceRow -> instanceRow.queue().equals(queue));
    }

    /** Returns the partitions in which instances need to catch up. */
    Stream<Leases.Asked> partitionsToCatchUp() {
        return behind.entrySet().stream()
                .filter(entry -> entry.getValue().state() == State.CATCHING_UP)
                .map(entry -> new Leases.Asked(
                        entry.getKey().attachment(), entry.getKey().partition()));
    }

    Optional<InstanceRow> find(String queue, String tenant, String id) {
        return instances.values().stream()
                .filter(instanceRow -> instanceRow.is(queue, tenant, id))
                .findFirst();
    }

    /** Stores an instance, keeping its number if it already exists. */
    InstanceRow put(String queue, Registration registration) {
        Optional<InstanceRow> known =
                find(queue, registration.spec().tenant(), registration.spec().id());
        long no = known.map(InstanceRow::no).orElseGet(numbers::next);
        boolean late = known.map(InstanceRow::late).orElse(!(registration.spec().start() instanceof Start.Tail));
        InstanceRow instanceRow = new InstanceRow(no, changes.next(), queue, false, late, registration);
        undoLog.put(instances, no, instanceRow);
        return instanceRow;
    }

    void rename(String queue, String newName) {
        for (InstanceRow row : instances(queue).toList()) {
            undoLog.put(
                    instances,
                    row.no(),
                    new InstanceRow(row.no(), row.change(), newName, row.removed(), row.late(), row.registration()));
        }
    }

    void remove(InstanceRow instanceRow) {
        undoLog.put(
                instances,
                instanceRow.no(),
                new InstanceRow(
                        instanceRow.no(),
                        changes.next(),
                        instanceRow.queue(),
                        true,
                        instanceRow.late(),
                        instanceRow.registration()));
    }

    /** Updates an instance after an entity is unparked for it. */
    void unparked(long instance, long events) {
        undoLog.put(discarded, instance, discarded(instance) + events);
        instance(instance).ifPresent(instanceRow -> put(instanceRow.queue(), instanceRow.registration()));
    }

    void countDiscardedItem(long instance) {
        undoLog.put(discarded, instance, discarded(instance) + 1);
    }

    void acceptLostRecords(String queue) {
        instances(queue).forEach(row -> undoLog.put(lost, row.no(), 0L));
    }

    Optional<Instant> failingSince(long instanceNo) {
        return Optional.ofNullable(failingSince.get(instanceNo));
    }

    void markFailing(long instanceNo, @Nullable Instant since) {
        if (since == null) {
            undoLog.remove(failingSince, instanceNo);
        } else if (!failingSince.containsKey(instanceNo)) {
            undoLog.put(failingSince, instanceNo, since);
        }
    }

    boolean isPaused(long instance) {
        return paused.getOrDefault(instance, false);
    }

    void pause(long instance, boolean value) {
        undoLog.put(paused, instance, value);
    }

    long lost(long instance) {
        return lost.getOrDefault(instance, 0L);
    }

    long discarded(long instance) {
        return discarded.getOrDefault(instance, 0L);
    }

    void fallBehind(int attachment, int partition, Behind entry) {
        undoLog.put(behind, new CatchUpKey(attachment, partition, entry.instance()), entry);
    }

    /** Takes the lagging instances that are beyond a position back to it. */
    void rewind(int attachment, int partition, long target) {
        for (Behind was : behind(attachment, partition)) {
            long position = Math.min(was.position(), target);
            fallBehind(
                    attachment,
                    partition,
                    new Behind(was.instance(), position, was.state(), was.change(), was.attempts(), was.cause()));
        }
    }

    /** Deletes the positions of all instances in a partition. */
    void rejoinAll(int attachment, int partition) {
        undoLog.removeIf(behind, key -> key.attachment() == attachment && key.partition() == partition);
    }

    /** Overwrites the causes of the tenants' lagging instances. */
    void replaceCauses(Set<String> tenants, String cause) {
        Map.copyOf(behind)
                .forEach((key, was) -> instance(was.instance())
                        .filter(row -> was.cause() != null
                                && tenants.contains(row.spec().tenant()))
                        .ifPresent(row -> undoLog.put(
                                behind,
                                key,
                                new Behind(
                                        was.instance(),
                                        was.position(),
                                        was.state(),
                                        was.change(),
                                        was.attempts(),
                                        cause))));
    }

    List<Behind> behind(int attachment, int partition) {
        return behind.entrySet().stream()
                .filter(entry -> entry.getKey().attachment() == attachment
                        && entry.getKey().partition() == partition)
                .map(Map.Entry::getValue)
                .toList();
    }

    Stream<Behind> behind(long instance) {
        return behind.values().stream().filter(entry -> entry.instance() == instance);
    }

    /** Returns an instance's queued items, by number. */
    NavigableMap<Long, QueuedItem> items(long instance) {
        return Collections.unmodifiableNavigableMap(items.getOrDefault(instance, Collections.emptyNavigableMap()));
    }

    Optional<InstanceRow> instance(long no) {
        return Optional.ofNullable(instances.get(no)).filter(instanceRow -> !instanceRow.removed());
    }

    /** Removes an item from its instance queue, if present. */
    Optional<QueuedItem> take(long instance, long no) {
        Map<Long, QueuedItem> queued = items.getOrDefault(instance, Collections.emptyNavigableMap());
        Optional<QueuedItem> item = Optional.ofNullable(queued.get(no));
        item.ifPresent(entry -> undoLog.remove(queued, no));
        return item;
    }

    /** Enqueues the items of a checkpoint. */
    void advance(Checkpoint checkpoint, Instant now, EntityTable entities, LogTable log) {
        StreamPartition at = new StreamPartition(checkpoint.attachment().stream(), checkpoint.partition());
        int attachment = checkpoint.attachment().no();
        checkpoint.enqueued().items().forEach(item -> add(at, item, now));
        checkpoint.enqueued().behind().forEach(entry -> fallBehind(attachment, checkpoint.partition(), entry));
        checkpoint
                .enqueued()
                .joined()
                .forEach(instance ->
                        undoLog.remove(behind, new CatchUpKey(attachment, checkpoint.partition(), instance)));
        checkpoint
                .enqueued()
                .lost()
                .forEach((instance, records) -> undoLog.put(lost, instance, lost(instance) + records));
        Blocks.Changes changed = checkpoint.enqueued().blocks();
        changed.blocks().stream()
                .filter(entry -> instance(entry.instance()).isPresent())
                .forEach(entry -> blocks.put(entry, at.partition(), now));
        changed.undecided().forEach(item -> keep(at, item, entities, log));
        changed.decided().forEach(blocks::remove);
    }

    /** The tenant sequence of an item's event; 0 if the stream has none or the record is gone. */
    long tenantSequence(Claim item, LogTable log) {
        return Optional.ofNullable(delivered.get(new DeliveryKey(item.instanceNo(), item.entityNo(), item.version())))
                .flatMap(at -> log.at(at.partition().stream(), at.partition().partition(), at.position()))
                .map(LogTable.LogRow::tenantSequence)
                .orElse(0L);
    }

    private void keep(StreamPartition at, Item item, EntityTable entities, LogTable log) {
        if (instance(item.instance()).isPresent()
                && isNewer(new DeliveryKey(item.instance(), item.entityNo(), item.version()))) {
            long number = log.at(at.stream(), at.partition(), item.position())
                    .map(LogTable.LogRow::tenantSequence)
                    .orElse(0L);
            entities.event(item.entityNo(), item.version())
                    .ifPresent(event -> blocks.add(
                            item.instance(), new LogTable.LogRow(item.position(), Instant.EPOCH, event, number)));
        }
    }

    private void add(StreamPartition at, Item item, Instant now) {
        InstanceRow instance = instances.get(item.instance());
        DeliveryKey event = new DeliveryKey(item.instance(), item.entityNo(), item.version());
        if (instance != null && !instance.removed() && isNewer(event)) {
            undoLog.put(delivered, event, new ItemPosition(at, item.position()));
            long no = itemNumbers.next();
            undoLog.put(
                    items.computeIfAbsent(item.instance(), entry -> new TreeMap<>()),
                    no,
                    new QueuedItem(no, item.instance(), item.entityNo(), item.version(), now));
        }
    }

    /** Returns whether neither this event nor a later version of its entity was ever enqueued for the instance. */
    private boolean isNewer(DeliveryKey event) {
        DeliveryKey next = delivered.ceilingKey(event);
        return next == null || !next.isOfSameQueue(event);
    }

    /**
     * Deletes the items of removed instances and the catch-up positions of ended attachments. The queue's owner deletes
     * a removed instance's own position, because some nodes may not have seen the removal yet.
     */
    long sweep(IntPredicate ended) {
        LongPredicate removed = instance -> instance(instance).isEmpty();
        long rows = undoLog.removeIf(behind, entry -> ended.test(entry.attachment()));
        for (Map.Entry<Long, NavigableMap<Long, QueuedItem>> queued : items.entrySet()) {
            if (removed.test(queued.getKey())) {
                rows += undoLog.removeIf(queued.getValue(), item -> true);
            }
        }
        return rows;
    }

    /**
     * Deletes the instance queues of a deleted stream: first the items, then the delivery records, then the instances.
     */
    long remove(Set<Long> instanceNos, int limit) {
        long rows = 0;
        for (long queued : instanceNos) {
            Map<Long, QueuedItem> waiting = items.getOrDefault(queued, Collections.emptyNavigableMap());
            rows += undoLog.removeIf(waiting, item -> true, (int) (limit - rows));
        }
        rows = rows > 0 ? rows : undoLog.removeIf(delivered, entry -> instanceNos.contains(entry.instance()), limit);
        if (rows > 0) {
            return rows;
        }
        undoLog.removeIf(behind, entry -> instanceNos.contains(entry.instance()));
        blocks.remove(instanceNos);
        return undoLog.removeIf(instances, instanceNos::contains, limit);
    }

    /**
     * Deletes the delivery records of deleted log records, except for parked events (tested by entity and version).
     */
    void prune(StreamPartition partition, long first, BiPredicate<Long, Long> parked) {
        List<DeliveryKey> deleted = new ArrayList<>();
        delivered.forEach((event, itemPosition) -> {
            if (itemPosition.position() < first
                    && itemPosition.partition().equals(partition)
                    && !parked.test(event.entityNo(), event.version())) {
                deleted.add(event);
            }
        });
        for (DeliveryKey event : deleted) {
            undoLog.remove(delivered, event);
            undoLog.put(receipts, new DeliveryKey(event.instance(), event.entityNo(), 0), true);
        }
    }

    /** Returns whether any event of an entity was ever enqueued for an instance. */
    boolean hasReceived(long instance, long entityNo) {
        DeliveryKey any = new DeliveryKey(instance, entityNo, 0);
        return receipts.containsKey(any) || !isNewer(any);
    }

    /** Returns the newest version of an entity that was enqueued for an instance; 0 if only a receipt is left. */
    OptionalLong newestDelivered(long instance, long entityNo) {
        DeliveryKey any = new DeliveryKey(instance, entityNo, 0);
        DeliveryKey newest = delivered.floorKey(new DeliveryKey(instance, entityNo, Long.MAX_VALUE));
        if (newest != null && newest.isOfSameQueue(any)) {
            return OptionalLong.of(newest.version());
        }
        return receipts.containsKey(any) ? OptionalLong.of(0) : OptionalLong.empty();
    }

    void removeReceipts(long entityNo) {
        undoLog.removeIf(receipts, receipt -> receipt.entityNo() == entityNo);
    }
}
