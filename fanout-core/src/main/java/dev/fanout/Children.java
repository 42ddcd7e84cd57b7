// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Manages children at run time: attaches, detaches, pauses and verifies them, and handles their parked entities.
 *
 * <p>Each change is stored and broadcast, and all nodes apply it within a second. It lasts until it is undone: a
 * process that starts with a detached child in its declarations leaves the child detached and logs that.
 *
 * <p>Safe for concurrent use by many threads and processes. Every method throws {@link StoreUnavailableException} if
 * the database is unreachable, {@link ClosedException} if the engine is closed, and {@link NullPointerException} for a
 * null argument.
 *
 * @param <T> the application's transaction handle
 */
public interface Children<T> {

    /** The state of a child. */
    enum State {
        /** The child receives events. */
        ATTACHED,
        /** The child receives no events, and continues from its cursor when resumed. */
        PAUSED,
        /** The child receives no events, and starts with a new cursor when attached. */
        DETACHED
    }

    /**
     * The stored state of a child.
     *
     * @param name the child's name
     * @param stream the stream that the child reads
     * @param epoch identifies the attachment; it changes each time the child is attached
     * @param state the child's state
     * @param delay the delivery delay
     * @param known whether this process can run the child
     * @param needsRebuild whether, since the child was attached, retention removed records before it read them, or a
     *     database restore may have left lost events in its store; also true during a rebuild in place. It ends with
     *     a finished rebuild, a reattachment, proof that a switchover lost nothing, or a confirmed database upgrade
     * @param generation the {@linkplain Generations generation} of its store that the child writes to, initially 0. A
     *     generation that is being backfilled is listed separately as {@code <name>@<generation>}
     * @param historyFrom the time before which events were pruned, if a rebuild of this child would need them
     */
    record Child(
            String name,
            String stream,
            String epoch,
            State state,
            Duration delay,
            boolean known,
            boolean needsRebuild,
            int generation,
            Optional<Instant> historyFrom) {}

    /**
     * The result of {@link #discardEvent}. Only the first two change anything.
     *
     * @since 0.8.0
     */
    enum DiscardResult {
        /** The child has given the event up, now or earlier, and continues with the entity's later events. */
        DISCARDED,
        /**
         * The event's call hangs, and the request is stored. The event is given up when that call fails or its process is
         * restarted, unless the call still succeeds.
         */
        PENDING,
        /** The child has applied this version of the entity, or a later one. */
        APPLIED,
        /** This version is neither being retried, nor the one whose failure has parked the entity. */
        NOT_FAILING,
        /** No owner has answered in time: the child is paused, no process runs it, or a call has not returned. */
        NO_ANSWER
    }

    /**
     * Attaches a child that this process declares. It starts at the tail of its stream, or at the beginning if declared
     * with {@link ChildSpec#fromBeginning()}. Its gate starts empty, and it does not catch up on events published while
     * it was detached unless it starts at the beginning.
     *
     * @param child the child's name
     * @return false if the child was already attached; nothing was changed
     * @throws UnknownChildException if this process does not declare the child
     * @throws StartRefusedException if the stream is at its limit of children
     */
    boolean attach(String child);

    /**
     * Attaches a child that need not have been declared when the engine was built. Only this process and others that
     * declare the child can run it. If the child is already attached, the declaration must match the stored stream,
     * target and filter; the delay and the kind of a projection may change. {@link ChildSpec#renamedFrom(String)} applies as it
     * does at startup.
     *
     * @param child the child's declaration
     * @return false if the child was already attached; this process can now run it in either case
     * @throws StartRefusedException if the declaration is incomplete or differs from the stored one, or if the stream
     *     does not exist or is at its limit of children
     */
    boolean attach(ChildSpec<T> child);

    /**
     * Detaches a child on all nodes. No further checkpoint of the child is stored, and its cursors, gates and parked
     * events are deleted. Its owner may still call the projection for about one {@link Settings#reconcileInterval()},
     * and writes made outside the delivery's transaction remain. Also cancels the child's rebuild, and the rebuilds of
     * all children downstream of the stream that it publishes to.
     *
     * <p>Also deletes the stream that the Spring Boot starter has declared for this handler alone, unless that stream has a history
     * policy or a running process still declares the handler. In the latter case, call this again after removing the handler.
     *
     * @param child the child's name
     * @return false if the child was not attached
     * @throws UnknownChildException if there is no such child
     * @throws StartRefusedException if {@link Rebuilds#cancel} would refuse a downstream child; nothing changed
     */
    boolean detach(String child);

