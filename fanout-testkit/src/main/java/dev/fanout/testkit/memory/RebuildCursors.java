// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.problem.RebuildProblems;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.StreamPartition;
import java.util.List;
import java.util.Optional;

/** Relates the cursors of a rebuild's attachment to those of the child that it replaces. */
record RebuildCursors(MemoryDatabase database) {

    /**
     * Returns the start position. A child that has not processed any record has not waited for records that are not
     * due.
     */
    long startPosition(Attachment child, StreamPartition at) {
        Cursor cursor = database.cursors.cursor(child, at.partition());
        long current = Math.max(cursor.position(), database.log.first(at));
        return hasMoved(cursor) || child.delay().isZero()
                ? current
                : Math.min(
                        current, database.log.due(at, database.clock.instant().minus(child.delay())));
    }

    /** Refuses a rebuild that would need a cursor in a sealed partition, because its attachment has no barrier. */
    void checkSealedPartitions(Attachment child) {
        Layout layout = database.layout.layout();
        layout.checkMayRebuild(child);
        for (int partition = 0; partition < layout.reading(child).first(); partition++) {
            StreamPartition at = new StreamPartition(child.stream(), partition);
            if (startPosition(child, at) < database.log.head(at)) {
                throw new StartRefusedException("child '" + child.child() + "' cannot be rebuilt yet: records from"
                        + " before its stream was repartitioned are not due; try again after its delay");
            }
        }
    }

    /** Returns whether the new generation's cursor is behind the child's. */
    boolean isBehind(Attachment generation, Attachment old, int partition) {
        Cursor current = database.cursors.cursor(old, partition);
        return hasMoved(current)
                && database.cursors.cursor(generation, partition).position() < current.position();
    }

    /** Returns why a blue/green rebuild must not switch to its generation. */
    Optional<String> switchBlocker(Rebuilding rebuild, Attachment generation) {
        if (database.rebuilds.isForced(rebuild)) {
            return Optional.empty();
        }
        return RebuildProblems.switchBlocker(
                rebuild,
                database.layout.hasMissed(generation.no()),
                database.rebuilds.hasDiscarded(rebuild) || hasGivenUpApplied(generation),
                lacksAny(generation, database.parked.entities(generation, false)),
                !rebuild.effects()
                        && database.layout
                                .layout()
                                .attachment(rebuild.child())
                                .filter(serving -> database.timers.mayBeUsedBy(serving)
                                        || database.rebuilds.ignoredAppends(rebuild) > 0)
                                .filter(serving -> database.parked.hasFirstDeliveries(serving, generation))
                                .isPresent());
    }

    /** Marks a new generation that is about to discard an event that the serving one has applied. */
    void recordDiscards(Attachment attachment) {
        if (attachment.isCopy() && lacksAny(attachment, database.parked.entities(attachment, true))) {
            database.rebuilds.markDiscarded(attachment);
        }
    }

    /** Returns whether a new generation has given up a single event that the serving one has applied. */
    private boolean hasGivenUpApplied(Attachment generation) {
        return database.layout.layout().attachment(generation.declared()).stream()
                .anyMatch(serving -> database.discards.values().stream()
                        .anyMatch(discard -> MemoryEventRequests.isAccepted(database, generation, discard)
                                && !MemoryEventRequests.isAccepted(database, serving, discard)
                                && database.cursors
                                                .gate(serving, discard.entityNo())
                                                .orElse(0)
                                        >= discard.version()));
    }

    private boolean lacksAny(Attachment generation, List<Long> entities) {
        return database.layout.layout().attachment(generation.declared()).stream()
                .anyMatch(serving -> entities.stream()
                        .anyMatch(entity -> database.cursors
                                        .gate(serving, entity)
                                        .orElse(0)
                                > database.cursors.gate(generation, entity).orElse(0)));
    }

    /**
     * Keeps the previous gates, which record deliveries ahead of the cursor, unless the rebuild repeats side effects.
     */
    void inheritGates(Attachment old, Attachment backfilled, List<StreamPartition> partitions, boolean effects) {
        if (!effects) {
            partitions.forEach(
                    at -> database.predecessors.follow(old, backfilled, at.partition(), database.log.head(at)));
        }
    }

    private static boolean hasMoved(Cursor cursor) {
        return cursor.counts().sum() > 0;
    }
}
