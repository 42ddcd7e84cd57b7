// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.admin.AppliedAwaiter;
import dev.fanout.internal.admin.DefaultChildren;
import dev.fanout.internal.admin.DefaultQueue;
import dev.fanout.internal.admin.DefaultRebuilds;
import dev.fanout.internal.admin.StreamDeletion;
import dev.fanout.internal.admin.TenantReader;
import dev.fanout.internal.append.AppendPlan;
import dev.fanout.internal.append.Interceptors;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.runtime.Arguments;
import dev.fanout.spi.Appends.Work;
import dev.fanout.spi.Store;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Appends events within the application's transactions, and carries them to derived stores.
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
 *   <li>A child receives every event published to its stream after its starting position, unless a filter or {@code
 *       latestOnly()} excludes it, you discard it, or retention removes it first. fanout counts each such event.
 *   <li>Effects written in the delivery's own PostgreSQL transaction happen exactly once. Other effects happen at least
 *       once.
 *   <li>A child receives the events of one entity in commit order. An external store that compares versions also
 *       rejects a late write from a paused node.
 *   <li>A slow or failing child falls behind alone, and you can query its lag at any time.
 * </ul>
 *
 * <p>Safe for use by many threads.
 *
 * @param <T> the application's transaction handle: {@code java.sql.Connection} for PostgreSQL
 */
public final class Fanout<T> implements AutoCloseable {

    /** How long {@link #close()} waits for running deliveries. */
    public static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    private final Engine<T> engine;

    Fanout(Engine<T> engine) {
        this.engine = engine;
    }

    /**
     * Begins to build an engine.
     *
     * @param <T> the store's transaction handle
     * @param store where everything is kept; for one engine, and closed with it
     * @return a builder
     */
    public static <T> FanoutBuilder<T> builder(Store<T> store) {
        return new FanoutBuilder<>(Objects.requireNonNull(store, "store"));
    }

    /**
     * Runs relay and cursors on this node until it is {@linkplain #stop stopped} or closed. Calling it again changes nothing.
     *
     * @throws ClosedException if it is closed already
     */
    public void start() {
        engine.start();
    }

    /**
     * Stops the relay and all deliveries on this node until {@link #start()} is called again. Running deliveries finish, and the
     * node releases its leases so that other nodes take over at once. Does nothing if the engine is not started.
     *
     * <p>The engine stays open, like one that only appends. It keeps its connections, and queue consumers keep running until
     * {@link Consumer#stop} or {@link #close()}.
     *
     * @param timeout how long running deliveries may take; zero or less waits for none
     * @return whether everything ended in time. If not, the remaining deliveries are not interrupted, their leases expire, and
     *     their events may be delivered again
     * @throws IllegalStateException if a projection, filter or listener calls it; nothing was stopped
     */
    public boolean stop(Duration timeout) {
        return engine.stop(Objects.requireNonNull(timeout, "timeout"));
    }

    /**
     * Appends to one entity, in one round trip, within the application's transaction. What it writes is there if and
     * only if that transaction commits. It opens no connection, never commits and never retries, and waits for
     * nothing but the entity's lock. (Two kinds take more round trips: one that is refused or repeated, and, every ten
     * seconds in a process that only appends, one that names its streams: {@link Append#publish}.)
     *
     * @param tx the application's live transaction
     * @param append what to append
     * @return what was written
     * @throws VersionConflictException if the entity has another version than expected; nothing was written
     * @throws AppendRefusedException if it can't be appended as asked, or there is no live transaction that can write
     */
    public Appended append(T tx, Append append) {
        return append(tx, List.of(Objects.requireNonNull(append, "append"))).get(0);
    }

