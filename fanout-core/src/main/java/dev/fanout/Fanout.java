// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.admin.AppliedAwaiter;
import dev.fanout.internal.admin.DefaultAudits;
import dev.fanout.internal.admin.DefaultChildren;
import dev.fanout.internal.admin.DefaultInspector;
import dev.fanout.internal.admin.DefaultQueue;
import dev.fanout.internal.admin.DefaultRateLimits;
import dev.fanout.internal.admin.DefaultRebuilds;
import dev.fanout.internal.admin.DefaultRepartition;
import dev.fanout.internal.admin.EngineInternals;
import dev.fanout.internal.admin.EntityFinder;
import dev.fanout.internal.admin.EntityHistoryReader;
import dev.fanout.internal.admin.Eraser;
import dev.fanout.internal.admin.ProblemLogger;
import dev.fanout.internal.admin.StreamDeletion;
import dev.fanout.internal.admin.TenantEventReader;
import dev.fanout.internal.admin.TimerScheduler;
import dev.fanout.internal.append.AppendPlan;
import dev.fanout.internal.append.FanoutInterceptorChain;
import dev.fanout.internal.append.ReplayedAppends;
import dev.fanout.internal.bridge.SkippedErasures;
import dev.fanout.internal.call.Acknowledgements;
import dev.fanout.internal.call.CallThread;
import dev.fanout.internal.call.DeliveryScope;
import dev.fanout.internal.call.HandlerCall;
import dev.fanout.internal.call.HandlerEntry;
import dev.fanout.internal.cluster.FilterRollout;
import dev.fanout.internal.consumer.ItemCall;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.handler.TombstonePayloads;
import dev.fanout.internal.lag.RenamedChildProblems;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.runtime.ArgumentChecks;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Appends events in the application's transactions and delivers them to derived stores.
 *
 * <pre>{@code
 * Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(dataSource))
 *         .stream("assets", s -> s.entities("asset").partitions(4))
 *         .child("asset-search", c -> c.of("assets").projection(new AssetSearch(client)))
 *         .build();        // appends from here on
 * fanout.start();          // runs relay and cursors; a process that only appends never calls it
 * }</pre>
 *
 * <p>Guarantees:
 *
 * <ul>
 *   <li>An event exists if and only if its transaction committed, and is as durable as that commit.
 *   <li>A handler or queue receives every event of its stream after its starting position, unless a filter or
 *       {@code latestOnly()} excludes it, you discard it, or it expires under {@code dropBehind()}. fanout counts each such
 *       event.
 *   <li>Effects written in the delivery's own PostgreSQL transaction happen exactly once. Other effects happen at least
 *       once.
 *   <li>A handler or queue receives one entity's events in commit order, except in a {@code LIFO} or {@code RANDOM} queue,
 *       or when you requeue a dead job that later jobs have passed.
 *   <li>A handler with one call at a time receives each event after its tenant's events that had committed before it
 *       was appended, and after its transaction's earlier events. That applies live and in a rebuild, but not if you
 *       split its stream by entity into several partitions. Other entities pass an event that fails, unless the handler
 *       joins entities or declares a strict order.
 *   <li>If such a handler declares a join, no event passes a failing one, unless the handler rejects it or it kills the
 *       process. A transactional handler of several entity types without {@code maxAttempts} does the same within each
 *       tenant, except after a violated foreign key. If another type passes a failed event, the status says so until a
 *       rebuild.
 *   <li>A graceful stop repeats no call that succeeds within its timeout, which is 30 seconds by default.
 *   <li>A replica starts no call once another replica may have taken over its work.
 *   <li>A crash repeats at most the running calls and about two seconds of finished work.
 *   <li>A transactional handler commits within about 100 ms, or else as soon as its running call returns.
 *   <li>Every failure of a handler or job is retried for about three days, across restarts, unless your code or an
 *       operator gives up sooner. fanout also stops after the event has killed the process five times, after five
 *       expired leases of a job, or if no replica has tried the event for seven days. It then keeps the event for a
 *       requeue. Without {@code maxAttempts}, the retries do not end during an outage, or while the event blocks its
 *       handler.
 *   <li>A slow or failing handler falls behind alone, and you can query its lag at any time. But while calls use all
 *       pooled connections except one, other handlers can wait 30 seconds for each connection.
 *   <li>A timer appends its events exactly once, and never early by the database's clock, unless you cancel or replace
 *       it, or delete or erase its entity.
 *   <li>Each run of a schedule happens on one replica. A run that fails or crashes is repeated until the next one is
 *       due, or until five of its leases have expired. One late run replaces the missed ones.
 *   <li>A subscriber is never retried. If it may have missed an event, fanout announces a gap to it. No gap follows an
 *       event that you discard before it is forwarded to the stream, or that a database crash loses while the
 *       database's clock is set back.
 * </ul>
 *
 * <p>Thread-safe.
 *
 * @param <T> the application's transaction handle: {@code java.sql.Connection} for PostgreSQL
 */
public final class Fanout<T> implements AutoCloseable {

    /** How long {@link #close()} waits for running deliveries. */
    public static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    private final Engine<T> engine;

    Fanout(Engine<T> engine) {
        this.engine = engine;
        engine.onStatus(new ProblemLogger(engine)::update);
    }

    /**
     * Creates a builder for an engine.
     *
     * @param <T> the store's transaction handle
     * @param store the store that holds all state; it belongs to one engine and is closed with it
     * @return a new builder
     */
    public static <T> FanoutBuilder<T> builder(Store<T> store) {
        return new FanoutBuilder<>(Storage.of(Objects.requireNonNull(store, "store")));
    }

