// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.InstanceSpec;
import dev.fanout.spi.Layout;
import dev.fanout.spi.StreamPartition;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The model of published data: streams, their logs, and the partition of each entity. */
final class LogModel {

    private final ViolationReporter violations;
    private final Map<String, Layout.Stream> streams = new TreeMap<>();
    private final Map<StreamPartition, PartitionLog> logs = new HashMap<>();
    private final Map<EntityInStream, PartitionLog> entityLogs = new HashMap<>();
    private final Map<Long, EntityRef> entities = new HashMap<>();

    /** The key for finding an entity's partition in a stream. */
    private record EntityInStream(int stream, EntityRef entity) {}

    LogModel(ViolationReporter violations) {
        this.violations = violations;
    }

    void declared(Layout.Stream stream) {
        streams.put(stream.name(), stream);
    }

    void home(int stream, Entry entry, PartitionLog log) {
        entities.put(entry.entityNo(), entry.entity());
        entityLogs.put(new EntityInStream(stream, entry.entity()), log);
    }

    /** Returns the numbers assigned to an entity. */
    Stream<Long> entityNumbers(EntityRef entity) {
        return entities.entrySet().stream()
                .filter(name -> name.getValue().equals(entity))
                .map(Map.Entry::getKey);
    }

    /** Returns an entity's partition in a stream, or 0 if it has no published events there. */
    int partition(String stream, EntityRef entity) {
        PartitionLog entityLog = entityLogs.get(new EntityInStream(streamNo(stream), entity));
        return entityLog == null ? 0 : entityLog.partition();
    }

    int streamNo(String stream) {
        Layout.Stream known = streams.get(stream);
        return known == null ? 0 : known.no();
    }

    int partitionsOf(int stream) {
        return streams.values().stream()
                .filter(known -> known.no() == stream)
                .findFirst()
                .map(Layout.Stream::partitions)
                .orElse(0);
    }

    /** Returns the partition in which a child receives an event, or 0 if the event was never published. */
    int partition(Child child, Event event) {
        PartitionLog entityLog = entityLogs.get(new EntityInStream(streamNo(child.stream()), event.entity()));
        PartitionLog root = entityLogs.get(new EntityInStream(streamNo(child.root()), event.entity()));
        return entityLog != null ? entityLog.partition() : root == null ? 0 : root.partition();
    }

    /** Returns an event's record. If the event was published more than once, prefers the record not yet passed. */
    @Nullable
    Entry entry(AttachmentModel target, Event event) {
        PartitionLog log = home(target, event);
        Entry published = log == null ? null : entry(target, event, log);
        return published == null && target.isBackfilled() ? fromHistory(target, event) : published;
    }

    /**
     * Finds an event in the root stream. A rebuild also delivers events published while the child's stream had no
     * parent.
     */
    @Nullable
    private Entry fromHistory(AttachmentModel target, Event event) {
        PartitionLog root = entityLogs.get(new EntityInStream(streamNo(target.child.root()), event.entity()));
        return root == null
                ? null
                : root.entriesOf(event.entity()).stream()
                        .filter(entry -> entry.id().equals(event.id()))
                        .findFirst()
                        .orElse(null);
    }

    @Nullable
    private static Entry entry(AttachmentModel target, Event event, PartitionLog log) {
        long position = target.partition(log.partition()).cursor.position();
        Entry found = null;
        List<Entry> entries = log.occurrencesOf(event.id());
        for (int i = entries.size() - 1; i >= 0; i--) {
            Entry entry = entries.get(i);
            if (entry.entity().equals(event.entity()) && (found == null || entry.position() >= position)) {
                found = entry;
            }
        }
        return found;
    }

    @Nullable
    private PartitionLog home(AttachmentModel target, Event event) {
        return entityLogs.get(new EntityInStream(target.attachment.stream(), event.entity()));
    }

    /** Counts the records in a queue's stream that match an instance. */
    long count(Child child, InstanceSpec instance) {
        return logs.entrySet().stream()
                .filter(log -> log.getKey().stream() == streamNo(child.stream()))
                .mapToLong(log -> log.getValue().count(instance))
                .sum();
    }

    /** Returns the entity with this number, if any of its events was published. */
    Optional<EntityRef> entity(long no) {
        return Optional.ofNullable(entities.get(no));
    }

    /** Returns an entity's retained records in the root stream. */
    List<Entry> retainedEntries(Child child, EntityRef entity) {
        PartitionLog entityLog = entityLogs.get(new EntityInStream(streamNo(child.root()), entity));
        return entityLog == null
                ? List.of()
                : entityLog.entriesOf(entity).stream()
                        .filter(entry -> !entityLog.isRemoved(entry.position()))
                        .toList();
    }

    PartitionLog log(StreamPartition at) {
        return logs.computeIfAbsent(at, partition -> new PartitionLog(partition, violations));
    }

    Collection<Layout.Stream> streams() {
        return streams.values();
    }

    /** Returns the number of published records. */
    long records() {
        return logs.values().stream().mapToLong(PartitionLog::head).sum();
    }

    Map<StreamPartition, PartitionLog> logs() {
        return logs;
    }
}
