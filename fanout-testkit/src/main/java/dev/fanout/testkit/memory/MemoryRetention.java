// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.InstanceSpec;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.StreamPartition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Implements {@link Retention} in memory. */
final class MemoryRetention implements Retention {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;

    MemoryRetention(MemoryDatabase database, NodeConnection nodeConnection) {
        this.database = database;
        this.nodeConnection = nodeConnection;
    }

    @Override
    public Instant now() {
        return nodeConnection.read(database.clock::instant);
    }

    @Override
    public Batch remove(Lease lease, StreamPartition partition, long from, Instant before, int limit) {
        return nodeConnection.writeAsync(() -> {
            database.leases.fence(lease);
            long removed = database.log.removeOld(partition, before, heldFrom(partition), limit);
            List<Attachment> queues = queuesOf(partition.stream());
            database.queues.prune(
                    partition,
                    Math.min(from, behindAll(queues, partition.partition())),
                    (entity, version) -> isParked(queues, entity, version));
            return new Batch(removed, removed == 0 ? from : database.log.first(partition));
        });
    }

    @Override
    public void storeDropBehind(Map<Integer, Boolean> declared) {
        nodeConnection.write(() -> {
            declared.forEach(database.layout::storeDropBehind);
            return true;
        });
    }

    @Override
    public Set<Integer> dropping() {
        return nodeConnection.read(this::droppingNow);
    }

    private Set<Integer> droppingNow() {
        Layout layout = database.layout.layout();
        return layout.attachments().stream()
                .filter(child -> database.layout.dropsBehind(child) && !feedsBackfill(child, layout))
                .map(Attachment::no)
                .collect(Collectors.toSet());
    }

    private boolean feedsBackfill(Attachment child, Layout layout) {
        return database.rebuilds.isRebuilding(child.no())
                || layout.attachments().stream()
                        .filter(below -> below.stream() == child.target().orElse(-1))
                        .anyMatch(below -> feedsBackfill(below, layout));
    }

    /** The first position that a reader has not read. The instance is 0 for a child's cursor. */
    private record Unread(int attachment, long instance, long position) {}

    private List<Unread> holding(StreamPartition at) {
        Layout layout = database.layout.layout();
        Set<Integer> dropping = droppingNow();
        List<Unread> readers = new ArrayList<>();
        for (Attachment child : layout.attachments()) {
            if (child.stream() == at.stream()
                    && !dropping.contains(child.no())
                    && at.partition() >= layout.reading(child).first()) {
                readers.add(new Unread(
                        child.no(),
                        0,
                        database.cursors.cursor(child, at.partition()).position()));
                database.queues.behind(child.no(), at.partition()).stream()
                        .filter(lagging -> !database.queues
                                .instance(lagging.instance())
                                .map(QueueTable.InstanceRow::removed)
                                .orElse(true))
                        .forEach(
                                lagging -> readers.add(new Unread(child.no(), lagging.instance(), lagging.position())));
            }
        }
        return readers;
    }

    private long heldFrom(StreamPartition at) {
        return holding(at).stream().mapToLong(Unread::position).min().orElse(Long.MAX_VALUE);
    }

    @Override
    public List<Holder> holders(int stream, Instant before) {
        return nodeConnection.read(() -> {
            Map<Integer, Map<Long, Long>> held = new TreeMap<>();
            int partitions = database.layout.stream(stream)
                    .map(Layout.Stream::partitions)
                    .orElse(0);
            for (int partition = 0; partition < partitions; partition++) {
                StreamPartition at = new StreamPartition(stream, partition);
                for (Unread reader : holding(at)) {
                    long records = database.log.from(at, reader.position()).stream()
                            .takeWhile(row -> row.committedAt().isBefore(before))
                            .count();
                    held.computeIfAbsent(reader.attachment(), any -> new TreeMap<>())
                            .merge(reader.instance(), records, Long::sum);
                }
            }
            return held.entrySet().stream()
                    .map(child -> holder(child.getKey(), child.getValue()))
                    .filter(holder -> holder.records() > 0)
                    .toList();
        });
    }

    /** Returns the first of a child's readers that holds most. */
    private Holder holder(int attachment, Map<Long, Long> recordsByInstance) {
        Map.Entry<Long, Long> most = Collections.max(recordsByInstance.entrySet(), Map.Entry.comparingByValue());
        if (most.getKey() == 0) {
            return new Holder(attachment, null, null, most.getValue());
        }
        InstanceSpec instance =
                database.queues.instance(most.getKey()).orElseThrow().spec();
        return new Holder(attachment, instance.tenant(), instance.id(), most.getValue());
    }

    private List<Attachment> queuesOf(int stream) {
        return database.layout.children().stream()
                .filter(child ->
                        child.attachment().kind().equals("QUEUE") && child.state() != Attachments.State.DETACHED)
                .map(Attachments.Stored::attachment)
                .filter(queue -> queue.stream() == stream)
                .toList();
    }

    private boolean isParked(List<Attachment> queues, long entity, long version) {
        return queues.stream()
                .anyMatch(queue -> database.parked.event(queue, entity, version).isPresent());
    }

    /** Returns the lowest cursor position among the queues. */
    private long behindAll(List<Attachment> queues, int partition) {
        return queues.stream()
                .mapToLong(queue -> database.cursors.cursor(queue, partition).position())
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
