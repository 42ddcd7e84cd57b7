// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import java.sql.Connection;
import java.util.List;

/**
 * Lets a framework's transaction manager adopt the transactions of transactional projections. The store calls the interceptor
 * on the worker thread, around each delivery and around {@code reset(tx)} of a rebuild. Implementations must be thread-safe.
 *
 * @see PostgresStore.Builder#deliveryInterceptor(DeliveryInterceptor)
 */
@FunctionalInterface
public interface DeliveryInterceptor {

    /**
     * Runs the work once, on the calling thread, and then commits the connection. Returning without a commit fails the delivery.
     *
     * <p>The connection is already in a transaction. {@code setAutoCommit(false)} and {@code close()} do nothing. {@code commit()}
     * and {@code rollback()} are refused while the work runs. After the work has returned, {@code commit()} writes the checkpoint
     * and commits; if the checkpoint is refused, it throws {@code SQLTransactionRollbackException} and nothing is committed.
     *
     * <p>The store remembers failures of the work and of the commit, so the interceptor may wrap them. Any other exception before
     * the commit counts as a failure of the delivered events. An exception after the commit is only logged.
     *
     * @param connection the transaction's connection, valid until this method returns
     * @param work the call of the projection
     * @throws Exception if the work, the commit or the framework failed
     */
    void intercept(Connection connection, Work work) throws Exception;

    /**
     * Checks that the interceptor can work, before the engine starts to deliver. Not called if the process declares no
     * transactional projection. The default does nothing.
     *
     * @param projections the names of the declared transactional projections
     * @throws dev.fanout.StartRefusedException to refuse the start
     */
    default void check(List<String> projections) {}

    /**
     * Returns whether the current thread's transaction has callbacks that can act on its commit, such as an after-commit listener
     * that sends a mail. The store then commits synchronously, so that a server crash cannot undo what they have seen. It calls
     * this method inside the connection's {@code commit()}.
     *
     * @return false by default
     * @since 0.8.0
     */
    default boolean hasCommitCallbacks() {
        return false;
    }

    /** The call of a projection. */
    @FunctionalInterface
    interface Work {

        /**
         * Calls the projection.
         *
         * @param afterEvent runs after each acknowledged event, unless the projection handles whole batches itself. Use it to
         *     flush buffered writes; an exception fails the projection's call
         * @throws Exception if the transaction must be rolled back
         */
        void run(Runnable afterEvent) throws Exception;
    }
}