    /**
     * Appends to many entities, in one round trip. Entities are locked in a fixed order, so two batches can't deadlock.
     * A batch over {@link Settings#batchBytes()} is refused, and nothing of it is written.
     *
     * @param tx the application's live transaction
     * @param batch what to append; one entity may occur many times
     * @return what was written, for each append of the batch in its order
     * @throws VersionConflictException if an entity has another version than expected; nothing of the batch was written
     * @throws AppendRefusedException if it can't be appended as asked, or there is no live transaction that can write
     */
    public List<Appended> append(T tx, List<Append> batch) {
        List<Append> appends = Arguments.complete("batch", batch);
        Interceptors interceptors = engine.engineConfig().interceptors();
        return interceptors.isEmpty()
                ? write(tx, plan(tx, appends))
                : interceptors.append(appends, extended -> plan(tx, extended), plan -> write(tx, plan));
    }

    private AppendPlan plan(T tx, List<Append> batch) {
        return AppendPlan.of(
                batch,
                engine.routes(tx, batch),
                engine.engineConfig().codec(),
                engine.engineConfig().settings(),
                engine.store().platform());
    }

    private List<Appended> write(T tx, AppendPlan plan) {
        List<Appended> appended = plan.appended(engine.store().appends().append(tx, plan.inLockOrder()));
        engine.appended(false);
        return appended;
    }

    /**
     * Runs work in a transaction of its own and commits it. Unlike with a transaction of the application's, the moment
     * of the commit is known here, so that this process's relay looks at once.
     *
     * @param <R> what the work returns
     * @param work what to do; what it throws rolls the transaction back
     * @return what the work returned
     * @throws Exception what the work threw
     */
    public <R> R inTransaction(Work<T, R> work) throws Exception {
        R result = engine.store().appends().inTransaction(Objects.requireNonNull(work, "work"));
        engine.appended(true);
        return result;
    }

    /**
     * Tells that a transaction with appends has committed, where the application can know it (a callback after
     * commit). Only saves this process's relay a moment; nothing depends on it.
     */
    public void committed() {
        engine.appended(true);
    }

    /**
     * Reads an entity of the default tenant as the transaction sees it.
     *
     * @param tx the application's transaction
     * @param type the entity's type
     * @param id the entity's id
     * @return the entity, if anything was ever appended to it
     */
    public Optional<Entity> find(T tx, String type, String id) {
        return find(tx, EntityRef.of(type, id));
    }

    /**
     * Reads an entity as the transaction sees it.
     *
     * @param tx the application's transaction
     * @param entity which entity
     * @return the entity, if anything was ever appended to it
     */
    public Optional<Entity> find(T tx, EntityRef entity) {
        return engine.store()
                .appends()
                .find(Objects.requireNonNull(tx, "tx"), Objects.requireNonNull(entity, "entity"));
    }

    /**
     * Waits until a child has applied what was appended. The append's transaction must have committed. A child that was
     * attached at the tail never applies what was published before: to wait for that is to time out, each time.
     *
     * @param child a declared child
     * @param appended what an append returned
     * @param timeout how long to wait at the most
     * @return what became of it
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

    void requireDeclared(String child) {
        new AppliedAwaiter<>(engine).declared(child);
    }

    /**
     * Waits until all declared children have applied what was appended, whatever each of them makes of it.
     *
     * @param appended what an append returned
     * @param timeout how long to wait at the most, for all together
     * @return what became of it by child, in the order of their declaration; {@link Applied#FILTERED} for those that it never reaches
     * @throws ClosedException if the engine is closed
     */
    public Map<String, Applied> awaitApplied(Appended appended, Duration timeout) {
        return new AppliedAwaiter<>(engine)
                .applied(Objects.requireNonNull(appended, "appended"), Objects.requireNonNull(timeout, "timeout"));
    }

    /**
     * Reads events of a tenant in the order in which a stream published them: how a worker that joins late catches up. The
     * stream must be partitioned by tenant, and so number the events of each ({@link Event#tenantSequence()}). Needs no
     * running engine, here or elsewhere, and moves no cursor.
     *
     * <p>Numbers are dense, so a first event with a number above {@code after + 1} says that the stream's retention has
     * removed what is between. The last event of a tenant is never removed.
     *
     * @param stream a stream that is partitioned by tenant, whoever declared it
     * @param tenant whose events
     * @param after the number of the last event that is known; 0 to begin with the oldest kept one
     * @return the next events, at most {@link Settings#slabRecords()} and {@link Settings#slabBytes()}; empty if there are
     *     none yet
     * @throws IllegalArgumentException if there is no such stream, it is not partitioned by tenant, or the number is negative
     * @throws StoreUnavailableException if the database can't be reached
     */
    public List<Event> readTenant(String stream, String tenant, long after) {
        return new TenantReader(engine)
                .read(Objects.requireNonNull(stream, "stream"), EntityRef.checkTenant(tenant), after);
    }

