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
 * What of the history the child had not been given when the rebuild began: its cursor brings it, in its own time. So a delay holds, and
 * what is done once for each new event is not taken for old and left out.
 *
 * <p>An event is on its way from the outbox to the log of the stream that it was appended to, and for a child of a child stream through
 * the cursor of each parent, the outbox and the log again. MUST be looked for in that order, after the page was read that shows it: it
 * may move on meanwhile, but not past the look. What a parent has set aside is still on its way, too.
 *
 * <p>That something is on its way does not make it new: whoever publishes on the way may have been attached again from the beginning, and
 * brings everything once more. So the child's gates are asked, too, and what has passed them is the history's.
 */
final class BackfillCutoff {

    private static final int RECORDS = 50_000;

    private final History history;
    private final Cursors<?> cursors;
    private final List<Above> above;
    private final StreamPartition partition;
    private final Attachment child;
    private final Map<StreamPartition, Long> seen = new HashMap<>();
    private final Map<Long, Long> versions = new HashMap<>();
    private final Map<Long, Long> given = new HashMap<>();

    /**
     * A child that publishes to a stream on the way.
     *
     * @param attachment the child
     * @param partitions those of the stream that it reads
     */
    record Above(Attachment attachment, List<StreamPartition> partitions) {}

    /**
     * Makes one that knows nothing yet.
     *
     * @param above who publishes on the way, from the top
     * @param partition the partition that is filled
     * @param child the attachment that says what the child has been given
     */
    BackfillCutoff(
            History history, Cursors<?> cursors, List<Above> above, StreamPartition partition, Attachment child) {
        this.history = history;
        this.cursors = cursors;
        this.above = above;
        this.partition = partition;
        this.child = child;
    }

    /**
     * Begins anew.
     *
     * @param position where the child's cursor stands
     */
    void begin(long position) {
        versions.clear();
        seen.clear();
        seen.put(partition, position);
    }

    /** Looks for what has come since, for some entities in the order of their numbers. Those before them are not asked for any more. */
    void look(List<Long> entities) {
        versions.keySet().removeIf(entity -> entity < entities.get(0));
        for (Above parent : above) {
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
        askGates(entities.stream().filter(versions::containsKey).toList());
    }

    /** Most often nothing is on its way, and nobody is asked. */
    private void askGates(List<Long> entities) {
        given.clear();
        if (!entities.isEmpty()) {
            given.putAll(cursors.earlier(child, partition.partition(), entities).versions());
            cursors.gates(child, entities).forEach((entity, gate) -> given.merge(entity, gate.version(), Math::max));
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

    /** Returns whether a record is left to the cursor. Until the next look, so are all later ones of its entity then. */
    boolean has(LogRecord record) {
        long entity = record.entityNo();
        long version = record.event().version();
        return version >= versions.getOrDefault(entity, Long.MAX_VALUE) && version > given.getOrDefault(entity, 0L);
    }
}
