// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.util.Optional;

/**
 * The storage backend for entities, events, the outbox, the log and checkpoints. Implementations are thread-safe.
 *
 * @param <T> the application's transaction handle
 */
public interface Store<T> extends AutoCloseable {

    /**
     * Returns the clock, threads and randomness for an engine on this store.
     *
     * @return the same instance on every call
     */
    Platform platform();

    /**
     * Reserves the store for one engine. The store's threads, connections and notifications serve only that engine and
     * close with it.
     *
     * @throws dev.fanout.StartRefusedException if another engine already uses the store
     */
    void take();

    /**
     * Migrates the schema, stores the new parts of the declaration and attaches new children. Idempotent, and safe to
     * call from several processes at once.
     *
     * @param declaration this process's declaration
     * @return the stored layout, including what other processes declared
     * @throws dev.fanout.StartRefusedException if the store cannot be opened and a retry would not help
     * @throws dev.fanout.StoreUnavailableException if the database is unreachable
     */
    Layout open(Declaration declaration);

    /**
     * Checks that this process has the privileges to run the relay and cursors, in addition to appending. The engine
     * calls this before it acquires its first lease.
     *
     * @throws dev.fanout.StartRefusedException if a privilege is missing; the message names the remedy
     * @throws dev.fanout.StoreUnavailableException if the database is unreachable
     */
    void checkMayRun();

    /**
     * Returns the operations that append in the application's transactions.
     *
     * @return the same instance on every call
     */
    Appends<T> appends();

    /**
     * Runs the reset of a transactional projection in a transaction, and commits it. The default uses {@link
     * Appends#inTransaction}.
     *
     * @param reset empties the projection's tables
     * @throws Exception if the reset throws; the transaction is then rolled back
     */
    default void resetProjection(Appends.Work<T, ?> reset) throws Exception {
        appends().inTransaction(reset);
    }

    /**
     * Returns the operations that move events from the outbox to the log.
     *
     * @return the same instance on every call
     */
    Outbox outbox();

    /**
     * Returns the operations that read published records.
     *
     * @return the same instance on every call
     */
    Log log();

    /**
     * Returns the operations that read published events by tenant.
     *
     * @return the same instance on every call
     */
    Tenants tenants();

    /**
     * Returns the operations on cursors and gates.
     *
     * @return the same instance on every call
     */
    Cursors<T> cursors();

    /**
     * Returns the operations on parked events.
     *
     * @return the same instance on every call
     */
    Parked parked();

    /**
     * Returns the operations that attach, pause and detach children.
     *
     * @return the same instance on every call
     */
    Attachments attachments();

    /**
     * Returns the operations that remove expired records.
     *
     * @return the same instance on every call
     */
    Retention retention();

    /**
     * Returns the operations that measure lag.
     *
     * @return the same instance on every call
     */
    Lag lag();

    /**
     * Returns the operations on queue instances.
     *
     * @return the same instance on every call
     */
    Queues queues();

    /**
     * Returns the operations that claim and settle queued items.
     *
     * @return the same instance on every call
     */
    Claims claims();

    /**
     * Returns the operations on event history and rebuilds.
     *
     * @return the same instance on every call
     */
    History history();

    /**
     * Returns the operations on requests to start a rebuild.
     *
     * @return the same instance on every call
     * @throws UnsupportedOperationException if the store does not override this method
     */
    default RebuildRequests rebuildRequests() {
        throw new UnsupportedOperationException(
                getClass().getName() + " cannot store rebuild requests: override Store.rebuildRequests()");
    }

    /**
     * Returns the operations that erase entities.
     *
     * @return the same instance on every call
     * @throws UnsupportedOperationException if the store does not override this method
     */
    default Erasures erasures() {
        throw new UnsupportedOperationException(getClass().getName() + " cannot erase: override Store.erasures()");
    }

    /**
     * Returns the operations on nodes and leases.
     *
     * @return the same instance on every call
     */
    Leases leases();

    /**
     * Returns the operations that send and receive notifications.
     *
     * @return the same instance on every call
     */
    Notifications notifications();

    /**
     * Returns the operations that change the number of a stream's partitions.
     *
     * @return the same instance on every call
     * @throws UnsupportedOperationException if the store cannot repartition, which is the default
     */
    default Repartitioning repartitioning() {
        throw new UnsupportedOperationException(getClass().getName() + " does not support repartitioning");
    }

    /**
     * Returns the store's implementation of an internal interface, such as the storage of timers or rate limits. The
     * engine looks up every optional feature here. A decorator should forward the call. The default finds the
     * decorated store through {@link #appends} or {@link #tenants}, if the decorator returns either one unwrapped.
     *
     * @param <E> the interface
     * @param type the interface's class
     * @return the implementation, or empty if the store lacks the feature
     */
    default <E> Optional<E> extension(Class<E> type) {
        try {
            return appends().extension(type).or(() -> tenants().extension(type));
        } catch (UnsupportedOperationException partialStore) {
            return Optional.empty();
        }
    }

    /**
     * Closes all connections and threads that the store created. A data source supplied by the application stays open.
     */
    @Override
    void close();
}
