// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.io.Flushable;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Writes events to derived tables in the primary database. The writes share a transaction with the cursor update, so
 * each event takes effect exactly once.
 *
 * <p>Consecutive events share a transaction. The engine commits it between two events, on PostgreSQL after about
 * 100 ms. If any event is not acknowledged, the transaction is rolled back and its events are delivered again. So it is if
 * the transaction is in a lock conflict. {@link ChildSpec#transactionPerEvent()} turns sharing off.
 *
 * <p>On PostgreSQL, these rules apply to failures:
 *
 * <ul>
 *   <li>A transaction that cannot commit counts as a failure of its events. Causes include a deferred constraint, a
 *       swallowed {@code SQLException}, and a switch to read-only. If an empty transaction also fails, the engine parks
 *       nothing.
 *   <li>Running {@code COMMIT} or {@code ROLLBACK} as SQL fails the event. Anything committed that way stays, and is
 *       applied again.
 *   <li>A call may work outside SQL, for example on an HTTP request, for all of {@link Settings#handlerTimeout()}. It
 *       keeps its connection and its row locks meanwhile.
 *   <li>A node that is paused, or whose heartbeat fails, loses its idle transaction after half a
 *       {@linkplain Settings#leaseLength() lease}. This also applies to an audit's repair, and overrides the server's
 *       {@code idle_in_transaction_session_timeout}.
 *   <li>A call that ignores its interrupt loses its transaction about a lease after its timeout.
 * </ul>
 *
 * <p>A shared transaction is in a lock conflict if it is in a deadlock, or keeps a session of the application waiting for
 * 400 ms. It may keep another delivery waiting for half of that delivery's timeout, and may itself wait for half a lease or
 * half its timeout, whichever is shorter. A slow statement is no conflict, and the transaction of an overridden batch
 * method is never rolled back for one.
 *
 * <p>The commit does not wait for the disk, unless the projection or a deferred trigger appends events, or it has a Spring
 * or Hibernate transaction callback.
 *
 * @param <T> the store's transaction handle, {@code java.sql.Connection} for PostgreSQL
 */
@FunctionalInterface
public interface TransactionalProjection<T> {

    /**
     * Applies an event in the delivery's transaction.
     *
     * @param event the event, newer than every event of its entity that this projection has applied
     * @param tx the transaction, valid only during this delivery. For PostgreSQL it is a connection that rejects {@code
     *     commit()}, {@code rollback()} and {@code setAutoCommit(..)}, and ignores {@code close()}. Savepoints are allowed, and
     *     {@code unwrap} returns the driver's connection (for COPY). Do not end the transaction with an SQL statement:
     *     that loses its work
     * @return the outcome
     * @throws Exception on failure; the transaction is rolled back
     */
    Outcome apply(Event event, T tx) throws Exception;

    /**
     * Applies a batch of events in order. Override this method to write in bulk. The default applies the events one by
     * one, and flushes a {@link Flushable} transaction handle after each.
     *
     * <p>An override gets one transaction for each batch, sized as for {@link Projection#apply(List)}.
     *
     * <p>It holds the whole batch's locks, so it can deadlock with the application's requests. With JPA, it is flushed at
     * the commit. It keeps its batches even if it writes through another database's transaction manager.
     *
     * @param slab the batch in log order, never empty
     * @param tx the delivery's transaction
     * @return one outcome per event; a missing or unacknowledged outcome rolls the transaction back
     * @throws Exception on failure; the transaction is rolled back
     */
    default List<Outcome> apply(List<Event> slab, T tx) throws Exception {
        List<Outcome> outcomes = new ArrayList<>(slab.size());
        for (Event event : slab) {
            Outcome outcome =
                    Objects.requireNonNull(apply(event, tx), "apply(event, tx) returned null instead of an outcome");
            outcomes.add(outcome);
            if (!outcome.acknowledged()) {
                break;
            }
            if (tx instanceof Flushable buffered) {
                buffered.flush();
            }
        }
        return outcomes;
    }

    /**
     * Deletes the derived rows before a rebuild in place. The default throws {@link FanoutException}.
     *
     * @param tx the transaction to use
     * @throws Exception if the rows cannot be deleted
     */
    default void reset(T tx) throws Exception {
        throw new FanoutException(getClass().getName() + " cannot delete its rows: override reset(tx)");
    }
}
