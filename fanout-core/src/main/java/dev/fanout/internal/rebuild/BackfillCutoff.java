// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.spi.Cursors;
import dev.fanout.spi.History;
import dev.fanout.spi.History.Ahead;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.StreamPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Identifies the events in the history that the child had not received when the rebuild began. The backfill leaves
 * these to the cursor, so that the child's delay still applies and once-only side effects are not skipped as replays.
 * <p>An event moves from the outbox to its stream's log and, for a child of a child stream, through each parent's
 * cursor, the outbox and the next log. The scan MUST follow that order, after the history page was read: an event can
 * then move meanwhile but cannot escape the scan. Events that a parent has parked are also in transit.
 * <p>An event in transit is not necessarily new, because an upstream child may have been reattached from the beginning.
 * The child's gates are therefore checked too, and events that have passed them belong to the backfill.
 */
final class BackfillCutoff {

    private static final int RECORDS = 50_000;

    private final History history;
    private final Cursors<?> cursors;
    private final List<UpstreamChild> upstream;
    private final StreamPartition partition;
    private final Attachment child;
    private final Map<StreamPartition, Long> seen = new HashMap<>();
    private final Map<Long, Long> versions = new HashMap<>();
    private final Map<Long, Long> received = new HashMap<>();

    /**
     * An upstream child on the delivery path.
     *
     * @param partitions the partitions of the stream that it reads
     */
    record UpstreamChild(Attachment attachment, List<StreamPartition> partitions) {}

    /**
     * Creates an empty cutoff.
     *
     * @param upstream the upstream children, from the root down
     * @param partition the partition being backfilled
     * @param child the attachment whose gates record what the child has received
     */
    BackfillCutoff(
            History history,
            Cursors<?> cursors,
            List<UpstreamChild> upstream,
            StreamPartition partition,
            Attachment child) {
        this.history = history;
        this.cursors = cursors;
        this.upstream = upstream;
        this.partition = partition;
        this.child = child;
    }

    /** Restarts from the position of the child's cursor. */
    void begin(long position) {
        versions.clear();
        seen.clear();
        seen.put(partition, position);
    }

    /**
     * Scans for events newly in transit, for entities in ascending order of number. Discards the state of earlier
     * entities.
     */
    void scan(List<Long> entities) {
        versions.keySet().removeIf(entity -> entity < entities.get(0));
        for (UpstreamChild parent : upstream) {
            add(history.unpublished(parent.attachment().stream()));
            for (StreamPartition at : parent.partitions()) {
                long cursor =
                        cursors.cursor(parent.attachment(), at.partition()).position();
                read(at, Math.max(cursor, seen.getOrDefault(at, 0L)));
            }
            cursors.gates(parent.attachment(), entities).forEach((entity, gate) -> {
                if (gate.parked()) {
                    add(Map.of(entity, gate.version() + 1));
                }
            });
        }
        add(history.unpublished(partition.stream()));
        read(partition, seen.getOrDefault(partition, 0L));
        readGates(entities.stream().filter(versions::containsKey).toList());
    }

    /** Usually nothing is in transit, and no query is needed. */
    private void readGates(List<Long> entities) {
        received.clear();
        if (!entities.isEmpty()) {
            received.putAll(
                    cursors.earlier(child, partition.partition(), entities).versions());
            cursors.gates(child, entities).forEach((entity, gate) -> received.merge(entity, gate.version(), Math::max));
        }
    }

    private void read(StreamPartition at, long from) {
        long next = from;
        Ahead ahead = history.ahead(at, next, RECORDS);
        while (ahead.next() > next) {
            add(ahead.versions());
            next = ahead.next();
            ahead = history.ahead(at, next, RECORDS);
        }
        seen.put(at, next);
    }

    private void add(Map<Long, Long> more) {
        more.forEach((entity, version) -> versions.merge(entity, version, Math::min));
    }

    /**
     * Returns whether a record is left to the cursor. If so, the entity's later records are too, until the next scan.
     */
    boolean has(LogRecord record) {
        long entity = record.entityNo();
        long version = record.event().version();
        return version >= versions.getOrDefault(entity, Long.MAX_VALUE) && version > received.getOrDefault(entity, 0L);
    }
}
