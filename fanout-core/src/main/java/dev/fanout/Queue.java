// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Distributes a stream's events to many instances (subscribers), each with its own queue of items.
 *
 * <p>An event is enqueued for every matching instance exactly once, in the transaction that moves the queue's cursor.
 * The events of one entity are enqueued in version order. A slow instance does not delay the enqueueing for the others,
 * but its calls occupy threads that a {@linkplain ConsumerSpec consumer} shares among them. The items of a detached queue can still be claimed and settled.
 *
 * <p>Each method that takes a tenant has an overload for the {@linkplain EntityRef#DEFAULT_TENANT default tenant}.
 *
 * <p>Safe for concurrent use by many threads and processes, whether or not the engine is started. Every method throws
 * {@link UnknownChildException} if no queue with this name is attached, {@link StoreUnavailableException} if the
 * database is unreachable, {@link ClosedException} if the engine is closed, {@link IllegalArgumentException} for an
 * invalid tenant or instance id, and {@link NullPointerException} for a null argument or list element. A method that
 * settles items throws {@link IllegalArgumentException}, and settles none, if any item was claimed from another queue.
 */
public interface Queue {

    /** The delivery state of an instance. */
    enum State {
        /** The instance receives events as the queue reads them. */
        FLOWING,
        /** The instance is reading missed events from the stream until it reaches the queue's cursor. */
        CATCHING_UP,
        /** The instance is at its depth limit and receives nothing. It catches up when half of its items are gone. */
        SATURATED,
        /**
         * The filter function is failing. The affected entities wait until it succeeds; if it fails for all, the whole
         * instance waits.
         */
        FAILING,
        /** Entities are parked because the filter function kept failing: see {@link Queue#parked(String, String)}. */
        PARKED
    }

    /**
     * A registered instance.
     *
     * @param spec the instance's description
     * @param state the delivery state; if partitions differ, the state that is declared last in {@link State}
     * @param cause the filter function's failure, or null if it is not failing
     * @param lost the number of records that retention removed before the instance caught up with them, since the
     *     problem {@code queue_lost_records} was last {@linkplain Fanout#resolve resolved}. It includes
     *     records that do not match its filter, and records that it received before the queue was reattached
     * @param discarded the number of parked events and dead items that were discarded
     */
    record Instance(
            InstanceSpec spec, State state, @Nullable String cause, long lost, long discarded) {}

    /** An event that a consumer has claimed from an instance's queue. */
    interface Item {

        /** {@return the instance's tenant} */
        String tenant();

        /** {@return the instance's id} */
        String instance();

        /** {@return the event, which is the same for all instances that received it} */
        Event event();

        /**
         * Returns the number of deliveries of this item, including this one.
         *
         * <p>A queue has no fallback. To give up in your own code instead, omit {@code maxAttempts} and check this number:
         *
         * <pre>{@code
         * if (item.attempt() > 3) {
         *     orders.markFailedIfStillPlaced(order.id());
         *     return;
         * }
         * }</pre>
         *
         * <p>The number counts claims, not failures, and a requeue does not reset it. A deferral, an {@link OutageException} and a
         * claim whose call never starts each use one up, so the job can get fewer than three tries, or none. The fourth delivery has
         * no exception to read, and can follow a call that succeeded just before a crash. The item then counts as a success, so log it.
         *
         * @return 1 or more; above 1, an earlier attempt may have taken effect
         */
        int attempt();

        /**
         * Returns the job's progress. An attempt starts with what the earlier ones have stored, so that a long job can resume.
         *
         * @return the last report, or zeros
         * @since 0.15.0
         */
        default Progress progress() {
            return new Progress(0, 0);
        }

        /**
         * Reports work that is durable. Any thread may call this, and it never blocks. A consumer stores the newest value within two
         * seconds, and at a failure or a shutdown. A manual claim stores it when it extends, releases or fails the item.
         *
         * <p>A report in a {@code @Transactional} job's own transaction counts only once that has committed.
         *
         * @param done the finished units of work, such as pages
         * @param total all units, or 0 if that is unknown
         * @throws IllegalArgumentException if a number is negative
         * @since 0.15.0
         */
        default void progress(long done, long total) {}
    }

    /**
     * How far a job has come.
     *
     * @param done the finished units of work
     * @param total all units, or 0 if that is unknown
     * @since 0.15.0
     */
    record Progress(long done, long total) {

        /** Refuses negative numbers. */
        public Progress {
            if (done < 0 || total < 0) {
                throw new IllegalArgumentException("progress " + done + " of " + total + "; use zero or more");
            }
        }
    }

    /**
     * The result of settling items.
     *
     * @param done the items to which the operation was applied
     * @param lost the items that the caller no longer held, which are unchanged. Their lease expired and another
     *     consumer claimed them, they were already settled, or they were deleted some time after their instance was
     *     removed
     */
    record Settled(List<Item> done, List<Item> lost) {

        /** Copies the lists. */
        public Settled {
            done = List.copyOf(done);
            lost = List.copyOf(lost);
        }

        /** {@return whether no item was lost} */
        public boolean complete() {
            return lost.isEmpty();
        }
    }

    /**
     * The backlog of an instance.
     *
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @param items the number of items that are waiting or in flight
     * @param dead the number of dead items
     * @param age the age of the oldest item that is waiting or in flight; zero if there is none
     */
    record Depth(String tenant, String instance, long items, long dead, Duration age) {}

    /**
     * The backlog of a whole queue, from {@link Inspector#queues()}.
     *
     * @param queue the queue's name
     * @param items the number of items that are waiting or in flight
     * @param dead the number of dead items
     * @param age the age of the oldest item that is waiting or in flight; zero if there is none
     * @param unclaimed the longest time for which an instance has had an available item that no consumer claimed. It starts
     *     no earlier than the end of the instance's last lease, so it stays zero while a consumer works through a backlog
     * @param longestUnclaimed that instance; null if {@code unclaimed} is zero
     * @param lastDead the instance in which an item died last; null if no item is dead
     * @param cause the failure of that item; null if no item is dead
     * @param truncated whether the query reached a limit, so that the numbers are lower bounds
     * @param behind the age of the oldest record that a saturated or failing instance has not received; zero if there is none
     * @param filterFailure the failure of an instance's filter function that holds back events now; null if there is none
     * @param lost the sum of {@link Instance#lost()} over up to 100,000 instances
     */
    record Statistics(
            String queue,
            long items,
            long dead,
            Duration age,
            Duration unclaimed,
            @Nullable Depth longestUnclaimed,
            @Nullable Depth lastDead,
            @Nullable String cause,
            boolean truncated,
            Duration behind,
            @Nullable String filterFailure,
            long lost) {}

    /**
     * An item that is no longer retried, and is kept. If its three days of retries have ended in a FIFO instance, it holds back its
     * entity until it is requeued, discarded or erased. Later items pass it if the application has rejected it, it has used up {@link
     * ChildSpec#maxAttempts(int)} or its {@linkplain Queue#fail manual failures}, or it keeps killing the process.
     *
     * @param item the item as last delivered
     * @param cause the failure
     * @param diedAt the time of the last failure, by the database's clock
     */
    record Dead(Item item, String cause, Instant diedAt) {

        /** Checks that nothing is null. */
        public Dead {
            Objects.requireNonNull(item, "item");
            Objects.requireNonNull(cause, "cause");
            Objects.requireNonNull(diedAt, "diedAt");
        }
    }

    /**
     * Says why an instance's items wait.
     *
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @param paused whether the instance is {@linkplain #pause(String, String) paused}
     * @param retrying the number of items that have failed or were deferred, and are not dead
     * @param lastFailure the latest failure of those items, or else of the dead ones; null if there are none
     * @param failedAt its time, by the database's clock; null if there is none
     * @param nextRetryAt the earliest time of a retry; null if no item waits for one. An instance that backs off may
     *     get it some seconds later
     */
    record InstanceStatus(
            String tenant,
            String instance,
            boolean paused,
            long retrying,
            @Nullable String lastFailure,
            @Nullable Instant failedAt,
            @Nullable Instant nextRetryAt) {}

    /** {@return the name of the queue's child} */
    String name();

    /**
     * Registers an instance, or updates an existing one. The description is stored and applies on every node to all
     * events published afterwards. It also applies to earlier events that the queue has not enqueued yet, so a narrower
     * filter can reject an event that was published before this call. The start position applies only to the first
     * registration.
     *
     * @param instance the instance's description
     * @return whether the instance is new
     * @throws RecordsRemovedException if retention has removed records published since the instance's start time
     * @throws CodecException if the config cannot be encoded or is not JSON
     * @throws IllegalArgumentException if no process that can run the queue has the instance's filter function
     */
    boolean register(InstanceSpec instance);

    /**
     * Registers or updates many instances in one transaction. If it throws one of the exceptions below, nothing is
     * changed.
     *
     * @param instances the descriptions; if an instance occurs twice, the last description applies
     * @return the number of new instances
     * @throws RecordsRemovedException if retention has removed records published since an instance's start time
     * @throws CodecException if a config cannot be encoded or is not JSON
     * @throws IllegalArgumentException if no process that can run the queue has an instance's filter function
     */
    int register(List<InstanceSpec> instances);

    /**
     * Registers an instance that the application's code defines, so that releases with different filters can run side by side. Call
     * it at each start, before appending, in every process that consumes the instance, and {@linkplain Fanout#start() start} the
     * engine.
     *
     * <p>Unlike {@link #register(InstanceSpec)}, this never narrows the stored declarative filter while a running node declares a
     * wider one. The filter narrows one {@linkplain Settings#leaseLength() lease} after the last such node has ended. Meanwhile this
     * engine's {@linkplain #consume consumers} leave the items that this filter rejects to those nodes, and keep each entity's order.
     * The other options are overwritten.
     *
     * @param instance the instance's description
     * @throws RecordsRemovedException if retention has removed records published since the instance's start time
     * @throws CodecException if the config cannot be encoded or is not JSON
     * @throws IllegalArgumentException if no process that can run the queue has the instance's filter function
     */
    void declare(InstanceSpec instance);

    /**
     * {@linkplain #declare Declares} an instance, and gives every other tenant a copy before its next event is enqueued. Call it
     * before {@link Fanout#start()} in every process that declares the queue. Consume the copies with {@link
     * ConsumerSpec#instanceOfAllTenants}, or with a consumer of all instances.
     *
     * <p>A tenant's existing instance with that id becomes a copy. A copy gets the stored options before its tenant's next event, also
     * if you have registered others for it. With {@link InstanceSpec#fromBeginning()}, each new tenant's copy reads the whole retained
     * log again, so omit that option once the existing tenants have their copies.
     *
     * @param instance the description of one tenant's instance, usually the default tenant's
     * @throws IllegalStateException if this process does not declare the queue
     * @throws RecordsRemovedException if retention has removed records published since the instance's start time
     * @throws CodecException if the config cannot be encoded or is not JSON
     * @throws IllegalArgumentException if no process that can run the queue has the instance's filter function
     */
    void declareForAllTenants(InstanceSpec instance);

    /**
     * Removes an instance and all its items. Another process can still start those that it has claimed ahead, for 100 ms.
     *
     * @param tenant the instance's tenant
     * @param id the instance's id
     * @return false if there is no such instance
     */
    boolean remove(String tenant, String id);

    /**
     * Removes an instance of the default tenant, as {@link #remove(String, String)} does.
     *
     * @param id the instance's id
     * @return false if there is no such instance
     */
    default boolean remove(String id) {
        return remove(EntityRef.DEFAULT_TENANT, id);
    }

    /**
     * Lists a tenant's instances.
     *
     * @param tenant the tenant
     * @param limit the maximum number of results, 1 or more
     * @return the instances, ordered by id
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<Instance> instances(String tenant, int limit);

    /**
     * Lists the default tenant's instances, as {@link #instances(String, int)} does.
     *
     * @param limit the maximum number of results, 1 or more
     * @return the instances, ordered by id
     */
    default List<Instance> instances(int limit) {
        return instances(EntityRef.DEFAULT_TENANT, limit);
    }

    /**
     * Returns the entities that are parked for an instance. This call does not query the database.
     *
     * <p>The queue's {@link ChildSpec#noRetryOn} does not apply to a filter function. {@link FanoutListener#instanceParked} follows each
     * failed retry, and {@code gaveUp} never does. A discarded event returns if the instance reads that part of the log again.
     *
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @return a handle for listing, requeueing and discarding them
     */
    ParkedEntities parked(String tenant, String instance);

    /**
     * Returns the entities that are parked for an instance of the default tenant, as {@link #parked(String, String)}
     * does.
     *
     * @param instance the instance's id
     * @return a handle for listing, requeueing and discarding them
     */
    default ParkedEntities parked(String instance) {
        return parked(EntityRef.DEFAULT_TENANT, instance);
    }

    /**
     * Claims items from all instances in turn. Each instance's policy and in-flight limit apply. No lock is held while
     * the caller works. The caller holds the items until it settles them, or until the lease expires and another
     * consumer claims them. The items of one entity are returned in order and must be handled in that order.
     *
     * <p>Every {@link #fail} counts toward {@link Settings#attempts()}, so use {@link #release} during an outage. A crash of the
     * database server can lose a claim, whose items are then redelivered. Under a rate limit, a claim returns only what the limit
     * permits now, so poll several times a second. {@link Children#pause} does not stop manual claims.
     *
     * @param most the maximum number of items, 1 to 10,000
     * @param lease the lease duration, more than zero and at most a day
     * @return the items; empty if none is available
     * @throws IllegalArgumentException if a number is out of range
     */
    List<Item> claim(int most, Duration lease);

    /**
     * Claims items of one instance.
     *
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @param most the maximum number of items, 1 to 10,000
     * @param lease the lease duration, more than zero and at most a day
     * @return the items; empty if none is available or there is no such instance
     * @throws IllegalArgumentException if a number is out of range
     */
    List<Item> claim(String tenant, String instance, int most, Duration lease);

    /**
     * Claims items of one instance of the default tenant, as {@link #claim(String, String, int, Duration)} does.
     *
     * @param instance the instance's id
     * @param most the maximum number of items, 1 to 10,000
     * @param lease the lease duration, more than zero and at most a day
     * @return the items
     */
    default List<Item> claim(String instance, int most, Duration lease) {
        return claim(EntityRef.DEFAULT_TENANT, instance, most, lease);
    }

    /**
     * Acknowledges items and removes them durably, in one round trip. An item can be acknowledged only once, by the
     * consumer that holds it.
     *
     * @param items items claimed from this queue, of any instances
     * @return the acknowledged and the lost items
     */
    Settled acknowledge(List<Item> items);

    /**
     * Releases items for redelivery after a delay. This does not count as a failure. Later events of the same entity
     * wait; other entities continue.
     *
     * @param items items claimed from this queue
     * @param delay the delay, from zero to a year
     * @return the released and the lost items
     * @throws IllegalArgumentException if the delay is out of range
     */
    Settled release(List<Item> items, Duration delay);

    /**
     * Marks items as failed. They are redelivered with exponential backoff ({@link Settings#retryBackoff()}) and become
     * dead after {@link Settings#attempts()} failures. An expired lease also counts as a failure.
     *
     * @param items items claimed from this queue
     * @param cause a human-readable reason
     * @return the failed and the lost items
     */
    Settled fail(List<Item> items, String cause);

    /**
     * Extends the lease on items.
     *
     * @param items items claimed from this queue
     * @param lease the new lease duration from now, more than zero and at most a day
     * @return the extended and the lost items
     * @throws IllegalArgumentException if the lease is out of range
     */
    Settled extend(List<Item> items, Duration lease);

    /**
     * Starts a consumer on engine threads. It runs until it is stopped or the engine is closed, and does not require
     * {@link Fanout#start()}. If the database is unreachable, this method still returns and the consumer retries in the
     * background.
     *
     * <p>If this process does not declare the queue, the consumer follows the process's own settings for retries, and ignores the
     * queue's {@link ChildSpec#maxAttempts(int)}.
     *
     * @param spec the handler and its concurrency
     * @return the running consumer
     */
    Consumer consume(ConsumerSpec spec);

    /**
     * Lists the dead items of an instance.
     *
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @param limit the maximum number of results, 1 or more
     * @return the items, in the order in which they became dead
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<Dead> dead(String tenant, String instance, int limit);

    /**
     * Lists the dead items of an instance of the default tenant, as {@link #dead(String, String, int)} does.
     *
     * @param instance the instance's id
     * @param limit the maximum number of results, 1 or more
     * @return the items, in the order in which they became dead
     */
    default List<Dead> dead(String instance, int limit) {
        return dead(EntityRef.DEFAULT_TENANT, instance, limit);
    }

    /**
     * Requeues, as {@link #requeue(String, String)} does, the items that became dead at or before a time.
     *
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @param until a time by the {@linkplain Inspector#databaseTime() database's clock}
     * @return the number of requeued items
     */
    long requeueUntil(String tenant, String instance, Instant until);

    /**
     * Makes an instance's dead items available again and resets their failure counts.
     *
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @return the number of requeued items
     */
    long requeue(String tenant, String instance);

    /**
     * Requeues the dead items of an instance of the default tenant, as {@link #requeue(String, String)} does.
     *
     * @param instance the instance's id
     * @return the number of requeued items
     */
    default long requeue(String instance) {
        return requeue(EntityRef.DEFAULT_TENANT, instance);
    }

    /**
     * Requeues these dead items, as {@link #requeue(String, String)} does. An item that is no longer dead is left as it is.
     *
     * @param items results of {@link #dead(String, String, int)} or {@link #allDead} on this queue, of any instances
     * @return the number of requeued items
     * @since 0.13.0
     */
    long requeue(List<Dead> items);

    /**
     * Deletes exactly these dead items, and counts them in {@link Instance#discarded()}. An item that was requeued after
     * it was listed is kept, even if it has died again.
     *
     * @param items results of {@link #dead(String, String, int)} on this queue, of any instances
     * @return the number of deleted items
     */
    long discard(List<Dead> items);

    /**
     * Counts the items of a tenant's instances. This scans every item, so use it for diagnostics and tests, and
     * poll {@link Inspector#queues()} instead.
     *
     * @param tenant the tenant
     * @param limit the maximum number of instances, 1 or more
     * @return the depths by instance
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<Depth> depths(String tenant, int limit);

    /**
     * Counts the items of the instances of the default tenant, as {@link #depths(String, int)} does.
     *
     * @param limit the maximum number of instances, 1 or more
     * @return the depths by instance
     */
    default List<Depth> depths(int limit) {
        return depths(EntityRef.DEFAULT_TENANT, limit);
    }

    /**
     * Lists the tenants that have instances of this queue, so that a tool can visit every instance.
     *
     * @param after the last tenant of the previous page, or an empty string to start
     * @param limit the maximum number of results, 1 or more
     * @return the tenants in ascending order; fewer than the limit on the last page
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<String> tenants(String after, int limit);

    /**
     * Pauses an instance until it is resumed, also across restarts. Its events are still enqueued, but no claim takes them, and
     * consumers start no further call after at most five seconds. The waiting items raise no alarm.
     *
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @return false if it was paused already, or does not exist
     */
    boolean pause(String tenant, String instance);

    /**
     * Calls {@link #pause(String, String)} for the default tenant.
     *
     * @param instance the instance's id
     * @return false if it was paused already, or does not exist
     */
    default boolean pause(String instance) {
        return pause(EntityRef.DEFAULT_TENANT, instance);
    }

    /**
     * Resumes a paused instance. Consumers in other processes notice that within their poll interval.
     *
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @return false if it was not paused, or does not exist
     */
    boolean resume(String tenant, String instance);

    /**
     * Calls {@link #resume(String, String)} for the default tenant.
     *
     * @param instance the instance's id
     * @return false if it was not paused, or does not exist
     */
    default boolean resume(String instance) {
        return resume(EntityRef.DEFAULT_TENANT, instance);
    }

    /**
     * Retries an instance's failed and deferred items at once, without the backoff. It does not requeue dead items.
     *
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @return the number of items that waited for a retry
     */
    long retryNow(String tenant, String instance);

    /**
     * Calls {@link #retryNow(String, String)} for the default tenant.
     *
     * @param instance the instance's id
     * @return the number of items that waited for a retry
     */
    default long retryNow(String instance) {
        return retryNow(EntityRef.DEFAULT_TENANT, instance);
    }

    /**
     * Reads whether an instance is paused, its last failure and its next retry.
     *
     * @param tenant the instance's tenant
     * @param instance the instance's id
     * @return empty if there is no such instance
     */
    Optional<InstanceStatus> status(String tenant, String instance);

    /**
     * Calls {@link #status(String, String)} for the default tenant.
     *
     * @param instance the instance's id
     * @return empty if there is no such instance
     */
    default Optional<InstanceStatus> status(String instance) {
        return status(EntityRef.DEFAULT_TENANT, instance);
    }

    /**
     * Lists the instances of all tenants whose items are being retried.
     *
     * @param limit the maximum number of results, 1 or more
     * @return the instances, ordered by tenant and id
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<InstanceStatus> failing(int limit);

    /**
     * Lists the paused instances of all tenants.
     *
     * @param limit the maximum number of results, 1 or more
     * @return the instances, ordered by tenant and id
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<InstanceStatus> paused(int limit);

    /**
     * Lists the dead items of all instances of all tenants.
     *
     * @param limit the maximum number of results, 1 or more
     * @return the items, ordered by tenant, instance and the time of their last failure
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<Dead> allDead(int limit);

    /**
     * Requeues the dead items of all instances of all tenants, one instance after another.
     *
     * @return the number of requeued items
     */
    long requeueAll();

    /**
     * Acts as {@link #requeueAll()} on the items that became dead up to a time.
     *
     * @param until a time by the {@linkplain Inspector#databaseTime() database's clock}
     * @return the number of requeued items
     */
    long requeueAllUntil(Instant until);
}
