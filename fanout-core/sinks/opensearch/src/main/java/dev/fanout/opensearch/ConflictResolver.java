// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * Decides what a version conflict means. The conflict only shows that {@code _version} is high, which any writer can
 * cause, so the decision rests on the stored document's {@link Stamp}.
 *
 * <p>A document without a stamp comes from an earlier release or another writer. If its {@code _version} is above the
 * event's, it may hold a newer event, or an older one that was rewritten several times. The sink then asks for a retry.
 * A node that has lost its lease never delivers the event again. If the event does come again and the document is
 * unchanged, the cursor has not passed the event, so every newer event will follow it and overwriting is safe.
 */
final class ConflictResolver {

    private static final int MAX_AWAITED_RETRIES = 65_536;

    enum Decision {
        /** The index holds this event or a newer one. */
        APPLIED,
        OVERWRITE,
        RETRY
    }

    private record Conflict(long gateVersion, long sequenceNumber, long primaryTerm) {}

    /** In insertion order. An evicted entry costs one more retry. */
    private final SequencedMap<EntityRef, Conflict> awaitingRetry = new LinkedHashMap<>();

    /**
     * Decides one conflict.
     *
     * @param sameEntity the entity's events in the batch
     */
    Decision decide(Event event, EncodedDocument document, StoredDocument stored, List<Event> sameEntity) {
        Stamp stamp = stored.stamp();
        if (stamp == null) {
            return decideWithoutStamp(event, stored, sameEntity);
        }
        if (stamp.gateVersion() >= document.gateVersion() && !stored.isFrom(document)) {
            Fanout.versionConflict(event, stamp.gateVersion());
        }
        // An erasure turns an event into a tombstone of the same version, which must win in either order.
        if (stamp.gateVersion() == document.gateVersion() && stamp.checksum() != document.checksum()) {
            return document.isTombstone() ? Decision.OVERWRITE : Decision.APPLIED;
        }
        boolean applied = stamp.gateVersion() > document.gateVersion() || stored.reflects(document);
        return applied ? Decision.APPLIED : Decision.OVERWRITE;
    }

    /** A repair also replaces its own version, and a newer one that another writer has changed. */
    Decision decideRepair(Event event, StoredDocument stored) {
        Stamp stamp = stored.stamp();
        if (stamp == null) {
            return decideWithoutStamp(event, stored, List.of());
        }
        return stamp.gateVersion() > event.gateVersion() && stored.isIntact(stamp, true)
                ? Decision.APPLIED
                : Decision.OVERWRITE;
    }

    private Decision decideWithoutStamp(Event event, StoredDocument stored, List<Event> sameEntity) {
        if (stored.version() <= event.gateVersion()) {
            return Decision.OVERWRITE;
        }
        // The usual redelivery after an upgrade. The later event of the batch overwrites the document.
        if (!event.erased() && sameEntity.stream().anyMatch(later -> later.gateVersion() == stored.version())) {
            return Decision.APPLIED;
        }
        Conflict conflict = new Conflict(event.gateVersion(), stored.sequenceNumber(), stored.primaryTerm());
        return isRepeated(event.entity(), conflict) ? Decision.OVERWRITE : Decision.RETRY;
    }

    private synchronized boolean isRepeated(EntityRef entity, Conflict conflict) {
        Conflict previous = awaitingRetry.remove(entity);
        if (conflict.equals(previous)) {
            return true;
        }
        awaitingRetry.put(entity, conflict);
        if (awaitingRetry.size() > MAX_AWAITED_RETRIES) {
            awaitingRetry.pollFirstEntry();
        }
        return false;
    }
}