    /**
     * Tells the engine that a self-gated store holds a higher version than an event, or the same version with other
     * content. Call it on the thread that runs {@link Projection#apply}, and acknowledge the event as usual.
     *
     * <p>The engine ignores a conflict that a repeated delivery can explain. If the stored version came from another
     * database, the status shows the error {@code foreign_version} until the child is rebuilt. This method does not
     * block, and does nothing unless an engine is delivering the event on this thread.
     *
     * @param event the delivered event
     * @param storedGateVersion the {@link Event#gateVersion()} that the store holds for the event's entity
     */
    public static void versionConflict(Event event, long storedGateVersion) {
        DeliveryScope.versionConflict(Objects.requireNonNull(event, "event"), storedGateVersion);
    }

    /**
     * Returns the number of the current attempt to apply an event. Call it on the thread that runs the projection. A
     * consumer uses {@link Queue.Item#attempt()} instead.
     *
     * <p>Each event counts from 1, whatever happened to its entity's earlier events. The number is a lower bound,
     * because a restart resets it until the entity has been parked. A first attempt therefore does not prove that the
     * event is new. To limit the calls, declare {@link ChildSpec#maxAttempts(int)} instead of comparing this number.
     *
     * @param event the delivered event
     * @return the number, from 1; also 1 if no projection is being called on this thread, as in a unit test
     */
    public static int attempt(Event event) {
        return DeliveryScope.attempt(Objects.requireNonNull(event, "event"));
    }

    /**
     * Describes an exception as the engine stores it, for code that delivers events itself. The first line is a summary
     * with the root cause. The cause chain and the first frames of application code follow. Values in Jackson's messages
     * and in SQL errors are removed; control characters are not escaped.
     *
     * <p>Of a PostgreSQL error, the SQLSTATE and the names of the table, column and constraint are kept. The context
     * and a batch's statement are removed. The message is kept for a violated constraint. It loses quoted text, numbers
     * and what follows a colon for an invalid value, a syntax error or an unknown state. That of your {@code RAISE} or
     * {@code ASSERT} is removed, unless fanout's own functions raise its state. The detail and the hint are kept only
     * for a missing object or privilege, a deadlock, a timeout or a lost connection. With another driver, errors of the
     * classes 22 and 23 lose their quoted text, as far as it is recognized.
     *
     * @param failure the exception
     * @return at most 4,000 characters
     */
    public static String describeFailure(Throwable failure) {
        return FailureText.full(Objects.requireNonNull(failure, "failure"));
    }

    /**
     * Starts the relay and event delivery on this node. They run until the engine is {@linkplain #stop stopped} or
     * closed. Does nothing if the engine is already started.
     *
     * <p>If the calling thread also {@linkplain FanoutBuilder#build() built} the engine, handlers get the
     * {@link InheritableThreadLocal} values that it has now. Any other caller passes on none of its values, and
     * handlers keep those of the thread that built the engine.
     *
     * @throws ClosedException if the engine is closed
     */
    public void start() {
        engine.start();
    }

    /**
     * Stops the relay and all deliveries on this node until {@link #start()} is called again. Running deliveries
     * finish, and the node releases its leases so that other nodes take over at once. Does nothing if the engine is not
     * started.
     *
     * <p>The engine stays open, like one that only appends. It keeps its connections, and queue consumers and subscriptions
     * keep running until they or the engine are closed. If a handler waits for deliveries, stop its consumer first: the
     * node then keeps delivering during the consumer's last calls, as it does in {@link #close(Duration)}.
     *
     * @param timeout how long running deliveries may take; zero or less does not wait
     * @return whether everything ended in time. If not, the remaining deliveries are not interrupted, their leases
     *     expire, and their events may be delivered again
     * @throws IllegalStateException if a projection, filter or listener calls it; nothing was stopped
     */
    public boolean stop(Duration timeout) {
        return engine.stop(Objects.requireNonNull(timeout, "timeout"));
    }

    /**
     * Appends events to one entity in the application's transaction. The events exist if and only if that transaction
     * commits. This method opens no connection, never commits, never retries, and blocks only on the entity's lock.
     *
     * <p>An append takes one round trip, with two exceptions: an append that is refused or repeats an idempotency key,
     * and, once every ten seconds in a process that only appends, an append that {@linkplain Append#publish names its
     * streams}.
     *
     * <p>While the calling thread applies a {@linkplain Event#replayed() replayed} event, the append is checked and then
     * {@linkplain Appended#ignored() ignored}, unless it has an {@linkplain Append#key(String) idempotency key}. That includes
     * the callbacks of the delivery's commit, but neither other threads nor the SQL functions that append.
     *
     * <p>A process that is not started refreshes its routes at most every 10 seconds while it appends, in the background on
     * a pool connection.
     *
     * @param tx the application's open transaction
     * @param append the entity and its new events
     * @return the ids and versions of the appended events
     * @throws VersionConflictException if the entity does not have the expected version; nothing was written
     * @throws AppendRefusedException if the append is invalid, {@code tx} is not an open, writable transaction, or an
     *     outer transaction of this thread holds the entity's lock
     */
    public Appended append(T tx, Append append) {
        return append(tx, List.of(Objects.requireNonNull(append, "append"))).getFirst();
    }

    /**
     * Appends events to many entities in one round trip. Entities are locked in a fixed order, so two batches cannot
     * deadlock. The events are written in the order of the list. A batch over {@link Settings#batchBytes()} is refused,
     * and nothing is written. For a replayed event, only the appends with an idempotency key are written.
     *
     * @param tx the application's open transaction
     * @param batch the appends; an entity may occur more than once
     * @return one result for each append, in the order of the batch
     * @throws VersionConflictException if an entity does not have the expected version; nothing was written
     * @throws AppendRefusedException if an append is invalid, or {@code tx} is not an open, writable transaction
     */
    public List<Appended> append(T tx, List<Append> batch) {
        List<Append> appends = ArgumentChecks.requireNonNullElements("batch", batch);
        return HandlerCall.isReplay()
                ? ReplayedAppends.append(
                        engine.store().appends(),
                        tx,
                        appends,
                        ignored -> plan(tx, ignored),
                        keyed -> interceptAndWrite(tx, keyed))
                : interceptAndWrite(tx, appends);
    }