    /**
     * Renames a child on all nodes. It keeps its cursors, gates, parked entities, queue instances, generation and
     * rebuild, and stays paused or detached if it was. From then on only processes that declare the new name run it.
     * They take over each partition when its previous owner's last call has returned. Events applied since the last
     * checkpoint are delivered again, except to a transactional projection, queue or stream.
     *
     * <p>The former name stays reserved, so that a process that still declares it does not attach a second child.
     * {@link #detach} with the former name releases it.
     *
     * <p>In processes with the former name, {@code awaitApplied} and a queue's {@code register}, {@code remove}, {@code
     * instances} and {@code consume} follow the rename. Other calls need the new name, and a consumer that was already
     * running may go idle. Stored problems show under the new name.
     *
     * @param child the child's current name
     * @param newName its new name; a detached child of that name is replaced
     * @return false if the child was already renamed to this name
     * @throws IllegalArgumentException if the new name is invalid or equals the current one
     * @throws UnknownChildException if there is no such child
     * @throws StartRefusedException if the new name is in use
     */
    boolean rename(String child, String newName);

    /**
     * Pauses a child. Its unread events wait, unless it declares {@link ChildSpec#dropBehind()}.
     *
     * @param child the child's name
     * @return false if the child is detached or already paused
     * @throws UnknownChildException if there is no such child
     */
    boolean pause(String child);

    /**
     * Resumes a paused child from its cursor.
     *
     * @param child the child's name
     * @return false if the child is detached or not paused
     * @throws UnknownChildException if there is no such child
     */
    boolean resume(String child);

    /**
     * Changes a child's delay for all processes, within a second. A longer delay applies to records that are not yet
     * delivered, and a shorter one releases due records at once. It overrides the declared delay, also across
     * restarts, until a deploy changes the declaration.
     *
     * @param child the child's name
     * @param delay the delivery delay, up to {@link ChildSpec#LONGEST_DELAY}
     * @return false if the child is detached or already has this delay
     * @throws UnknownChildException if there is no such child
     * @throws IllegalArgumentException if the delay is negative or too long
     */
    boolean delay(String child, Duration delay);

    /**
     * Lists up to 1,000 of a child's parked entities.
     *
     * @param child the child's name
     * @return the entities, longest parked first
     * @throws UnknownChildException if the child does not exist or is detached
     */
    List<ParkedEntity> parked(String child);

    /**
     * Lists a child's parked entities.
     *
     * @param child the child's name
     * @param limit the maximum number of results, 1 or more
     * @return the entities, longest parked first
     * @throws UnknownChildException if the child does not exist or is detached
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<ParkedEntity> parked(String child, int limit);

    /**
     * Looks up one parked entity.
     *
     * @param child the child's name
     * @param entity the entity
     * @return the entity and its failure, or empty if it is not parked
     * @throws UnknownChildException if the child does not exist or is detached
     */
    Optional<ParkedEntity> parked(String child, EntityRef entity);

    /**
     * Requests redelivery of all of a child's parked events, in order for each entity. The request is asynchronous: the
     * node that runs the child executes it between deliveries.
     *
     * <p>Events that were stored behind the failed one pass the child's filter only now. After several entities have
     * succeeded, a transactional projection may get up to 256 in one transaction. If one fails, the others are rolled back
     * and repeated.
     *
     * @param child the child's name
     * @return the number of entities
     * @throws UnknownChildException if the child does not exist or is detached
     */
    long requeue(String child);

    /**
     * Requests asynchronous redelivery of an entity's parked events, in order.
     *
     * @param child the child's name
     * @param entity the entity
     * @return false if the entity is not parked
     * @throws UnknownChildException if the child does not exist or is detached
     */
    boolean requeue(String child, EntityRef entity);

