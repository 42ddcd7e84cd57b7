// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A part of a comparison of a derived store with the primary.
 *
 * @param compared how many entities were compared
 * @param mismatches those that differ
 * @param next where to go on; empty at the end
 * @param needsRebuild whether the child may have missed events: it is marked as in need of a {@linkplain Rebuilds rebuild}, or was attached
 *     behind some and has not been rebuilt since. What the store lacks for that reason is not among the mismatches: the child was never given it
 */
public record Verified(int compared, List<Mismatch> mismatches, Optional<String> next, boolean needsRebuild) {

    /** How a derived store differs. */
    public enum Kind {
        /** The child has applied the entity's events, and the store does not hold it. */
        MISSING,
        /** The store holds an older version than the child has applied. */
        STALE,
        /** The store holds an entity that the primary has never had. */
        EXCESS,
        /** The store holds a version that the primary has not: of a restored primary, or somebody else's. */
        AHEAD
    }

    /**
     * An entity that differs.
     *
     * @param kind how
     * @param entity which entity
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
