// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Start;
import dev.fanout.Queue.State;
import dev.fanout.spi.Blocks;
import dev.fanout.spi.Claims.Claim;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Leases;
import dev.fanout.spi.Queues.Behind;
import dev.fanout.spi.Queues.Item;
import dev.fanout.spi.Queues.Registration;
import dev.fanout.spi.StreamPartition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.IntPredicate;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/** Stores queue instances, their items, their delivery records and their catch-up state. */
final class QueueTable {

    private final Map<Long, Row> instances = new TreeMap<>();
    private final Map<Long, NavigableMap<Long, Waiting>> items = new HashMap<>();
    private final NavigableMap<Delivered, Place> delivered = new TreeMap<>();
    private final Map<Late, Behind> behind = new TreeMap<>(Comparator.comparingInt(Late::attachment)
            .thenComparing(Late::partition)
            .thenComparing(Late::instance));
    private final Map<Long, Long> lost = new HashMap<>();
    private final Map<Long, Long> discarded = new HashMap<>();
    final BlockTable blocks;
    private final Journal journal;
    private final Sequence numbers;
    private final Sequence changes;
    private final Sequence itemNumbers;

    QueueTable(Journal journal) {
        this.journal = journal;
        this.blocks = new BlockTable(journal);
        this.numbers = journal.sequence(1, Journal.AHEAD);
        this.changes = journal.sequence(1, Journal.AHEAD);
        this.itemNumbers = journal.sequence(1, Journal.AHEAD);
    }

    /** An instance. */
    record Row(long no, long change, String queue, boolean removed, boolean late, Registration registration) {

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
    record Waiting(long no, long instance, long entityNo, long version, Instant since) {}

    private record Delivered(long instance, long entityNo, long version) implements Comparable<Delivered> {

        @Override
        public int compareTo(Delivered other) {
            if (instance != other.instance) {
                return Long.compare(instance, other.instance);
            }
            return entityNo == other.entityNo
                    ? Long.compare(version, other.version)
                    : Long.compare(entityNo, other.entityNo);
        }

        boolean isOfSameLine(Delivered other) {
            return instance == other.instance && entityNo == other.entityNo;
        }
    }

    private record Place(StreamPartition partition, long position) {}

    private record Late(int attachment, int partition, long instance) {}

    Stream<Row> instances() {
        return instances.values().stream();
    }

    Stream<Row> instances(String queue) {
        return instances().filter(row -> row.queue().equals(queue));
    }

    /** Returns the partitions in which instances need to catch up. */
    Stream<Leases.Asked> asked() {
        return behind.entrySet().stream()
                .filter(one -> one.getValue().state() == State.CATCHING_UP)
                .map(one ->
                        new Leases.Asked(one.getKey().attachment(), one.getKey().partition()));
    }

    Optional<Row> find(String queue, String tenant, String id) {
        return instances.values().stream()
                .filter(row -> row.is(queue, tenant, id))
                .findFirst();
    }

    /** Stores an instance, keeping its number if it already exists. */
    Row put(String queue, Registration registration) {
        Optional<Row> known =
                find(queue, registration.spec().tenant(), registration.spec().id());
        long no = known.map(Row::no).orElseGet(numbers::next);
        boolean late = known.map(Row::late).orElse(!(registration.spec().start() instanceof Start.Tail));
        Row row = new Row(no, changes.next(), queue, false, late, registration);
        journal.put(instances, no, row);
        return row;
    }

    void remove(Row row) {
        journal.put(
                instances,
                row.no(),
                new Row(row.no(), changes.next(), row.queue(), true, row.late(), row.registration()));
    }

    /** Updates an instance after an entity is unparked for it. */
    void unparked(long instance, long events) {
        journal.put(discarded, instance, discarded(instance) + events);
        instance(instance).ifPresent(row -> put(row.queue(), row.registration()));
    }

    long lost(long instance) {
        return lost.getOrDefault(instance, 0L);
    }

    long discarded(long instance) {
        return discarded.getOrDefault(instance, 0L);
    }

    void fallBehind(int attachment, int partition, Behind one) {
        journal.put(behind, new Late(attachment, partition, one.instance()), one);
    }

    List<Behind> behind(int attachment, int partition) {
        return behind.entrySet().stream()
                .filter(one ->
                        one.getKey().attachment() == attachment && one.getKey().partition() == partition)
                .map(Map.Entry::getValue)
                .toList();
    }

    Stream<Behind> behind(long instance) {
        return behind.values().stream().filter(one -> one.instance() == instance);
    }

    /** Returns an instance's queued items, by number. */
    NavigableMap<Long, Waiting> items(long instance) {
        return Collections.unmodifiableNavigableMap(items.getOrDefault(instance, Collections.emptyNavigableMap()));
    }

    Optional<Row> instance(long no) {
        return Optional.ofNullable(instances.get(no)).filter(row -> !row.removed());
    }