    /**
     * Requests that an entity's failing event be retried without waiting. If the entity is parked, this {@linkplain
     * #requeue(String, EntityRef) requeues} it. It also ends the entity's backoff and any pause of its partition, as when an event
     * holds the partition or the handler has reported an outage. The request is asynchronous, and has no effect if nothing waits.
     *
     * <p>A failure of the call counts towards {@link ChildSpec#maxAttempts(int)}. For a queue's items, use {@link Queue#retryNow(String)}.
     *
     * @param child the child's name
     * @param entity the entity
     * @throws UnknownChildException if the child does not exist or is detached
     * @since 0.13.0
     */
    void retryNow(String child, EntityRef entity);

    /**
     * Reads when the next retry of a parked entity, or the next call of its fallback, is due.
     *
     * @param child the child's name
     * @param entity the entity
     * @return a time by the {@linkplain Inspector#databaseTime() database's clock}, which may have passed. Empty if the entity is not
     *     parked, or no retry is scheduled, as when fanout has given up
     * @throws UnknownChildException if the child does not exist or is detached
     * @since 0.13.0
     */
    Optional<Instant> nextRetry(String child, EntityRef entity);

    /**
     * Requests that an entity's parked events be discarded and counted. Its later events are delivered normally.
     *
     * @param child the child's name
     * @param entity the entity
     * @return false if the entity is not parked
     * @throws UnknownChildException if the child does not exist or is detached
     */
    boolean discard(String child, EntityRef entity);

    /**
     * Gives up exactly one event that is being retried or has parked its entity, and counts it as discarded. The entity's
     * later events then continue in order. A rebuild delivers the event again, and it can be given up there too. The status
     * does not count the events that a rebuild reads from the history.
     *
     * <p>In a blue/green rebuild, name the new generation, such as {@code search@1}. The serving one is not affected. If that has
     * applied the event, the rebuild waits for {@link Rebuilds#forceSwitch}.
     *
     * <p>The partition's owner decides between two calls of the entity, and this method waits for its answer.
     *
     * <p>For a queue, this deletes the event's item in every instance where it has failed, is deferred or is dead. It first waits for a
     * running call of the event. No record of the item remains, so a second request returns {@link DiscardResult#APPLIED}.
     *
     * @param child the child's name
     * @param entity the entity
     * @param version the version of the event that fails
     * @param timeout how long to wait for the owner, after which the request is withdrawn
     * @return whether the event was given up, or why not
     * @throws IllegalArgumentException if the child is a queue, and an instance's filter holds the event; use {@link Queue#parked(String, String)}
     * @throws UnknownChildException if the child does not exist or is detached
     * @since 0.8.0
     */
    DiscardResult discardEvent(String child, EntityRef entity, long version, Duration timeout);

    /**
     * Requests that all of a child's parked events be discarded and counted. Later events are delivered normally.
     *
     * @param child the child's name
     * @return the number of entities
     * @throws UnknownChildException if the child does not exist or is detached
     */
    long discard(String child);

    /**
     * Lists all children, including those that only other processes declare.
     *
     * @return the children, ordered by name
     */
    List<Child> list();

    /**
     * Compares the versions that a child has applied with those in its store, for the next 1,000 entities. To verify
     * all entities, repeat the call with {@link Verified#next()} until that is empty. The position can be saved to
     * resume later. An entity that changes during the call is not a mismatch, nor is one that the child has not reached
     * because of {@linkplain Fanout#status() lag}.
     *
     * @param child the child's name
     * @param inventory reads the store
     * @param from {@link Verified#next()} of the previous page, or an empty string to start
     * @return the mismatches and the next position
     * @throws UnknownChildException if no such child is attached
     * @throws IllegalArgumentException if {@code from} is not a valid position
     * @throws Exception if the inventory throws it
     */
    Verified verify(String child, Inventory inventory, String from) throws Exception;

    /**
     * Compares a sample of entities.
     *
     * @param child the child's name
     * @param inventory reads the store
     * @param sample the entities, at most a few thousand
     * @return the mismatches
     * @throws UnknownChildException if no such child is attached
     * @throws Exception if the inventory throws it
     */
    Verified verify(String child, Inventory inventory, Collection<EntityRef> sample) throws Exception;

    /**
     * Repairs a mismatch: removes excess data and applies the entity's last event again.
     *
     * @param child the child's name
     * @param inventory writes to the store
     * @param mismatch the mismatch to repair
     * @throws UnknownChildException if no such child is attached
     * @throws Exception if the inventory throws it
     */
    void repair(String child, Inventory inventory, Verified.Mismatch mismatch) throws Exception;
}
