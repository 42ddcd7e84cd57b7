// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Receives engine events for metrics and alerts. Every method does nothing by default.
 *
 * <p>Engine threads call the listener synchronously and concurrently, so implementations must be thread-safe and fast.
 * Exceptions are logged and otherwise ignored.
 */
public interface FanoutListener {

    /** The reason why a relay polled. */
    enum WakeSource {
        /** An append in this process. */
        LOCAL,
        /** A notification from the database. */
        NOTIFICATION,
        /** The relay's own polling: while it is active, before it sleeps, or after it reconnects. */
        POLL,
        /** The poll interval elapsed without a notification. */
        BACKSTOP
    }

    /**
     * Called when a relay has published events.
     *
     * @param lane the relay's lane
     * @param events the number of events
     * @param source the reason why the relay polled
     */
    default void published(int lane, int events, WakeSource source) {}

    /**
     * Called when a child has processed events and its checkpoint is committed.
     *
     * @param child the child's name
     * @param partition the partition
     * @param applied the number of events applied
     * @param gated the number dropped because they were not newer than the last applied version
     * @param skipped the number that the projection skipped
     * @param filtered the number that the child's filter excluded
     */
    default void delivered(String child, int partition, long applied, long gated, long skipped, long filtered) {}

    /**
     * Called when a child has applied or skipped events and its checkpoint is committed. Compare {@link
     * Event#occurredAt()} with the current time to measure the latency from append to effect.
     *
     * @param child the child's name
     * @param partition the partition
     * @param events the events, at least one
     */
    default void acknowledged(String child, int partition, List<Event> events) {}

    /**
     * Called when a delivery has failed and will be retried.
     *
     * @param child the child's name
     * @param partition the partition
     * @param attempts the number of consecutive failed attempts
     * @param cause the failure, or null if the projection returned {@link Outcome#retry}
     * @param pause the delay before the next attempt
     */
    default void failed(String child, int partition, int attempts, @Nullable Throwable cause, Duration pause) {}

    /**
     * Called when a projection or filter was interrupted after {@link Settings#handlerTimeout()} and still has not
     * returned. Its partition is blocked until it returns; other partitions continue. Called at twice the timeout, and
     * again each time the elapsed time doubles.
     *
     * @param child the child's name
     * @param partition the partition
     * @param elapsed the duration of the call so far
     */
    default void hanging(String child, int partition, Duration elapsed) {}

    /**
     * Called when an entity has been durably parked, because an event kept failing while others succeeded or cannot be
     * applied at all.
     *
     * @param child the child's name
     * @param partition the partition
     * @param event the event that failed
     * @param cause a one-line summary of the failure
     */
    default void parked(String child, int partition, Event event, String cause) {}

    /**
     * Called when fanout has stopped retrying an event, which now waits for an operator: its entity is durably parked, or
     * its item is dead, and no automatic retry will follow. Called again if the event fails for good after a requeue.
     *
     * <p>A crash can lose the call. There is none without a failed call of a handler, as for an item whose leases expired.
     *
     * @param child the name of the projection or queue
     * @param instance the id of the queue's instance, or null for a parked entity
     * @param event the event
     * @param failure the last outcome: {@link Outcome.Failed} with the exception, or {@link Outcome.Park}
     */
    default void gaveUp(String child, @Nullable String instance, Event event, Outcome failure) {}

    /**
     * Called when a {@linkplain ChildSpec#maxAttempts(int) child's attempts} at an event are used up, and the result of its
     * fallback is stored. A crash can lose the call.
     *
     * @param child the child's name
     * @param event the event
     * @param cause the summary of the projection's last failure, which the fallback received; at most 255 characters
     * @since 0.12.0
     */
    default void fellBack(String child, Event event, String cause) {}

    /**
     * Called when an instance's filter function has failed for an event. The instance receives no further events of
     * that entity until the retry.
     *
     * @param queue the queue's name
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @param attempts the number of consecutive failed attempts
     * @param cause the failure
     */
    default void instanceFailed(String queue, String tenant, String instance, int attempts, Throwable cause) {}