    /**
     * Reads how far everything is, in one statement whose cost does not grow with the history, and judges it by what was read before.
     *
     * @return the distances at this moment, and what they mean
     * @throws StoreUnavailableException if the database can't be reached
     */
    public Status status() {
        return engine.status();
    }

    /**
     * Returns the way to attach and detach children while the engine runs, and to see to parked events.
     *
     * @return the children
     */
    public Children<T> children() {
        return new DefaultChildren<>(engine);
    }

    /**
     * Returns a queue, to register instances and to work off what waits for them, whether this process runs it or not.
     *
     * @param name the name of the child that it is
     * @return the queue; its methods tell if there is none of the name
     * @throws IllegalArgumentException if the name is invalid
     */
    public Queue queue(String name) {
        return new DefaultQueue(Names.check("child", name), engine);
    }

    /**
     * Returns the way to make derived stores again from the history, and to see to that history.
     *
     * @return the rebuilds
     */
    public Rebuilds<T> rebuilds() {
        return new DefaultRebuilds<>(engine, this::append);
    }

    /**
     * Deletes a stream that nothing is appended to any more: detaches its children and the child that publishes to it, then
     * removes its records and the instances of its queues with all that waits for them, in bounded batches, then the stream. Its events
     * stay in the history. Interrupted by a failure, it can
     * be called again.
     *
     * <p>Take the stream out of every process's declarations first: one that still declares it goes on appending, which is
     * history then and reaches no child (it says so in a warning), and makes the stream anew at its next start.
     *
     * @param name the stream's name
     * @throws IllegalArgumentException if no stream can have that name
     * @throws DeletionRefusedException if there is no such stream, this process declares it, other streams hang on it, or events
     *     for it wait in the outbox
     * @throws StoreUnavailableException if the database can't be reached
     */
    public void deleteStream(String name) {
        new StreamDeletion<>(engine).delete(Names.check("stream", Objects.requireNonNull(name, "name")));
    }

    /**
     * Tells that the database was restored to a point in its past. To be called once, on any node, after a restore that the
     * database itself does not show (a snapshot of its disk, or a reload of the rows into the existing tables); a promoted
     * standby, a backup that was rolled forward and a dump that recreates the tables are noticed. Marks every child whose store is outside the database, since it may hold what was lost;
     * from then on {@link Event#gateVersion()} is higher than before, so that new facts win in those stores.
     *
     * @throws StoreUnavailableException if the database can't be reached
     */
    public void restored() {
        engine.restored();
    }

    /** Closes, waiting up to {@link #CLOSE_TIMEOUT} for running deliveries. */
    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    /**
     * Closes: takes no new work, lets running deliveries end, gives leases back so that other nodes take over at once,
     * and ends connections and threads. Calling it again changes nothing; a second caller waits for the first.
     *
     * <p>Appending, and reading an entity, need nothing of the engine but the application's transaction, and go on working: other
     * nodes publish and deliver. Everything else throws {@link ClosedException} from then on.
     *
     * <p>A projection, a filter function or a listener can't close the engine that is calling it, since it would wait for
     * itself: hand that to a thread of the application's.
     *
     * <p>A database that does not answer makes it take up to three seconds longer than the timeout, and no more.
     *
     * @param timeout how long running deliveries may take; zero or less waits for none
     * @return whether all had ended in time; those that had not are interrupted, and their events come again elsewhere
     * @throws IllegalStateException if it is called on a thread of the engine's; nothing was closed
     */
    public boolean close(Duration timeout) {
        Objects.requireNonNull(timeout, "timeout");
        return engine.close(timeout);
    }
}
