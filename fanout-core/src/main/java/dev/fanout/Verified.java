// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * One page of the comparison between a derived store and the primary.
 *
 * @param compared the number of entities compared
 * @param mismatches the entities that differ
 * @param next the position of the next page; empty at the end
 * @param needsRebuild whether the child may have missed events: it is marked as needing a {@linkplain Rebuilds
 *     rebuild}, or it was attached after some were published and has not been rebuilt. Events that the child never
 *     received are not reported as mismatches
 */
public record Verified(int compared, List<Mismatch> mismatches, Optional<String> next, boolean needsRebuild) {

    /** How a derived store differs. */
    public enum Kind {
        /** The child has applied the entity's events, and the store does not hold it. */
        MISSING,
        /** The store holds an older version than the child has applied. */
        STALE,
        /** The store holds an entity that does not exist in the primary. */
        EXCESS,
        /** The store holds a newer version than the primary, after a restore or a write by another system. */
        AHEAD
    }

    /**
     * An entity that differs.
     *
     * @param kind the kind of difference
     * @param entity the entity
     * @param held the version that the store holds, 0 for none
     * @param applied the version that the child has applied, 0 for none
     */
    public record Mismatch(Kind kind, EntityRef entity, long held, long applied) {

        /** Checks that nothing is null. */
        public Mismatch {
            Objects.requireNonNull(kind, "kind");
            Objects.requireNonNull(entity, "entity");
        }
    }

    /** Copies the list. */
    public Verified {
        mismatches = List.copyOf(mismatches);
        Objects.requireNonNull(next, "next");
    }
}