    private List<Appended> interceptAndWrite(T tx, List<Append> appends) {
        FanoutInterceptorChain fanoutInterceptorChain = engine.engineConfig().fanoutInterceptorChain();
        return fanoutInterceptorChain.isEmpty()
                ? write(tx, plan(tx, appends))
                : fanoutInterceptorChain.append(appends, extended -> plan(tx, extended), plan -> write(tx, plan));
    }

    private AppendPlan plan(T tx, List<Append> batch) {
        return new EngineInternals<>(engine).plan(tx, batch);
    }

    private List<Appended> write(T tx, AppendPlan plan) {
        return plan.appended(new EngineInternals<>(engine).write(tx, plan.appends(), plan::isFromContext));
    }

    /**
     * Schedules an append in the application's transaction, and replaces the tenant's timer with the same key. The timer
     * exists if and only if that transaction commits. A running node then deletes it and appends its events in one
     * transaction: exactly once, and never early by the database's clock.
     *
     * <p>The append is validated and encoded now, and routed to the streams that exist when it fires. If the entity is
     * deleted by then, or was deleted and recreated, the timer is dropped and the status shows that. An entity's timers
     * fire in due order. Schedules nothing while the calling projection applies a {@linkplain Event#replayed() replayed}
     * event; the status then shows the timer if it is missing.
     *
     * <p>No interceptor sees the append, and its idempotency key is looked up when the timer fires. A timer that a lagging projection
     * schedules for an event from before its entity's deletion is dropped too. If this process is not started, a timer less than {@link
     * Settings#pollInterval()} ahead can be that much late.
     *
     * <p>In rare cases, the timer of a deleted entity reaches a new entity with the same id, and no problem reports that.
     * This happens if the tombstone is pruned while a transaction locks the timer. It can also happen if a lagging handler
     * schedules the timer from a queue, for another entity, for a list of events, or after reading ahead in its batch. To
     * rule it out, do not reuse ids.
     *
     * @param tx the application's open transaction
     * @param key identifies the timer within the tenant of the append's entity; 1 to 600 characters
     * @param dueAt when to append; a time in the past fires at once
     * @param append the entity and its events, without a state, an expected version or a source version
     * @throws AppendRefusedException if the append is invalid or cannot be scheduled, or {@code tx} is not an open,
     *     writable transaction
     * @throws IllegalArgumentException if the key is invalid, or the time is not within the years 1970 to 9998
     */
    public void schedule(T tx, String key, Instant dueAt, Append append) {
        List<Append> batch = List.of(Objects.requireNonNull(append, "append"));
        new TimerScheduler<>(engine).schedule(tx, key, dueAt, append, () -> plan(tx, batch));
    }

    /**
     * Acknowledges a queue's item in the handler's own transaction, so that the job's writes and appends commit exactly once. Call it
     * last, then commit and return {@link Outcome#applied()}. If it throws, roll back. The commit becomes synchronous.
     *
     * @param tx the handler's open transaction
     * @param item the item that a {@linkplain Queue#consume consumer} has passed to the running handler
     * @throws AppendRefusedException if {@code tx} is read-only, aborted, on another database or above READ COMMITTED, or its role may not
     *     change fanout's queues. The transaction is unchanged then
     * @throws FanoutException if the lease is lost, or the call has noticed an interrupt
     * @throws IllegalArgumentException if no consumer is handling the item
     * @since 0.15.0
     */
    public void acknowledge(T tx, Queue.Item item) {
        ItemCall.of(Objects.requireNonNull(item, "item")).acknowledge(Objects.requireNonNull(tx, "tx"));
    }

    /**
     * Cancels a timer without naming its tenant. On the thread of a projection, consumer or subscriber, that is the tenant of
     * the delivered event. Elsewhere it is the default tenant. If you implement {@link DeliveryContext#currentTenant}, its
     * result takes precedence, and is required outside a delivery. This method never cancels another tenant's timer.
     *
     * <p>It refuses a list with events of several tenants. If the projection lets that exception pass, the engine repeats the
     * events, and from then on passes it one tenant at a time.
     *
     * @param tx the application's open transaction
     * @param key the timer's key
     * @return whether the timer was still waiting
     * @throws AppendRefusedException if you must name the tenant: the event's tenant lacks the key and the default tenant has
     *     it, the delivered list has events of several tenants, or, outside a delivery, only other tenants have the key
     * @see #cancel(Object, String, String)
     */
    public boolean cancel(T tx, String key) {
        return new TimerScheduler<>(engine).cancel(tx, key);
    }

    /**
     * Cancels a timer in the application's transaction. If a node is firing the timer, waits for that transaction. Does
     * nothing while the calling projection applies a {@linkplain Event#replayed() replayed} event.
     *
     * <p>You can append and cancel in either order, as long as all your transactions use the same one. At repeatable read, a call that
     * loses the race against the firing is a serialization failure.
     *
     * @param tx the application's open transaction
     * @param tenant the tenant of the timer's entity
     * @param key the timer's key
     * @return true if the timer was still waiting, and never fires if {@code tx} commits; false if it has fired or does
     *     not exist
     * @throws AppendRefusedException if {@code tx} is not an open, writable transaction
     * @throws IllegalArgumentException if the tenant or the key is invalid
     */
    public boolean cancel(T tx, String tenant, String key) {
        return new TimerScheduler<>(engine).cancel(tx, tenant, key);
    }

