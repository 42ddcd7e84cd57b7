// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.StreamPartition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/** The model of a partition: every record ever published, including those since deleted. */
final class PartitionLog {

    private final StreamPartition at;
    private final ViolationReporter violations;
    private final List<Entry> entries = new ArrayList<>();
    private final Map<EntityRef, List<Entry>> byEntity;
    private final Map<UUID, List<Entry>> byId;
    private final BitSet removed = new BitSet();
    private final BitSet everRemoved = new BitSet();
    private long first;

    /** The indexes that a stream's partitions share, because a repartition spreads an entity's records over several. */
    static final class StreamIndex {
        private final Map<EntityRef, List<Entry>> byEntity = new HashMap<>();
        private final Map<UUID, List<Entry>> byId = new HashMap<>();
    }

    /** A record. {@code indexInEntity} is its index among its entity's records in the stream. */
    record Entry(
            PartitionLog log,
            long position,
            Instant at,
            long entityNo,
            int indexInEntity,
            UUID id,
            EntityRef entity,
            long version,
            String type) {

        boolean isRemoved() {
            return log.isRemoved(position);
        }

        @Override
        public String toString() {
            return entity.id() + " v" + version + " at " + log.partition() + "/" + position;
        }
    }

    PartitionLog(StreamPartition at, StreamIndex index, ViolationReporter violations) {
        this.byEntity = index.byEntity;
        this.byId = index.byId;
        this.at = at;
        this.violations = violations;
    }

    /** Checks and adds the next record. */
    Entry add(LogRecord record) {
        if (record.position() != head()) {
            violations.violated(
                    Invariant.DENSE_LOG, at + ": the record after " + (head() - 1) + " is at " + record.position());
        }
        if (head() > 0 && record.committedAt().isBefore(get(head() - 1).at())) {
            violations.violated(Invariant.DENSE_LOG, at + ": the timestamp decreases at " + record.position());
        }
        List<Entry> ofEntity = byEntity.computeIfAbsent(record.event().entity(), e -> new ArrayList<>());
        Entry entry = new Entry(
                this,
                head(),
                record.committedAt(),
                record.entityNo(),
                ofEntity.size(),
                record.event().id(),
                record.event().entity(),
                record.event().version(),
                record.event().type());
        entries.add(entry);
        ofEntity.add(entry);
        byId.computeIfAbsent(entry.id(), id -> new ArrayList<>(1)).add(entry);
        return entry;
    }

    /** Removes and returns the records from a position onward, as a crash does. */
    List<Entry> truncate(long head) {
        List<Entry> truncated = new ArrayList<>(entries.subList((int) head, entries.size()));
        everRemoved.clear((int) head, entries.size());
        entries.subList((int) head, entries.size()).clear();
        truncated.forEach(entry ->
                byEntity.getOrDefault(entry.entity(), new ArrayList<>()).remove(entry));
        truncated.forEach(entry -> occurrencesOf(entry.id()).remove(entry));
        return truncated;
    }

    /** Marks all records other than the given positions as deleted. */
    void keepOnly(Set<Long> positions) {
        removed.clear();
        for (int position = 0; position < head(); position++) {
            removed.set(position, !positions.contains((long) position));
        }
        everRemoved.or(removed);
        first = removed.nextClearBit(0);
    }

    int stream() {
        return at.stream();
    }

    int partition() {
        return at.partition();
    }

    long head() {
        return entries.size();
    }

    /** Counts the records that match a queue instance. */
    long count(InstanceSpec instance) {
        return entries.stream()
                .filter(entry -> entry.entity().tenant().equals(instance.tenant()))
                .filter(entry -> instance.filter().passesType(entry.type()))
                .count();
    }

    /** Returns the oldest position that may still be retained. */
    long first() {
        return first;
    }

    /**
     * Returns the position of the first retained record published after {@code moment}, or the head if there is none.
     */
    long firstAfter(Instant moment) {
        long at = first;
        while (at < head() && (isRemoved(at) || !get(at).at().isAfter(moment))) {
            at++;
        }
        return at;
    }

    Entry get(long position) {
        return entries.get((int) position);
    }

    boolean isRemoved(long position) {
        return removed.get((int) position);
    }

    /**
     * Returns whether retention deleted a record, even if a crash undid the deletion. A worker that read the log in
     * between counts the record as lost, as it would have without the crash.
     */
    boolean wasRemoved(long position) {
        return everRemoved.get((int) position);
    }

    void remove(long from, long to) {
        removed.set((int) from, (int) Math.max(from, to));
        everRemoved.set((int) from, (int) Math.max(from, to));
        first = removed.nextClearBit((int) first);
    }

    /** Returns the entities of the whole stream, sorted. */
    Set<EntityRef> entities() {
        return new TreeSet<>(byEntity.keySet());
    }

    /** Returns an entity's records in the whole stream, oldest first. */
    List<Entry> entriesOf(EntityRef entity) {
        return byEntity.getOrDefault(entity, List.of());
    }

    /** Returns an event's records in the whole stream, oldest first. A stream child may forward an event more than once. */
    List<Entry> occurrencesOf(UUID id) {
        return byId.getOrDefault(id, List.of());
    }

    /**
     * Returns whether the entity had already reached this version, as when a reattached stream child forwards an event
     * again.
     */
    boolean isRepeat(Entry entry) {
        List<Entry> ofEntity = entriesOf(entry.entity());
        return ofEntity.subList(0, entry.indexInEntity()).stream()
                .anyMatch(before -> before.version() >= entry.version());
    }
}
