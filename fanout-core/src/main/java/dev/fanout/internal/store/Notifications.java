// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.util.OptionalLong;
import java.util.Set;

/**
 * Sends and receives notifications between nodes. A notification is only a hint to poll. It may be duplicated or
 * spurious, or arrive late while the connection is being re-established.
 */
public interface Notifications {

    /**
     * Describes a wait by a process that does not run the child. The wait ends when the child applies a version of an
     * entity or parks the entity.
     *
     * @param child the child's name
     * @param partition the entity's partition, whose owner responds; -1 if the wait only ends the relay's linger
     * @param entity a hash of the entity; the name is not sent because every database user can receive notifications
     * @param version the awaited version
     */
    record Awaited(String child, int partition, long entity, long version) {}

    /** Receives notifications on the store's own thread. Implementations must hand any real work to another thread. */
    interface Listener {

        /**
         * Called when rows were committed to a lane's outbox.
         *
         * @param lane the lane
         */
        void appended(int lane);

        /**
         * Called in place of {@link #appended(int)} when the store knows which transaction committed the rows. The
         * default calls that method.
         *
         * @param lane the lane
         * @param transaction the transaction's id, comparable with {@link Outbox.Publication#running()}
         */
        default void appended(int lane, long transaction) {
            appended(lane);
        }

        /** Called when another node has published records, which may belong to any stream. */
        void published();

        /**
         * Called in place of {@link #published()} when the store knows which streams have new records. The default
         * calls that method.
         *
         * @param streams the numbers of all streams that the publication wrote to, including those that got copies
         */
        default void published(Set<Integer> streams) {
            published();
        }

        /** Called when another node has released leases or left the cluster. */
        void released();

        /** Called when a requeue or discard of parked events was requested. */
        default void asked() {}

        /**
         * Called when a process starts waiting for a version to be applied.
         *
         * @param awaited the wait
         */
        default void called(Awaited awaited) {}

        /**
         * Called when a partition's owner signals that a waiting process should poll again.
         *
         * @param awaited the wait
         */
        default void answered(Awaited awaited) {}

        /**
         * Called when the connection is established or re-established, after listening has started. Any earlier
         * notification may have been missed.
         */
        void connected();

        /**
         * Called when the connection is lost, before reconnecting. Asynchronous commits may have been lost too, so the
         * receiver must reload cached state before it uses that state to act outside the store.
         */
        default void disconnected() {}
    }

    /**
     * Starts listening. The store detects a lost connection within 15 seconds and reconnects with jittered, increasing
     * backoff, at most once a second.
     *
     * @param hearer the receiver of notifications
     */
    void listen(Listener hearer);

    /** Stops listening and releases all held lanes. */
    void stop();

    /**
     * Requests a hold on a lane. While the lane is held, appends skip their notification and the relay must poll. Does
     * not block: the store acquires the hold when it can.
     *
     * @param lane the lane
     * @return whether the lane is held now
     */
    boolean hold(int lane);

    /**
     * Releases the hold on a lane, and then obtains a new transaction id.
     *
     * @param lane the lane
     * @return a transaction id higher than that of every append that skipped its notification; empty, with no such
     *     guarantee, if the lane was not held or the connection is lost
     */
    OptionalLong letGo(int lane);

    /**
     * Notifies all nodes that this process is waiting.
     *
     * @param awaited the wait
     * @throws dev.fanout.StoreUnavailableException if the notification cannot be sent
     */
    void call(Awaited awaited);

    /**
     * Notifies all processes that the waiter should poll again.
     *
     * @param awaited the wait, as it was received
     * @throws dev.fanout.StoreUnavailableException if the notification cannot be sent
     */
    void answer(Awaited awaited);
}