    /**
     * Runs work in a new transaction and commits it. This process's relay polls immediately after the commit.
     *
     * @param <R> the result type
     * @param work the work; an exception rolls the transaction back
     * @return the result of the work
     * @throws Exception if the work throws it
     */
    public <R> R inTransaction(Work<T, R> work) throws Exception {
        R result = engine.store().appends().inTransaction(Objects.requireNonNull(work, "work"));
        engine.appended(true);
        return result;
    }

    /**
     * Notifies this process's relay that a transaction with appends has committed. Call it from an after-commit
     * callback. The call is optional and only reduces latency.
     */
    public void committed() {
        engine.appended(true);
    }

    /**
     * Reads an entity of the default tenant in the given transaction.
     *
     * @param tx the application's transaction
     * @param type the entity's type
     * @param id the entity's id
     * @return the entity, or empty if nothing was ever appended to it
     */
    public Optional<Entity> find(T tx, String type, String id) {
        return find(tx, EntityRef.of(type, id));
    }

    /**
     * Reads an entity in the given transaction.
     *
     * @param tx the application's transaction
     * @param entity the entity to read
     * @return the entity, or empty if nothing was ever appended to it
     */
    public Optional<Entity> find(T tx, EntityRef entity) {
        return engine.store()
                .appends()
                .find(Objects.requireNonNull(tx, "tx"), Objects.requireNonNull(entity, "entity"));
    }

    /**
     * Reads the first page of an entity's history, with as many events as a page can hold.
     *
     * @param entity the entity to read
     * @return the page; continue with {@link #history(EntityRef, long, int)} while it {@linkplain HistoryPage#hasMore()
     *     has more}
     * @throws StoreUnavailableException if the database is unreachable
     * @throws ClosedException if the engine is closed
     */
    public HistoryPage history(EntityRef entity) {
        return history(entity, 0, Integer.MAX_VALUE);
    }

    /**
     * Reads an entity's committed events in version order, including tombstones and events that went to no stream. This
     * method uses a connection of its own, and needs neither a running node nor a declared stream.
     *
     * <p>Events are {@linkplain Upcaster upcast}. An event whose upcaster fails, or whose revision this process does not
     * know, is returned as stored; {@link Event#revision()} shows which form it has.
     *
     * <p>A page also ends at {@link Settings#slabRecords()} events and at {@link Settings#slabBytes()}; a larger event
     * forms a page by itself. If the next versions were {@linkplain HistoryPage#isPruned() pruned}, the page starts at
     * the oldest stored version.
     *
     * @param entity the entity to read
     * @param after the last version already read, or 0 to start at the oldest stored event
     * @param limit the maximum number of events
     * @return the page; it has no events if the entity is unknown or has no later version
     * @throws IllegalArgumentException if {@code after} is negative or {@code limit} is not positive
     * @throws StoreUnavailableException if the database is unreachable
     * @throws ClosedException if the engine is closed
     */
    public HistoryPage history(EntityRef entity, long after, int limit) {
        return new EntityHistoryReader(engine).read(Objects.requireNonNull(entity, "entity"), after, limit);
    }

    /**
     * Waits until a child has applied an append. The append's transaction must have committed. A child that was
     * attached at the tail never applies earlier events, so waiting for those always times out.
     * For an append with several events, this waits for the last one that passes the child's filters.
     *
     * <p>A pending event's child wakes the caller, with {@code NOTIFY} if it runs in another process. A lost notification costs a
     * second. Without {@code LISTEN}, the caller polls at intervals that grow from 5 to 200 ms, and may also wait for another process's
     * linger or deferred checkpoint. The first wait of a process can exceed a short timeout.
     *
     * <p>With the Spring Boot starter, a wait outside a transaction first returns the idle connection of the thread's Hibernate session
     * to the pool. The session keeps its entities, so read the result with a query that selects values.
     *
     * <p>The request keeps its connection if the database has a row security policy, if the session's role or
     * {@code search_path} was set, while a result stream is open, and while it has an advisory lock. HikariCP's
     * {@code schema} sets the {@code search_path}, whereas {@code currentSchema} in the JDBC URL does not. Such waits
     * leave three connections to the handlers, or half of a pool of fewer than six. With a pool other than HikariCP,
     * five may wait. A further call returns at once.
     *
     * @param child the name of a declared child
     * @param appended the result of the append
     * @param timeout the maximum time to wait
     * @return the result of the wait
     * @throws IllegalArgumentException if the child is not declared
     * @throws ClosedException if the engine is closed
     */
    public Applied awaitApplied(String child, Appended appended, Duration timeout) {
        return new AppliedAwaiter<>(engine)
                .applied(
                        Objects.requireNonNull(child, "child"),
                        Objects.requireNonNull(appended, "appended"),
                        Objects.requireNonNull(timeout, "timeout"));
    }

    /**
     * Waits as {@link #awaitApplied(String, Appended, Duration)} does, for several appends under one timeout. One query settles all
     * that the child has already applied.
     *
     * @param child the name of a declared child
     * @param timeout the maximum time to wait for all appends together
     * @param appends the results of the appends
     * @return {@link Applied#APPLIED} if each append is applied or {@linkplain Applied#FILTERED filtered}, also for an empty list.
     *     Otherwise the result of the last append that is neither. Never {@code FILTERED}
     * @throws IllegalArgumentException if the child is not declared
     * @throws ClosedException if the engine is closed
     * @since 0.13.0
     */
    public Applied awaitApplied(String child, Duration timeout, List<Appended> appends) {
        // The list comes last. In second place, it would make awaitApplied(child, inTransaction(..), timeout)
        // ambiguous.
        return new AppliedAwaiter<>(engine)
                .applied(
                        Objects.requireNonNull(child, "child"),
                        List.copyOf(Objects.requireNonNull(appends, "appends")),
                        Objects.requireNonNull(timeout, "timeout"));
    }

