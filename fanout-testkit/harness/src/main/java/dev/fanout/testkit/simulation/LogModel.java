// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.InstanceSpec;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The model of published data: streams and their logs. */
final class LogModel {

    private final ViolationReporter violations;
    private final Map<String, Layout.Stream> streams = new TreeMap<>();
    private final Map<StreamPartition, PartitionLog> logs = new HashMap<>();
    private final Map<Integer, PartitionLog.StreamIndex> indexes = new HashMap<>();
    private final Map<Long, EntityRef> entities = new HashMap<>();

    LogModel(ViolationReporter violations) {
        this.violations = violations;
    }

    void declared(Layout.Stream stream) {
        streams.put(stream.name(), stream);
    }

    /** Records a published entry, and checks that it is in its entity's partition of the stream's current set. */
    void published(Entry entry) {
        entities.put(entry.entityNo(), entry.entity());
        Layout.Stream stream = stream(entry.log().stream());
        int expected = stream.partition(entry.entity(), stream.currentSet());
        if (entry.log().partition() != expected) {
            violations.violated(Invariant.ENTITY_ORDER, entry + " belongs in partition " + expected);
        }
    }

    Layout.Stream stream(int no) {
        return streams.values().stream()
                .filter(known -> known.no() == no)
                .findFirst()
                .orElseThrow();
    }

    /** Returns the numbers assigned to an entity. */
    Stream<Long> entityNumbers(EntityRef entity) {
        return entities.entrySet().stream()
                .filter(name -> name.getValue().equals(entity))
                .map(Map.Entry::getKey);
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

    /** Returns the lowest partition whose set has not ended. A set ends when a later one loses a record. */
    int firstUnended(int streamNo) {
        Layout.Stream stream = stream(streamNo);
        return IntStream.rangeClosed(1, stream.currentSet().index())
                .mapToObj(stream::set)
                .filter(set -> IntStream.range(set.first(), set.end())
                        .anyMatch(partition ->
                                log(new StreamPartition(streamNo, partition)).first() > 0))
                .mapToInt(Layout.PartitionSet::first)
                .max()
                .orElse(0);
    }

    /** Returns an event's record. If the event was published more than once, prefers the record not yet passed. */
    @Nullable
    Entry entry(AttachmentModel target, Event event) {
        Entry published = fromLog(target, event);
        return published == null && target.isBackfilled() ? fromHistory(target, event) : published;
    }

    /**
     * Finds an event in the root stream. A rebuild also delivers events published while the child's stream had no
     * parent.
     */
    @Nullable
    private Entry fromHistory(AttachmentModel target, Event event) {
        return entriesOf(target.child.root(), event.entity()).stream()
                .filter(entry -> entry.id().equals(event.id()))
                .findFirst()
                .orElse(null);
    }

    @Nullable
    private Entry fromLog(AttachmentModel target, Event event) {
        Entry found = null;
        List<Entry> entries = anyLog(target.attachment.stream()).occurrencesOf(event.id());
        for (int i = entries.size() - 1; i >= 0; i--) {
            Entry entry = entries.get(i);
            if (entry.entity().equals(event.entity()) && (found == null || !target.hasPassed(entry))) {
                found = entry;
            }
        }
        return found;
    }

    /** Returns an entity's records in a stream, oldest first. */
    private List<Entry> entriesOf(String stream, EntityRef entity) {
        return anyLog(streamNo(stream)).entriesOf(entity);
    }

    /** Returns a log through which the indexes of a stream can be read. */
    PartitionLog anyLog(int stream) {
        return log(new StreamPartition(stream, 0));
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
        return entriesOf(child.root(), entity).stream()
                .filter(entry -> !entry.isRemoved())
                .toList();
    }

    PartitionLog log(StreamPartition at) {
        return logs.computeIfAbsent(
                at,
                partition -> new PartitionLog(
                        partition,
                        indexes.computeIfAbsent(at.stream(), no -> new PartitionLog.StreamIndex()),
                        violations));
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