    /** Removes an item from its instance queue, if present. */
    Optional<Waiting> take(long instance, long no) {
        Map<Long, Waiting> line = items.getOrDefault(instance, Collections.emptyNavigableMap());
        Optional<Waiting> item = Optional.ofNullable(line.get(no));
        item.ifPresent(one -> journal.remove(line, no));
        return item;
    }

    /** Enqueues the items of a checkpoint. */
    void advance(Advance step, Instant now, EntityTable entities, LogTable log) {
        StreamPartition at = new StreamPartition(step.attachment().stream(), step.partition());
        int attachment = step.attachment().no();
        step.enqueued().items().forEach(item -> add(at, item, now));
        step.enqueued().behind().forEach(one -> fallBehind(attachment, step.partition(), one));
        step.enqueued()
                .joined()
                .forEach(instance -> journal.remove(behind, new Late(attachment, step.partition(), instance)));
        step.enqueued().lost().forEach((instance, records) -> journal.put(lost, instance, lost(instance) + records));
        Blocks.Changes changed = step.enqueued().blocks();
        changed.blocks().stream()
                .filter(one -> instance(one.instance()).isPresent())
                .forEach(one -> blocks.put(one, at.partition(), now));
        changed.undecided().forEach(item -> keep(at, item, entities, log));
        changed.decided().forEach(blocks::remove);
    }

    /** The tenant sequence of an item's event; 0 if the stream has none or the record is gone. */
    long tenantSequence(Claim item, LogTable log) {
        return Optional.ofNullable(delivered.get(new Delivered(item.line(), item.entityNo(), item.version())))
                .flatMap(at -> log.at(at.partition().stream(), at.partition().partition(), at.position()))
                .map(LogTable.Row::tenantSequence)
                .orElse(0L);
    }

    private void keep(StreamPartition at, Item item, EntityTable entities, LogTable log) {
        if (instance(item.instance()).isPresent()
                && isNewer(new Delivered(item.instance(), item.entityNo(), item.version()))) {
            long number = log.at(at.stream(), at.partition(), item.position())
                    .map(LogTable.Row::tenantSequence)
                    .orElse(0L);
            entities.event(item.entityNo(), item.version())
                    .ifPresent(event -> blocks.add(
                            item.instance(), new LogTable.Row(item.position(), Instant.EPOCH, event, number)));
        }
    }

    private void add(StreamPartition at, Item item, Instant now) {
        Row instance = instances.get(item.instance());
        Delivered event = new Delivered(item.instance(), item.entityNo(), item.version());
        if (instance != null && !instance.removed() && isNewer(event)) {
            journal.put(delivered, event, new Place(at, item.position()));
            long no = itemNumbers.next();
            journal.put(
                    items.computeIfAbsent(item.instance(), one -> new TreeMap<>()),
                    no,
                    new Waiting(no, item.instance(), item.entityNo(), item.version(), now));
        }
    }

    /** Returns whether neither this event nor a later version of its entity was ever enqueued for the instance. */
    private boolean isNewer(Delivered event) {
        Delivered next = delivered.ceilingKey(event);
        return next == null || !next.isOfSameLine(event);
    }

    /**
     * Deletes the items of removed instances and the catch-up positions of ended attachments. The queue's owner deletes
     * a removed instance's own position, because some nodes may not have seen the removal yet.
     */
    long sweep(IntPredicate over) {
        LongPredicate removed = instance -> instance(instance).isEmpty();
        long rows = journal.removeIf(behind, one -> over.test(one.attachment()));
        for (Map.Entry<Long, NavigableMap<Long, Waiting>> line : items.entrySet()) {
            if (removed.test(line.getKey())) {
                rows += journal.removeIf(line.getValue(), item -> true);
            }
        }
        return rows;
    }

    /**
     * Deletes the instance queues of a deleted stream: first the items, then the delivery records, then the instances.
     */
    long remove(Set<Long> lines, int limit) {
        long rows = 0;
        for (long line : lines) {
            Map<Long, Waiting> waiting = items.getOrDefault(line, Collections.emptyNavigableMap());
            rows += journal.removeIf(waiting, item -> true, (int) (limit - rows));
        }
        rows = rows > 0 ? rows : journal.removeIf(delivered, one -> lines.contains(one.instance()), limit);
        if (rows > 0) {
            return rows;
        }
        journal.removeIf(behind, one -> lines.contains(one.instance()));
        blocks.remove(lines);
        return journal.removeIf(instances, lines::contains, limit);
    }

    /**
     * Deletes the delivery records of deleted log records, except for parked events (tested by entity and version).
     */
    void prune(StreamPartition partition, long first, BiPredicate<Long, Long> parked) {
        List<Delivered> gone = new ArrayList<>();
        delivered.forEach((event, place) -> {
            if (place.position() < first
                    && place.partition().equals(partition)
                    && !parked.test(event.entityNo(), event.version())) {
                gone.add(event);
            }
        });
        gone.forEach(event -> journal.remove(delivered, event));
    }
}
