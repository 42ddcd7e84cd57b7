// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.Optional;

/**
 * Lets fanout compare two generations of a projection's store, which a {@linkplain Rebuilds.Option#DRILL drill}
 * requires. A warning names the first 20 entities that differ.
 *
 * <p>A drill skips parked entities, and entities that are older than the child, unless it has been rebuilt. It also
 * skips entities whose events are still being delivered, and logs their number.
 *
 * @param <P> the projection type, as for {@link Generations}
 */
public interface Inspectable<P> extends Generations<P> {

    /**
     * Reads an entity's data from a generation.
     *
     * @param generation the generation's number, from 0
     * @param entity the entity
     * @return a value that is equal for two generations that have applied the same events; empty if the entity is
     *     absent
     * @throws Exception on failure; the call is retried
     */
    Optional<?> read(int generation, EntityRef entity) throws Exception;

    /**
     * Returns the interval between automatic drills. Use them for stores that are small enough to rebuild regularly.
     * They stop once history that the child would need is {@linkplain Rebuilds#pruneHistory pruned}.
     *
     * @return the time from the child's attachment, or from the end of its last rebuild or drill, to the next drill.
     *     Zero (the default), a negative value, or more than 100 years disables automatic drills
     */
    default Duration drillEvery() {
        return Duration.ZERO;
    }
}
