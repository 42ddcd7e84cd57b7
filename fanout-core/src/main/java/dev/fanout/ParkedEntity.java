// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Instant;
import java.util.UUID;

/**
 * An entity that a child has parked (dead-lettered), with the event that failed.
 *
 * @param entity the entity
 * @param version the version of the failed event
 * @param event the id of the failed event; the nil UUID if the history no longer has it
 * @param cause the failure: a summary line with the root cause, then the cause chain and application frames
 * @param attempts the number of attempts
 * @param parkedAt when the entity was parked, by the database's clock
 * @param lastTriedAt the time of the last attempt, by the database's clock
 * @param waiting the number of the entity's parked events, including the failed one
 */
public record ParkedEntity(
        EntityRef entity,
        long version,
        UUID event,
        String cause,
        int attempts,
        Instant parkedAt,
        Instant lastTriedAt,
        long waiting) {}
