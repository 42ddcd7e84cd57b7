// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.internal.rebuild.PartitionBackfill.BackfillTarget;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.History.Ahead;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Identifies the events in the history that the child had not received when the rebuild began. The backfill leaves
 * these to the cursor, so that the child's delay still applies and once-only side effects are not skipped as replays.
 * <p>An event moves from the outbox to its stream's log and, for a child of a child stream, through each parent's
 * cursor, the outbox and the next log. The scan MUST follow that order, after the history page was read: an event can
 * then move meanwhile but cannot escape the scan. Events that a parent has parked are also in transit.
 * <p>An event in transit is not necessarily new, because an upstream child may have been reattached from the beginning.
 * The child's gates are therefore checked too, and events that have passed them belong to the backfill.
 * <p>A replay in append order MUST NOT admit events by those gates. It would deliver an event that had passed a failing one
 * before that one. Beside a serving generation, it could also admit a version after it has missed the previous one.
 */
final class BackfillCutoff {

    private static final int RECORDS = 50_000;

    private final Storage<?> store;
    private final List<UpstreamChild> upstream;
    private final StreamPartition partition;
    private final Attachment child;
    private final Map<StreamPartition, Long> seen = new HashMap<>();
    private final Map<Long, Long> versions = new HashMap<>();
    private final Map<Long, Long> received = new HashMap<>();
    private final Set<Long> parkedUpstream = new HashSet<>();

    /** The lowest versions ahead of each upstream child's cursors, by attachment number and entity. */
    private final Map<Integer, Map<Long, Long>> aheadOfParents = new HashMap<>();

    /**
     * An upstream child on the delivery path.
     *
     * @param partitions the partitions of the stream that it reads
     */
    record UpstreamChild(Attachment attachment, List<StreamPartition> partitions) {}

    /** Creates an empty cutoff. */
    BackfillCutoff(Storage<?> store, BackfillTarget target) {
        this.store = store;
        this.upstream = target.upstream();
        this.partition = target.partition();
        this.child = target.serving();
    }

    /** Restarts from the position of the child's cursor. */
    void begin(long position) {
        versions.clear();
        aheadOfParents.clear();
        seen.clear();
        seen.put(partition, position);
    }

    /**
     * Scans for events newly in transit, for entities in ascending order of number. Discards the state of earlier
     * entities.
     */
    void scan(List<Long> entities) {
        versions.keySet().removeIf(entity -> entity < entities.getFirst());
        aheadOfParents.values().forEach(ahead -> ahead.keySet().removeIf(entity -> entity < entities.getFirst()));
        findInTransit(entities);
        readGates(entities.stream().filter(versions::containsKey).toList());
    }

    /** Scans for events newly in transit, for a page whose entities may recur. */
    void scanInAppendOrder(List<LogRecord> page) {
        findInTransit(upstream.isEmpty() ? List.of() : entitiesOf(page));
    }

    /** Returns whether the child has received an event that is in transit and older than an upstream attachment. */
    boolean hasRepeats(List<LogRecord> page) {
        List<LogRecord> inTransit = page.stream().filter(this::isInTransit).toList();
        if (upstream.isEmpty() || inTransit.isEmpty()) {
            return false;
        }
        readGates(entitiesOf(inTransit));
        return upstream.stream()
                .flatMap(
                        parent -> store.rebuilds().beginning(parent.attachment().child()).stream())
                .anyMatch(attached -> inTransit.stream()
                        .anyMatch(record ->
                                !has(record) && !record.event().occurredAt().isAfter(attached.at())));
    }

    static List<Long> entitiesOf(List<LogRecord> page) {
        return page.stream().map(LogRecord::entityNo).distinct().toList();
    }

    private void findInTransit(List<Long> entities) {
        parkedUpstream.clear();
        upstream.forEach(parent -> findUnforwarded(parent, entities));
        add(store.history().unpublished(partition.stream()), versions);
        read(partition, seen.getOrDefault(partition, 0L), versions);
    }

    /** A parent does not forward an event again that it has forwarded ahead of its cursor, so its gates count. */
    private void findUnforwarded(UpstreamChild parent, List<Long> entities) {
        Map<Long, Long> ahead =
                aheadOfParents.computeIfAbsent(parent.attachment().no(), any -> new HashMap<>());
        add(store.history().unpublished(parent.attachment().stream()), ahead);
        for (StreamPartition at : parent.partitions()) {
            long cursor =
                    store.cursors().cursor(parent.attachment(), at.partition()).position();
            read(at, Math.max(cursor, seen.getOrDefault(at, 0L)), ahead);
        }
        Map<Long, Gate> gates = store.cursors().gates(parent.attachment(), entities);
        for (Long entity : entities) {
            Gate gate = gates.getOrDefault(entity, Gate.OPEN);
            if (gate.parked()) {
                parkedUpstream.add(entity);
                versions.merge(entity, gate.version() + 1, Math::min);
            } else if (ahead.containsKey(entity)) {
                versions.merge(entity, Math.max(ahead.get(entity), gate.version() + 1), Math::min);
            }
        }
    }

    /** Usually nothing is in transit, and no query is needed. */
    private void readGates(List<Long> entities) {
        received.clear();
        if (!entities.isEmpty()) {
            received.putAll(store.cursors()
                    .earlier(child, partition.partition(), entities)
                    .versions());
            store.cursors()
                    .gates(child, entities)
                    .forEach((entity, gate) -> received.merge(entity, gate.version(), Math::max));
        }
    }

    private void read(StreamPartition at, long from, Map<Long, Long> lowest) {
        long next = from;
        Ahead ahead = store.history().ahead(at, next, RECORDS);
        while (ahead.next() > next) {
            add(ahead.versions(), lowest);
            next = ahead.next();
            ahead = store.history().ahead(at, next, RECORDS);
        }
        seen.put(at, next);
    }

    private static void add(Map<Long, Long> more, Map<Long, Long> lowest) {
        more.forEach((entity, version) -> lowest.merge(entity, version, Math::min));
    }

    /**
     * Returns whether a record is left to the cursor. If so, the entity's later records are too, until the next scan.
     */
    boolean has(LogRecord record) {
        return isInTransit(record) && record.event().version() > received.getOrDefault(record.entityNo(), 0L);
    }

    /** Returns whether the cursor has yet to reach a record, whether or not the child has received it. */
    boolean isInTransit(LogRecord record) {
        return record.event().version() >= versions.getOrDefault(record.entityNo(), Long.MAX_VALUE);
    }

    /** Returns whether an upstream child had parked the record's entity at the last scan. */
    boolean isParkedUpstream(LogRecord record) {
        return parkedUpstream.contains(record.entityNo());
    }
}
