// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Tracks committed, unpublished events per stream and entity, in the required publication order. Within an entity,
 * version order equals commit order, because the entity lock is held until commit.
 */
final class PendingPublications {

    private final ViolationReporter violations;
    private final Map<StreamEntity, Deque<PendingEvent>> rows = new HashMap<>();
    private final Set<PublishedEvent> published = new HashSet<>();
    private long count;

    private record StreamEntity(int stream, EntityRef entity) {}

    private record PendingEvent(UUID id, long version) {}

    private record PublishedEvent(int stream, UUID id) {}

    PendingPublications(ViolationReporter violations) {
        this.violations = violations;
    }

    void committed(int stream, EntityRef entity, UUID id, long version) {
        pendingOf(stream, entity).addLast(new PendingEvent(id, version));
        count++;
    }

    void published(int stream, PartitionLog.Entry entry) {
        Deque<PendingEvent> waiting = pendingOf(stream, entry.entity());
        PendingEvent next = waiting.peekFirst();
        PendingEvent pendingEvent = new PendingEvent(entry.id(), entry.version());
        if (pendingEvent.equals(next)) {
            waiting.removeFirst();
            published.add(new PublishedEvent(stream, entry.id()));
            count--;
        } else if (waiting.contains(pendingEvent)) {
            violations.violated(
                    Invariant.ENTITY_ORDER,
                    entry + " of stream " + stream + " was published before v" + next.version());
        } else if (published.contains(new PublishedEvent(stream, entry.id()))) {
            violations.violated(Invariant.DENSE_LOG, entry + " of stream " + stream + " was published twice");
        } else {
            violations.violated(Invariant.COMMITTED_ONLY, entry + " of stream " + stream + " was never committed");
        }
    }

    /** Reverts a publication that a crash undid. Call for the latest first. */
    void unpublished(int stream, PartitionLog.Entry entry) {
        pendingOf(stream, entry.entity()).addFirst(new PendingEvent(entry.id(), entry.version()));
        count++;
    }

    /** Reverts a forwarded event whose checkpoint a crash undid. Call for the latest first. */
    void uncommitted(int stream, PartitionLog.Entry entry) {
        if (pendingOf(stream, entry.entity()).removeLastOccurrence(new PendingEvent(entry.id(), entry.version()))) {
            count--;
        }
    }

    /** Returns whether an event was ever published, even if a crash undid the publication. */
    boolean wasPublished(int stream, UUID id) {
        return published.contains(new PublishedEvent(stream, id));
    }

    long count() {
        return count;
    }

    private Deque<PendingEvent> pendingOf(int stream, EntityRef entity) {
        return rows.computeIfAbsent(new StreamEntity(stream, entity), streamEntity -> new ArrayDeque<>());
    }
}
