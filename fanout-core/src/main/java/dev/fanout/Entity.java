// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * An entity's current version and optional state, as stored in the primary.
 *
 * @param ref the entity's tenant, type and id
 * @param version the version of its newest event, at least 1
 * @param sourceVersion the most recently appended source version, if any
 * @param state the most recently appended state; empty if none was appended, or a tombstone cleared it
 * @param deleted whether the newest event is a tombstone
 */
public record Entity(
        EntityRef ref, long version, OptionalLong sourceVersion, Optional<Payload> state, boolean deleted) {

    /** Checks that nothing is null. */
    public Entity {
        Objects.requireNonNull(ref, "ref");
        Objects.requireNonNull(sourceVersion, "sourceVersion");
        Objects.requireNonNull(state, "state");
    }
}