    void requireDeclared(String child) {
        new AppliedAwaiter<>(engine).declared(child);
    }

    /**
     * Waits until every child that this instance declares has processed an append, with any result. If it declares
     * none, the result is empty and says nothing about the children of other processes.
     *
     * @param appended the result of the append
     * @param timeout the maximum time to wait for all children together
     * @return the results by child name, in declaration order; {@link Applied#FILTERED} for children that the append
     *     never reaches
     * @throws ClosedException if the engine is closed
     */
    public Map<String, Applied> awaitApplied(Appended appended, Duration timeout) {
        return new AppliedAwaiter<>(engine)
                .applied(Objects.requireNonNull(appended, "appended"), Objects.requireNonNull(timeout, "timeout"));
    }

    /**
     * Reads a tenant's events in the order in which a stream published them, for example so that a new worker can catch
     * up. The stream must be partitioned by tenant, which gives each event a {@link Event#tenantSequence()}. This
     * method needs no running node and moves no cursor.
     *
     * <p>Sequence numbers have no gaps. If the first event's number is above {@code after + 1}, retention has removed
     * the events in between. Retention never removes a tenant's last event.
     *
     * <p>Events are {@linkplain Upcaster upcast}. A page ends before an event whose upcaster fails or whose revision
     * this process does not know. If that event is the first, this method throws {@link FanoutException}.
     *
     * @param stream a stream that is partitioned by tenant; this process need not declare it
     * @param tenant the tenant
     * @param after the sequence number of the last event already read, or 0 to start at the oldest retained event
     * @return the next events, limited by {@link Settings#slabRecords()} and {@link Settings#slabBytes()}; empty if
     *     there are none yet
     * @throws IllegalArgumentException if the stream does not exist or is not partitioned by tenant, or {@code after}
     *     is negative
     * @throws StoreUnavailableException if the database is unreachable
     */
    public List<Event> readTenant(String stream, String tenant, long after) {
        return new TenantEventReader(engine)
                .read(Objects.requireNonNull(stream, "stream"), EntityRef.checkTenant(tenant), after);
    }

    /**
     * Delivers a stream's events to a subscriber in this process, for example to invalidate a local cache. Every process
     * that subscribes gets every event. Nothing is stored: a subscription is not a child, holds no lease and does not
     * delay retention. It needs no {@link #start()}, and runs until it or the engine is closed.
     *
     * <p>Each event that commits after this method has returned is delivered, or else a {@linkplain Subscriber#onGap
     * gap} is announced. A cache is therefore correct if it subscribes first and then loads. Slightly older events may
     * arrive too. If the database is unreachable, the subscription begins later, with a gap.
     *
     * @param stream the stream's name; this process need not declare it
     * @param filter selects the events, after upcasting
     * @param subscriber receives events and gaps
     * @return the handle that ends the subscription
     * @throws IllegalArgumentException if the stream does not exist, or the filter names a type that an upcaster renames
     * @throws ClosedException if the engine is closed
     */
    public Subscription subscribe(String stream, Filter filter, Subscriber subscriber) {
        return subscribe(stream, filter, null, null, subscriber);
    }

    /**
     * Subscribes to one tenant's events, or resumes an earlier subscription of any process. Otherwise works like {@link
     * #subscribe(String, Filter, Subscriber)}.
     *
     * @param stream the stream's name; this process need not declare it
     * @param filter selects the events, after upcasting
     * @param tenant the only tenant whose events are delivered, or null for all tenants
     * @param token the position to resume from, or null or empty to start now. It may come from an untrusted client: it
     *     does not select the tenant, and one that is malformed, too old or from another stream causes a gap
     * @param subscriber receives events and gaps
     * @return the handle that ends the subscription
     * @throws IllegalArgumentException if the stream does not exist, the tenant is invalid, or the filter names a type
     *     that an upcaster renames
     * @throws ClosedException if the engine is closed
     */
    public Subscription subscribe(
            String stream, Filter filter, @Nullable String tenant, @Nullable String token, Subscriber subscriber) {
        return engine.services()
                .subscriptions()
                .subscribe(
                        Names.check("stream", Objects.requireNonNull(stream, "stream")),
                        Objects.requireNonNull(filter, "filter"),
                        tenant == null ? null : EntityRef.checkTenant(tenant),
                        token,
                        Objects.requireNonNull(subscriber, "subscriber"));
    }

    /**
     * Reads the lag of every lane and child, and classifies it by comparison with earlier readings. Takes one round
     * trip, whose cost does not grow with the history. If there is a queue, a second one checks for dead items,
     * failing filters and lost records. If it finds any, or a child is late, failing or incomplete or has parked events, the
     * queries of {@link Inspector#problems} follow, to decide {@link Status#isHealthy()}.
     *
     * @return the current status
     * @throws StoreUnavailableException if the database is unreachable
     */
    public Status status() {
        return new DefaultInspector(engine).withHealth(engine.status());
    }

    /**
     * Returns the codec that encodes and decodes this engine's payloads.
     *
     * @return the configured codec, or the default one
     */
    public Codec codec() {
        return engine.engineConfig().codec();
    }

    /**
     * Shows a problem in the {@linkplain Status#problems() status} of every process, and so in the command line, the
     * console and the meters. Replaces a problem of the same kind and subject. Commits on a connection of its own, and
     * needs the appender role.
     *
     * @param problem the problem
     * @param validFor how long the problem is shown unless it is {@linkplain #resolve resolved}; at most 100 years. For a
     *     condition that ends with this process, pass a short time and repeat the report
     * @throws IllegalArgumentException if {@code validFor} is not positive or too long
     * @throws StoreUnavailableException if the database is unreachable
     */
    public void report(Status.Problem problem, Duration validFor) {
        if (!validFor.isPositive() || validFor.compareTo(Duration.ofDays(36_525)) > 0) {
            throw new IllegalArgumentException("validFor must be positive and at most 100 years, but is " + validFor);
        }
        engine.requireOpen().lag().report(Objects.requireNonNull(problem, "problem"), validFor);
    }

