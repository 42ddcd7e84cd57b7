// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import java.time.Instant;
import java.util.Optional;

/**
 * What follows for a parked entity if no operator acts.
 *
 * @param describe a phrase such as "attempt 1 of 3, next retry in 10s, then the fallback"
 * @param nextRetryAt when the next call is due, by the database's clock; empty if none is scheduled
 * @param warning the sentence that tells an operator that a requeue may use up an attempt; empty if it cannot
 * @param stage how far fanout has got with the entity
 */
public record ParkedOutlook(String describe, Optional<Instant> nextRetryAt, String warning, Stage stage) {

    /** How far fanout has got with a parked entity. */
    public enum Stage {
        /** A retry or a discard is requested. */
        REQUESTED,
        /** The handler has attempts left, and its fallback follows them. */
        BEFORE_FALLBACK,
        /** The event has failed with an exception that allows retries, or is with the fallback. */
        FAILING,
        /** The failure allows no retry. */
        ENDED
    }
}
