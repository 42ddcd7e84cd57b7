// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import java.time.Instant;
import java.util.Optional;

/** Unparks only what an operator has seen of a queue instance, or what a retry schedule has found due. */
public interface BoundedUnparking {

    /**
     * Unparks, like {@link Blocks#unpark}, the entities that were last tried up to a time, and returns their number.
     *
     * @param discards how many of each entity's oldest events to discard
     */
    long unparkUntil(String queue, String tenant, String id, Optional<EntityRef> entity, Instant until, long discards);

    /** Requeues an entity like {@link Blocks#unpark}, but does not start its retry schedule afresh. */
    void unparkOnSchedule(String queue, String id, EntityRef entity);
}