    /**
     * Called when an entity has been durably parked for an instance because its filter function kept failing. See
     * {@link Queue#parked(String, String)}.
     *
     * @param queue the queue's name
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @param cause a one-line summary of the failure
     */
    default void instanceParked(String queue, String tenant, String instance, String cause) {}

    /**
     * Called when an instance has reached its depth limit. It catches up on missed events once half of its items are
     * consumed.
     *
     * @param queue the queue's name
     * @param tenant the instance's tenant
     * @param instance the instance's id
     */
    default void instanceSaturated(String queue, String tenant, String instance) {}

    /**
     * Called when an item has exhausted its attempts. The dead item is kept, and is not delivered until it is requeued.
     * Each process that uses the queue calls this once per instance, and not again until that instance has had no dead
     * items.
     *
     * @param queue the queue's name
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @param cause the failure of the first dead item
     */
    default void itemDead(String queue, String tenant, String instance, String cause) {}

    /**
     * Called when the number of waiting and in-flight items of an instance has changed. Each process that uses the
     * queue reports the instances that it sees about once a second. Changes by other processes take longer: up to 100
     * non-empty instances are recounted every 10 seconds.
     *
     * @param queue the queue's name
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @param items the number of items, counted up to 1,000
     */
    default void depth(String queue, String tenant, String instance, int items) {}

    /**
     * Called with a child's lag at each reconcile interval, on the node that runs the partition.
     *
     * @param child the child's name
     * @param partition the partition
     * @param records the number of published records that the child has not examined
     */
    default void lag(String child, int partition, long records) {}

    /**
     * Called when a lag's {@link Status.State} has changed. Every running node reports each change of a lane, and of the
     * children that it declares, because the owner of a stuck resource may be unable to.
     *
     * @param resource the lagging resource: {@code lane/<n>} or {@code child/<name>/<partition>}
     * @param lag the current lag
     */
    default void lagChanged(String resource, Status.Lag lag) {}

    /**
     * Called when a cursor has skipped records that were no longer in the log.
     *
     * @param child the child's name
     * @param partition the partition
     * @param records the number of records
     */
    default void lost(String child, int partition, long records) {}

    /**
     * Called when this node has acquired a lease.
     *
     * @param resource the leased resource: {@code lane/<n>} or {@code child/<name>/<partition>}
     * @param token the fencing token, higher than all earlier ones
     */
    default void leaseTaken(String resource, long token) {}

    /**
     * Called when this node has released a lease.
     *
     * @param resource the leased resource
     */
    default void leaseReleased(String resource) {}

    /**
     * Called when this node could not renew a lease, or found that another node had taken it.
     *
     * @param resource the leased resource
     */
    default void leaseLost(String resource) {}

    /**
     * Called when a write was rejected because another node had taken the lease. Nothing was committed.
     *
     * @param resource the leased resource
     */
    default void fenced(String resource) {}

    /**
     * Called when the database has lost commits that this process had cached, after a crash, a restore or the promotion
     * of a lagging standby. Nothing was committed, and the cached state was reloaded.
     *
     * @param resource the resource whose state was reloaded
     */
    default void reloaded(String resource) {}

    /**
     * Called when a transaction of several events was rolled back to end a lock conflict. Their calls are repeated.
     *
     * @param child the child's name
     * @param partition the partition
     * @since 0.7.0
     */
    default void conflicted(String child, int partition) {}

    /**
     * Called about once a second during a rebuild, by one node of the cluster, and once when the rebuild ends.
     *
     * @param rebuild the progress or the final result
     */
    default void rebuilding(Rebuild rebuild) {}

    /**
     * Called once on each running node after a backup was restored or a standby was promoted, so that commits may have been
     * lost. Children with external stores are marked as needing a rebuild, because they may hold lost events.
     *
     * @param incarnation the new database epoch
     */
    default void restored(int incarnation) {}

    /**
     * Called when no live node has been able to run an attached child for the length of a lease. Each node calls this
     * once, and not again until the child has run.
     *
     * @param child the child's name
     */
    default void unowned(String child) {}

    /**
     * Called once per outage when the database becomes unreachable.
     *
     * @param cause the failure
     */
    default void storeUnavailable(Throwable cause) {}

    /** Called when the database is reachable again. */
    default void storeAvailable() {}
}