    /**
     * Removes a {@linkplain #report reported} problem from the status. Does nothing if there is none.
     *
     * <p>For {@code lost_records}, {@code needs_rebuild}, {@code store_emptied}, {@code late_start} and
     * {@code document_child}, it accepts that the child's store is incomplete, until the next loss.
     * That needs the runner role. For {@code queue_lost_records}, it resets the counts of the queue's instances.
     * For a stream's {@code events_not_routed}, the runner role accepts the reported entity type for the present children.
     * For {@code filter_rollout}, the runner role forgets the filter of the rolled-back release. That drops the parked events
     * which only that filter accepts, and releases the events behind them.
     *
     * @param kind the problem's kind
     * @param subject the problem's subject
     * @throws StoreUnavailableException if the database is unreachable
     */
    public void resolve(String kind, String subject) {
        Storage<T> store = engine.requireOpen();
        String name = Causes.storable(Objects.requireNonNull(subject, "subject"));
        ProblemKind.of(Objects.requireNonNull(kind, "kind"))
                .ifPresent(known -> store.lag().accept(kind, name));
        if (kind.equals(ProblemKind.FILTER_ROLLOUT.id())) {
            FilterRollout.resolve(store, name);
        }
        store.lag().resolve(Causes.storable(kind), name);
        RenamedChildProblems.resolve(store, kind, name);
    }

    /** {@return the read-only API for the stored topology, an entity's deliveries and a stream's latest records} */
    public Inspector inspect() {
        return new DefaultInspector(engine);
    }

    /** {@return the results and operations of the audits} */
    public Audits audits() {
        return new DefaultAudits(engine);
    }

    /** {@return the API for showing and changing rate limits at run time} */
    public RateLimits rateLimits() {
        return new DefaultRateLimits(engine);
    }

    /** {@return the API for attaching and detaching children at run time, and for managing parked events} */
    public Children<T> children() {
        return new DefaultChildren<>(engine, child -> {
            child.check(codec(), engine.engineConfig().streams());
            return reporting(child, () -> this);
        });
    }

    /** Returns the declaration whose typed handlers report the erasures that they skip. */
    static <T> ChildSpec<T> reporting(ChildSpec<T> child, Supplier<Fanout<?>> fanout) {
        var erasures = new SkippedErasures(
                child.name(),
                child.hasTypedReset(),
                () -> fanout.get().engine.store().platform().nanoTime());
        return child.reportingTo(erasure -> erasures.report(fanout.get(), erasure, child::handles));
    }

    /** Decodes a typed handler's payload. A failure here is not the handler's own. */
    @SuppressWarnings("NullAway") // as in EventType.decode
    static <P> P decodeForHandler(EventType<P> type, Event event) {
        return event.erased()
                ? TombstonePayloads.of(type.payloadClass(), event.entity())
                : HandlerEntry.before(() -> type.decode(event));
    }

    /**
     * Returns the API for registering a queue's instances and consuming their items. This process need not run the
     * queue.
     *
     * @param name the name of the queue's child
     * @return the queue; if no such queue exists, its methods throw {@link UnknownChildException}
     * @throws IllegalArgumentException if the name is invalid
     */
    public Queue queue(String name) {
        return new DefaultQueue(Names.check("child", name), engine);
    }

    /** {@return the API for rebuilding derived stores, and for importing and pruning history} */
    public Rebuilds<T> rebuilds() {
        return new DefaultRebuilds<>(engine, this::append);
    }

    /**
     * Changes the number of a stream's partitions while appends and deliveries continue. The change is one transaction,
     * and is durable when this method returns. Events are then published to new partitions, whose numbers follow the
     * old ones. Each child moves to them once it has finished the old ones, which preserves the order per entity.
     *
     * <p>Does nothing if the stream already has this number of partitions. From the first repartition on, the stored
     * number overrides the declared one.
     *
     * <p>These limits apply:
     *
     * <ul>
     *   <li>A process that has not read the new number keeps appending correctly, but the relay then computes its
     *       partitions in SQL, which is slower.
     *   <li>Old partitions end when retention first removes a record of newer ones. No new child or queue instance then
     *       receives their remaining records, whose entities may have changed since.
     *   <li>A queue instance that stalls before its queue has moved holds up the whole queue. Consume its items, raise
     *       its depth limit or remove it.
     *   <li>Once a queue has moved, a new instance cannot start before the repartition. {@code fromBeginning()} is
     *       refused until the old records have outlived the stream's retention, so use {@code since(..)} with the time
     *       that the error names.
     *   <li>A child stream keeps its own number of partitions. Tenant sequence numbers continue, and the stream can be
     *       repartitioned again before every child has moved.
     *   <li>The status, the metrics and the SQL views keep listing the old partitions. While a child fails in an old
     *       one, that is {@code STUCK}, and the new ones show {@code BURST}.
     *   <li>A stream can use 4,096 partition numbers in total.
     * </ul>
     *
     * @param stream the stream's name; this process need not declare it
     * @param partitions 1 to 1024
     * @return a handle that reports and awaits the children's progress
     * @throws IllegalArgumentException if the stream does not exist, or the number is out of range
     * @throws IllegalStateException if a child of the stream or of a stream below it is being rebuilt, an instance of
     *     one of its queues is saturated or failing, or a node runs a release that cannot repartition; or if one
     *     partition would become several by entity, and such a child declares {@link ChildSpec#joins joins(true)} or {@link
     *     ChildSpec#strictOrder()}
     * @throws StoreUnavailableException if the database is unreachable; the call can be repeated
     */
    public Repartition repartition(String stream, int partitions) {
        return DefaultRepartition.start(
                engine,
                StreamSpec.named(Objects.requireNonNull(stream, "stream")).partitions(partitions));
    }

