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
final class Awaited {

    private final Verdict verdict;
    private final Map<Key, Deque<Row>> rows = new HashMap<>();
    private final Set<Published> published = new HashSet<>();
    private long count;

    private record Key(int stream, EntityRef entity) {}

    private record Row(UUID id, long version) {}

    private record Published(int stream, UUID id) {}

    Awaited(Verdict verdict) {
        this.verdict = verdict;
    }

    void committed(int stream, EntityRef entity, UUID id, long version) {
        of(stream, entity).addLast(new Row(id, version));
        count++;
    }

    void published(int stream, PublishedLog.Entry entry) {
        Deque<Row> waiting = of(stream, entry.entity());
        Row next = waiting.peekFirst();
        Row row = new Row(entry.id(), entry.version());
        if (row.equals(next)) {
            waiting.removeFirst();
            published.add(new Published(stream, entry.id()));
            count--;
        } else if (waiting.contains(row)) {
            verdict.broken(Invariant.ENTITY_ORDER, entry + " of stream " + stream + " came before v" + next.version());
        } else if (published.contains(new Published(stream, entry.id()))) {
            verdict.broken(Invariant.DENSE_LOG, entry + " of stream " + stream + " was published before");
        } else {
            verdict.broken(Invariant.COMMITTED_ONLY, entry + " of stream " + stream + " was never committed");
        }
    }

    /** Reverts a publication that a crash undid. Call for the latest first. */
    void unpublished(int stream, PublishedLog.Entry entry) {
        of(stream, entry.entity()).addFirst(new Row(entry.id(), entry.version()));
        count++;
    }

    /** Reverts a forwarded event whose checkpoint a crash undid. Call for the latest first. */
    void uncommitted(int stream, PublishedLog.Entry entry) {
        if (of(stream, entry.entity()).removeLastOccurrence(new Row(entry.id(), entry.version()))) {
            count--;
        }
    }

    /** Returns whether an event was ever published, even if a crash undid the publication. */
    boolean wasPublished(int stream, UUID id) {
        return published.contains(new Published(stream, id));
    }

    long count() {
        return count;
    }

    private Deque<Row> of(int stream, EntityRef entity) {
        return rows.computeIfAbsent(new Key(stream, entity), key -> new ArrayDeque<>());
    }
}
