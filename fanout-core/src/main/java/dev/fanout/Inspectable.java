// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.Optional;

/**
 * A projection's store whose copies can be compared, so that a rebuild can be practised ({@link Rebuilds.Option#DRILL}).
 *
 * @param <P> what fills a copy, as for {@link Generations}
 */
public interface Inspectable<P> extends Generations<P> {

    /**
     * Reads what a copy holds of an entity.
     *
     * @param generation the copy's number, from 0
     * @param entity which entity
     * @return anything that equals what another copy holds where both have applied the same; empty if it holds nothing
     * @throws Exception if it can't be read; it is tried again
     */
    Optional<?> read(int generation, EntityRef entity) throws Exception;

    /**
     * Says how often to practise. Meant for stores that are small enough to be filled again now and then. Once events that the child
     * would need were {@linkplain Rebuilds#pruneHistory pruned}, there are no drills by themselves.
     *
     * @return the time from when the child was attached, or from the end of a rebuild or drill, to the next drill; zero, the default, for
     *     never by itself, as is less than that or more than a century
     */
    default Duration drillEvery() {
        return Duration.ZERO;
    }
}