    /**
     * Deletes a stream that no longer receives appends. Detaches its children and the child that publishes to it,
     * removes its records and its queues' instances and items in bounded batches, and then removes the stream. Its
     * events stay in the history. If the call fails partway, it can be repeated.
     *
     * <p>First remove the stream from every process's declarations. A process that still declares it logs a warning and
     * appends to the history only, so its events reach no child. It also recreates the stream at its next start.
     * A removed child restarts at generation 0 if you attach it elsewhere.
     *
     * @param name the stream's name
     * @throws IllegalArgumentException if the name is invalid
     * @throws DeletionRefusedException if the stream does not exist, is declared by this process, has child streams, or
     *     has unpublished events in the outbox
     * @throws StoreUnavailableException if the database is unreachable
     */
    public void deleteStream(String name) {
        new StreamDeletion<>(engine).delete(Names.check("stream", Objects.requireNonNull(name, "name")));
    }

    /**
     * Erases an entity's data for good: its state and timers, the payloads, headers and idempotency keys of its events,
     * and the stored failure causes. Each event becomes an {@linkplain Event#erased() erased tombstone} with the same version,
     * and one more tombstone goes to every stream that the entity has reached. The tombstones reach every child
     * and queue instance that may hold the entity, whatever its filter. A parked entity is requeued, and so is each
     * dead item that holds it back. Other dead items stay dead, and other entities keep their attempts and backoff.
     *
     * <p>A deletion that holds only the entity's id and tenant, or nothing, keeps its type, payload and revision, so it
     * still reaches its handler. Each of the two values may occur once, also wrapped in a value object, under a name of
     * ASCII letters, {@code _}, {@code -} and at most one final digit. The payload may also be the bare id. The
     * deletion loses its other headers, and gets {@code fanout-erased: kept}. Filters and upcasters apply to it as before,
     * but {@link ChildSpec#maxAttempts} does not. If it fails, a child or queue instance that takes tombstones receives one
     * in its place. A rebuild replays a tombstone too, or nothing to a child that takes none and has not received the entity.
     * A deletion that was parked is tried once more before it is replaced, and a queue replaces it from the item's second
     * delivery on. A subscriber that had buffered it gets a tombstone or a gap. A filter function that throws for a kept
     * deletion or a tombstone rejects it. Any other deletion with a payload becomes a tombstone that has its type in the header
     * {@code local-fanout-deletion}. Outside a rebuild, it fails in a child that takes that type and cannot receive the tombstone.
     *
     * <p>Commits in its own transactions, and waits for the entity's lock as an append does. This process need not
     * declare or run anything. Other processes drop their cached events within seconds; a running delivery or an already claimed
     * queue item is followed by the tombstone. Repeating the call is harmless, and a later append recreates the entity.
     *
     * <p>If fanout cannot know whether a child has received the entity, it sends the tombstones as a precaution, unless
     * the event types of the child's current and earlier filters rule the entity out. This can happen after a late
     * attachment, a takeover, a discard, a rebuild, or pruning by a history window. A child that was attached again with another
     * filter receives the tombstones of all older entities. It can decline a precautionary one with
     * {@link Outcome#unknown}, and fanout drops it with a warning. So can a child whose filter names no types, or no
     * longer names the entity's.
     *
     * <p>The last failures of children, rebuilds and lagging instances name no entity. fanout overwrites them, related
     * or not, for {@link Settings#handlerTimeout()}, or a child's longer timeout, plus five minutes after an erasure.
     *
     * @param entity the entity; its tenant, type and id remain stored
     * @return true if the entity is now erased, false if it does not exist
     * @throws IllegalStateException if a node runs a release that would drop the tombstones; nothing is erased
     * @throws FanoutException if another transaction holds the entity's lock for 30 seconds, or at once if an outer
     *     transaction of this thread has appended to the entity
     * @throws StoreUnavailableException if the database is unreachable; call again
     */
    public boolean erase(EntityRef entity) {
        return new Eraser(engine).erase(Objects.requireNonNull(entity, "entity"));
    }

    /**
     * Erases every entity of a tenant as {@link #erase} does, in bounded transactions. If the call is interrupted, call
     * it again from any process: entities that are already erased get no second tombstone. Stop the tenant's appends
     * first, because events that are appended meanwhile may remain.
     *
     * @param tenant the tenant
     * @param watcher receives the progress, in entities, after each transaction and at the end; an exception stops the
     *     erasure
     * @return the final progress; {@link Progress#done()} is 0 if the tenant has no entities
     * @throws IllegalArgumentException if the tenant is invalid
     * @throws IllegalStateException if a node runs a release that would drop the tombstones
     * @throws StoreUnavailableException if the database is unreachable; call again
     */
    public Progress eraseTenant(String tenant, java.util.function.Consumer<? super Progress> watcher) {
        return new Eraser(engine)
                .eraseTenant(EntityRef.checkTenant(tenant), Objects.requireNonNull(watcher, "watcher"));
    }

    /**
     * Erases every entity of a tenant without reporting progress.
     *
     * @param tenant the tenant
     * @return the final progress
     * @see #eraseTenant(String, java.util.function.Consumer)
     */
    public Progress eraseTenant(String tenant) {
        return eraseTenant(tenant, progress -> {});
    }

