// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.Settings;
import dev.fanout.Work;
import dev.fanout.internal.store.Appends;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Supports a module that writes events inside the database. Obtain it from {@link EngineAccess}.
 *
 * @param <T> the store's transaction handle
 */
public interface DirectAppends<T> {

    /** {@return the engine's settings} */
    Settings settings();

    /**
     * Waits for a first start that continues in the background. Fails without that wait if the database is unreachable.
     *
     * @throws Exception if the store does not open in time
     */
    void awaitOpen() throws Exception;

    /** Returns the step of {@link EngineAccess.Declarations#beforeWait}, for a wait of another module. */
    WaitHook beforeWait();

    /** As {@link Appends#inIndependentTransaction}. Does not wake the local relay. */
    <R> R inIndependentTransaction(Work<T, R> work) throws Exception;

    /** As {@link Appends#refuseSelfDeadlock}. */
    void refuseSelfDeadlock(T tx, List<EntityRef> entities);

    /**
     * Routes the events and tombstones of an entity type.
     *
     * @param tx the open transaction
     * @param entityType the entity type
     * @param eventType the type of the events that are not tombstones
     * @return the numbers of the streams; empty if an interceptor or an upcaster needs the events to pass {@code append}
     */
    Optional<List<Integer>> streams(T tx, String entityType, String eventType);

    /**
     * Checks, encodes and routes an append inside the interceptors' scopes, and writes nothing.
     *
     * @param tx the open transaction
     * @param append an append of one event
     * @return the append for {@link #write}
     */
    Prepared prepare(T tx, Append append);

    /**
     * Writes prepared appends in one call, in the given order.
     *
     * @param tx the transaction that prepared them
     * @param batch the appends
     * @return builds the appends' results, in the same order, if the caller needs them
     */
    Supplier<List<Appended>> write(T tx, Collection<Prepared> batch);

    /**
     * An append that is ready to be written.
     *
     * @param append the encoded append
     * @param bytes its size, as {@link Settings#batchBytes()} counts it
     * @param streams the names of the streams that it goes to
     * @param isFromContext whether it has its tenant from the thread's context
     */
    record Prepared(Appends.EntityAppend append, long bytes, Set<String> streams, boolean isFromContext) {}

    /** Schedules an append for the stored streams of its entity type, which this process need not declare. */
    void scheduleUndeclared(T tx, String key, Instant dueAt, Append append);

    /**
     * Recovers an emptied schema at once, instead of at the node's next survey.
     *
     * @return whether the schema was emptied
     */
    boolean recoverIfEmptied();

    /**
     * Runs work in a transaction of the store, and does not wake the local relay.
     *
     * @param <R> the result's type
     * @param work the work
     * @return the work's result
     * @throws Exception whatever the work throws
     */
    <R> R inQuietTransaction(Work<T, R> work) throws Exception;

    /** Tells the local relay that a transaction with events is about to commit. */
    void expectCommit();

    /**
     * Ends the linger of the relays on the path to a child, on any node. Call it after the commit.
     *
     * @param child the child's name
     */
    void flushRelays(String child);
}
