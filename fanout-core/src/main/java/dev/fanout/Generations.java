// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

/**
 * Says how a projection's store is kept in several copies, so that a new one can be filled while the old one serves. To be
 * implemented by the {@link Projection} or {@link TransactionalProjection} that the child is declared with, which is itself
 * generation 0; its successors have the numbers 1, 2, 3 and so on, each used once.
 *
 * <p>Which generation serves is stored with the child: a process that starts later delivers to the right one.
 * {@link Children#list()} tells it to processes that only read.
 *
 * <p>For a transactional projection, none of these methods is called within a delivery's transaction: they use connections of their own.
 *
 * @param <P> what fills a copy: {@code Projection}, or {@code TransactionalProjection<T>} for a child that is declared with one
 */
public interface Generations<P> {

    /**
     * Opens a copy: a fresh one the first time, what was filled so far after a restart or on another node. Called as often as one is
     * needed, also while another that it returned is in use.
     *
     * @param generation its number, from 1
     * @return the projection that fills it; once it serves, it is rebuilt in place only if this one overrides {@link
     *     Projection#reset()} or {@link TransactionalProjection#reset}
     * @throws Exception if it can't be opened; it is tried again
     */
    P open(int generation) throws Exception;

    /**
     * Tells that a generation serves from now on: the moment to let readers use it (an alias, a reference). Called on each node that
     * runs the child, after a switch and after each start, before anything is delivered to it as the one that serves. Called once more
     * before the old copy is dropped, which stays for as long as this fails.
     *
     * @param generation its number, from 1
     * @throws Exception if it failed; it is tried again, and the child waits
     */
    default void activate(int generation) throws Exception {}

    /**
     * Drops a copy that serves no longer, or was never finished. Called on one node, the longest lease of any after the switch, when all
     * nodes have seen it and no owner of a partition is in a call for that copy; again, if a node is lost meanwhile. A node that stood
     * still for longer than its lease may finish a call afterwards, so writing should not make a dropped copy anew.
     *
     * @param generation its number, from 0
     * @throws Exception if it failed; it is tried again
     */
    default void drop(int generation) throws Exception {}
}