    /**
     * Lists the entities whose stored events, state or timers contain a value, such as a person's address or id. It changes
     * nothing. <b>{@linkplain #erase Erasing} a hit deletes that whole entity everywhere,</b> not only the value.
     *
     * <p>Searches payloads and the application's headers as they are stored, without upcasters. That includes deleted entities,
     * kept deletions, events without an id, and timers of entities that have no event yet. It does not search entity ids,
     * idempotency keys, timers' keys or failure causes.
     *
     * <p>Reads the whole history, or the tenant's, in short transactions of at most 5,000 rows or about 2 MB. It may miss an
     * append that commits meanwhile. This process need not declare or run anything. The value reaches no log, exception or
     * table, and is masked in the statements' parameters, which the server may log.
     *
     * @param search the value, and where to search
     * @param watcher receives the progress after each page, with an estimated total; an exception stops the search
     * @return each entity once, in ascending order
     * @throws FanoutException if the role may not read the tables {@code entity}, {@code event} and {@code timer}
     * @throws StoreUnavailableException if the database is unreachable; call again
     * @since 0.14.0
     */
    public List<EntityRef> findEntities(ValueSearch search, java.util.function.Consumer<? super Progress> watcher) {
        return EntityFinder.find(
                engine, Objects.requireNonNull(search, "search"), Objects.requireNonNull(watcher, "watcher"));
    }

    /**
     * Lists the entities that contain a value, without reporting progress.
     *
     * @param search the value, and where to search
     * @return each entity once, in ascending order
     * @see #findEntities(ValueSearch, java.util.function.Consumer)
     * @since 0.14.0
     */
    public List<EntityRef> findEntities(ValueSearch search) {
        return findEntities(search, _ -> {});
    }

    /**
     * Reports that the database was restored to an earlier state. Call it once, on any node, after a restore that
     * fanout cannot detect: a disk snapshot, or a reload of rows into the existing tables. fanout itself detects a
     * promoted standby, a backup that was rolled forward, and a dump that recreates the tables.
     *
     * <p>Marks every child with an external store as needing a rebuild, because that store may hold lost events. Also
     * raises {@link Event#gateVersion()}, so that new events overwrite the lost ones.
     *
     * <p>Each OpenSearch and Redis sink then takes its store over from another database, once, and empties nothing. So do not
     * call this on a copy whose sinks still have the original's settings.
     *
     * @throws StoreUnavailableException if the database is unreachable
     */
    public void restored() {
        engine.restored();
    }

    /**
     * Confirms that the last move of the database, such as {@code pg_upgrade} or a cut-over by logical replication,
     * lost no commit. fanout cannot tell such a move from a restore, so it marks every child with an external store as
     * needing a rebuild. Call this once on the new database, before or after {@link #start()}, to remove those marks.
     * Never call it at every start, because it would hide a real restore.
     *
     * <p>A child stays marked if it has another cause, if it was being rebuilt, if fanout has found that commits were
     * lost, or if an operator has since called {@link #restored()} or accepted the loss.
     *
     * <p>Also lets each OpenSearch and Redis sink take its store over, as {@link #restored()} does.
     *
     * @return the sorted names of the children whose problem {@code needs_rebuild} has ended
     * @throws StoreUnavailableException if the database is unreachable
     * @since 0.9.0
     */
    public List<String> upgraded() {
        return engine.upgraded();
    }

    /**
     * Closes the engine, waiting up to {@link #CLOSE_TIMEOUT} for running deliveries. While a Spring context closes, it waits
     * for the rest of {@code fanout.shutdown-timeout} instead.
     */
    @Override
    public void close() {
        close(engine.closeTimeout().left().orElse(CLOSE_TIMEOUT));
    }

    /**
     * Closes the engine. It accepts no new work, lets running deliveries finish, releases its leases so that other
     * nodes take over at once, and shuts down its connections and threads. Further calls have no effect; a concurrent
     * call waits for the first.
     *
     * <p>Consumers and subscribers stop first. While their last calls run, the engine stays usable and keeps delivering, so
     * those calls can use {@code awaitApplied}. That takes at most the timeout, less the time that projections need to stop.
     *
     * <p>Afterwards {@code append} and {@code find} use only the application's transaction and keep working; other nodes publish
     * and deliver the events. Other operations throw {@link ClosedException}.
     *
     * <p>A projection, filter function or listener cannot close the engine that calls it, because it would wait for
     * itself. Close the engine from an application thread instead.
     *
     * <p>If the database does not respond, this method returns at most three seconds after the timeout, or four if it
     * interrupts a consumer.
     *
     * @param timeout how long running deliveries may take; zero or less does not wait
     * @return whether all deliveries finished in time. The remaining ones are interrupted, and another node delivers
     *     their events again. A warning names each queue item whose call was still running. Such an item counts no
     *     failure, and is due at once if its call ends within half a second, or else after one lease
     * @throws IllegalStateException if called on an engine thread; nothing was closed
     */
    public boolean close(Duration timeout) {
        Objects.requireNonNull(timeout, "timeout");
        return engine.close(timeout);
    }

    /** Connects {@link AsyncSink} to the acknowledgements that the engine keeps for the calling partition. */
    static List<Outcome> sendUnacknowledged(
            Object sink, List<Event> batch, Function<List<Event>, List<@Nullable Outcome>> sender) {
        return Acknowledgements.sendUnacknowledged(sink, batch, sender::apply);
    }

    /** Lets {@link AsyncBatch}, which cannot see the engine, ask the calling thread's delivery. */
    static boolean maySend(boolean fillsGap) {
        return DeliveryScope.maySend(fillsGap);
    }

    /** Lets {@link AsyncBatch} ask whether its sender may have given up. */
    static boolean hasNoticedInterrupt() {
        return CallThread.hasNoticed();
    }
}
