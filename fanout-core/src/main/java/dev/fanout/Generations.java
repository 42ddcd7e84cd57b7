// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.Optional;

/**
 * Supports blue/green rebuilds: a new generation of a projection's store is backfilled while the active one serves
 * reads. Implement it on the {@link Projection} or {@link TransactionalProjection} that the child is declared with.
 * That projection is generation 0. Later generations are numbered from 1, and a number is never reused.
 *
 * <p>The active generation is stored with the child, so a process that starts later delivers to the right one.
 * Processes that only read can get it from {@link Children#list()}.
 *
 * <p>These methods are never called in a delivery's transaction, so a transactional projection must use its own
 * connections here.
 *
 * <p>Several nodes may call these methods at once. A transactional projection can switch under load only if the store
 * allows at least two transactional deliveries. Events that the old generation applied ahead of its cursor, or during
 * the switch, arrive afterwards as replays. If a rebuild is cancelled when no node implements this interface, a warning
 * names the generation to drop by hand.
 *
 * @param <P> the projection type: {@code Projection} or {@code TransactionalProjection<T>}, as the child is declared
 */
public interface Generations<P> {

    /**
     * Opens a generation. The first call creates it empty. Later calls, after a restart or on another node, must keep
     * its contents. It may be called while a projection from an earlier call is in use.
     *
     * @param generation the generation's number, from 1
     * @return the projection that writes to the generation. Once active, it can be rebuilt in place only if it
     *     overrides {@link Projection#reset()} or {@link TransactionalProjection#reset}
     * @throws Exception on failure; the call is retried
     */
    P open(int generation) throws Exception;

    /**
     * Switches readers to a generation, for example by moving an alias or a reference. Each node that runs the child
     * calls this after a switch and after each start, before delivering to the generation as the active one. It is
     * called once more before the old generation is dropped, and the drop waits until it succeeds.
     *
     * <p>A paused node can make a late call, so refuse a generation below the active one.
     *
     * @param generation the generation's number, from 1
     * @throws Exception on failure; the call is retried and the child waits
     */
    default void activate(int generation) throws Exception {}

    /**
     * Drops a generation that is retired or was never finished. One node calls this after the longest lease of any node
     * has elapsed since the switch, when all nodes have seen the switch and no partition owner is writing to the
     * generation. The call is repeated if that node fails. A node that paused for longer than its lease may finish a
     * write later, so a write should not recreate a dropped generation.
     *
     * @param generation the generation's number, from 0
     * @throws Exception on failure; the call is retried
     */
    default void drop(int generation) throws Exception {}

    /**
     * Returns whether this instance is configured for a store that cannot have a second generation, such as an index that
     * the application manages. fanout then refuses to start a blue/green rebuild or a drill.
     *
     * @return by default false
     */
    default boolean isSingleGeneration() {
        return false;
    }

    /**
     * Returns why an empty generation cannot be created, such as a schema that the store refuses. fanout asks before a
     * requested rebuild changes anything, also one in place, and refuses the rebuild with this reason. The child then keeps
     * its position and its store.
     *
     * @return the cause and its remedy; or empty, the default, to let the rebuild start
     * @throws Exception on failure; the rebuild is refused
     */
    default Optional<String> rebuildRefusal() throws Exception {
        return Optional.empty();
    }
}
