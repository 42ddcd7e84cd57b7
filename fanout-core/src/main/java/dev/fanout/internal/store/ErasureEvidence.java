// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.internal.store.Layout.Attachment;
import java.util.Collection;
import java.util.Map;
import java.util.Set;

/**
 * Reads which children and queue instances may hold data of erased entities.
 * Each result is keyed by entity number. If it lacks an entity, the engine delivers the entity's tombstones everywhere.
 */
public interface ErasureEvidence {

    /** Knows nothing. */
    ErasureEvidence NONE = new ErasureEvidence() {};

    /** Returns a store's evidence, or {@link #NONE} if it keeps none. */
    static ErasureEvidence of(Store<?> store) {
        return store.extension(ErasureEvidence.class).orElse(NONE);
    }

    /**
     * The types that an entity's events may have had. They are stored per entity type, because a type can reveal
     * personal data.
     *
     * @param names the types of all events that were erased from entities of this type
     * @param complete false if some of this entity's events were pruned first, or erased by an earlier release
     */
    record ErasedTypes(Set<String> names, boolean complete) {}

    /**
     * What is known about an entity and a child.
     *
     * @param erasedVersion the version of the tombstone that ended the last erasure
     * @param received whether the child, or a child below it, has applied or parked an event of the entity
     * @param unrecorded whether the child may hold the entity without a gate: the entity is older than the attachment,
     *     the child needs a rebuild or has discarded events, its other generation has the entity, or a child below it
     *     is being rebuilt
     * @param attachedBefore whether the attachment is older than the erasure
     * @param hadOtherFilter whether an earlier attachment with another filter may have received the entity
     * @param filters the child's stored filter and its {@linkplain FilterHistories history}, in their stored form
     */
    record OfChild(
            long erasedVersion,
            boolean received,
            boolean unrecorded,
            boolean attachedBefore,
            boolean hadOtherFilter,
            Set<String> filters,
            ErasedTypes types) {}

    /**
     * What is known about an entity and the instances of a queue.
     *
     * @param received the instances that were given an event of the entity, or for which it is blocked
     * @param unrecorded the instances whose record of the entity may have expired under an earlier release
     */
    record OfQueue(Set<Long> received, Set<Long> unrecorded, ErasedTypes types) {}

    /** Returns, for each erased entity among the given ones, the version of the tombstone that ended its last erasure. */
    default Map<Long, Long> erasedVersions(Collection<Long> entities) {
        return Map.of();
    }

    /** Reads the evidence for a child that is not a queue. */
    default Map<Long, OfChild> ofChild(Attachment child, Collection<Long> entities) {
        return Map.of();
    }

    /** Reads the evidence for a queue. Costs an index probe per entity and instance of its tenant. */
    default Map<Long, OfQueue> ofQueue(String queue, Collection<Long> entities) {
        return Map.of();
    }
}
