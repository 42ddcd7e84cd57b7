// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.StoreUnavailableException;
import dev.fanout.spi.Platform;
import dev.fanout.spi.StreamPartition;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A database in memory that several {@link MemoryStore}s share, as nodes share a PostgreSQL.
 *
 * <p>What it keeps of PostgreSQL is what the protocols rest on: transactions that interleave and see what was committed
 * before each of their statements (READ COMMITTED), row locks that are held to the end of the transaction, transaction
 * ids given with the first write, sequences that do not roll back, snapshots that know the lowest running transaction,
 * and notifications that leave with the commit. What it leaves out: savepoints, and that documents are normalised.
 *
 * <p>Its faults are PostgreSQL's too: it crashes and loses the last commits that did not wait for the disk ({@link #crash}),
 * answers to commits are lost ({@link #commits}), notifications are lost, late or repeated ({@link #notifications}), and
 * its clock is whatever was handed in ({@link SteppingClock}).
 *
 * <p>A transaction buffers its writes until it commits, and the locks keep others from writing the same rows; so what
 * is in the tables is exactly what is committed. All state is under the monitor of this object: one idea of atomicity
 * instead of many. Safe for use by many threads.
 */
public final class MemoryDatabase {

    final Clock clock;
    final Journal journal = new Journal();
    final Transactions transactions = new Transactions(this);
    final EntityTable entities = new EntityTable(journal);
    final OutboxTable outbox;
    final LogTable log = new LogTable(journal);
    final LayoutTable layout = new LayoutTable(journal);
    final CursorTable cursors = new CursorTable(journal);
    final PredecessorTable predecessors = new PredecessorTable(journal, cursors, layout);
    final ParkedTable parked = new ParkedTable(journal);
    final ProgressTable progress = new ProgressTable(journal);
    final QueueTable queues = new QueueTable(journal);
    final ClaimTable claims = new ClaimTable(journal, queues);
    final RebuildTable rebuilds = new RebuildTable(journal);
    final LeaseTable leases = new LeaseTable(journal);
    final HostTable rows = new HostTable(journal);
    final Switchboard wakes = new Switchboard();
    private Supplier<CommitFate> fates = () -> CommitFate.ANSWERED;
    private boolean down;

    private MemoryDatabase(Clock clock) {
        this.clock = clock;
        this.outbox = new OutboxTable(journal, clock);
    }

    /**
     * Makes an empty database on the system's clock.
     *
     * @return the database
     */
    public static MemoryDatabase create() {
        return create(Clock.systemUTC());
    }

    /**
     * Makes an empty database.
     *
     * @param clock what it reads for the times of events and records
     * @return the database
     */
    public static MemoryDatabase create(Clock clock) {
        return new MemoryDatabase(clock);
    }

    /**
     * Makes one node's store on this database, with threads of its own.
     *
     * @return the store; closing it ends the threads
     */
    public MemoryStore connect() {
        return MemoryStore.withOwnThreads(this);
    }

    /**
     * Makes one node's store on this database, on time and threads of the caller's.
     *
     * @param platform time, threads and randomness for the node; closing the store leaves it running
     * @return the store
     */
    public MemoryStore connect(Platform platform) {
        return MemoryStore.onPlatform(this, platform);
    }

    /**
     * Begins a transaction that waits for locks, as one on PostgreSQL does.
     *
     * @return the transaction
     */
    public MemoryTransaction begin() {
        return transactions.begin(true);
    }

    /**
     * Begins a transaction that throws {@link WouldBlockException} where another would wait for a lock: for a test
     * that interleaves several on one thread. It may then try the same append again.
     *
     * @return the transaction
     */
    public MemoryTransaction beginWithoutWaiting() {
        return transactions.begin(false);
    }

    /**
     * Reads a committed row of the host's own ({@link MemoryTransaction#put}).
     *
     * @param key the row's key
     * @return its value, if there is one
     */
    public synchronized Optional<String> row(String key) {
        return rows.get(key);
    }

    /**
     * Reads what has been committed about an entity.
     *
     * @param entity which entity
     * @return its events by version; empty if there is no such entity
     */
    public synchronized List<Event> history(EntityRef entity) {
        return entities.history(entity).stream()
                .map(row -> row.event(UnopenedCodec.INSTANCE))
                .toList();
    }

    /**
     * Reads what waits for an instance of a queue.
     *
     * @param queue the queue's name
     * @param tenant whose instance
     * @param id which one
     * @return the events in the order in which they were put into its line
     */
    public synchronized List<Event> waiting(String queue, String tenant, String id) {
        return queues.find(queue, tenant, id).stream()
                .flatMap(instance -> queues.items(instance.no()).values().stream())
                .flatMap(item -> entities.event(item.entityNo(), item.version()).stream())
                .map(row -> row.event(UnopenedCodec.INSTANCE))
                .toList();
    }

    /** Old events that can go, behind the one that went last, in the order of their insertion. */
    List<EventRow> unneeded(Instant before, long after, int limit) {
        long oldest = oldestOnItsWay();
        Map<Long, Long> waiting = waiting();
        return entities.old(before)
                .filter(event -> event.seq() > after && event.seq() < oldest)
                .filter(event -> event.version() < waiting.getOrDefault(event.entityNo(), Long.MAX_VALUE))
                .limit(limit)
                .toList();
    }

    /** The first event that is on its way, or in a log. */
    private long oldestOnItsWay() {
        return Stream.concat(outbox.events(), log.events())
                .mapToLong(EventRow::seq)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Of each entity the lowest version that is parked, waits in the line of a queue's instance, or is kept for its tenant. */
    private Map<Long, Long> waiting() {
        Map<Long, Long> lowest =
                EventRow.lowest(Stream.concat(log.ofTenants(), Stream.concat(parked.events(), queues.blocks.events())));
        claims.unsettled().forEach(item -> lowest.merge(item.entityNo(), item.version(), Math::min));
        return lowest;
    }

    /**
     * Loses all notifications from now on, or stops losing them. Nothing may depend on them but speed.
     *
     * @param lose whether notifications are lost
     */
    public synchronized void loseNotifications(boolean lose) {
        notifications(() -> lose ? List.of() : List.of(Duration.ZERO));
    }

    /**
     * Decides from now on what becomes of notifications. They leave with the commit in any case.
     *
     * @param arrivals asked for each notification and each node that listens: after which times it arrives there. None:
     *     it is lost; two: it is repeated; a time above zero: it is late, by the clock of the node's platform
     */
    public synchronized void notifications(Supplier<List<Duration>> arrivals) {
        wakes.arrivals(arrivals);
    }

    /**
     * Decides from now on what becomes of commits, the application's and the engine's. A commit that is not
     * {@linkplain CommitFate#ANSWERED answered} throws {@link StoreUnavailableException}.
     *
     * @param becomes asked at each commit that writes anything
     */
    public synchronized void commits(Supplier<CommitFate> becomes) {
        fates = becomes;
    }

    /**
     * Counts the commits that a crash could lose now: those of the engine that did not wait for the disk, since the last one
     * that did.
     *
     * @return how many
     */
    public synchronized int unflushed() {
        return journal.unflushed();
    }

    /** Writes to the disk what is committed, as PostgreSQL does by itself now and then. */
    public synchronized void flush() {
        journal.flush();
    }

    /**
     * Kills the server. Open transactions, held lanes and connections are lost, and the last commits that were not flushed.
     * Until the {@link #restart()}, calls throw {@link StoreUnavailableException}.
     *
     * @param lost how many of the {@link #unflushed()} commits are lost, from the end
     */
    public synchronized void crash(int lost) {
        down = true;
        transactions.crash();
        journal.crash(lost);
        wakes.crash();
    }

    /** Starts the server again. Nodes that listen connect again. */
    public synchronized void restart() {
        down = false;
        wakes.restart();
    }

    synchronized boolean isDown() {
        return down;
    }

    void requireUp() {
        if (down) {
            throw new StoreUnavailableException("the database is down", null);
        }
    }

    /** Runs a transaction and commits it; what it throws rolls it back. The caller holds the monitor. */
    <R> R commit(boolean flushed, Supplier<R> transaction) {
        try {
            R result = transaction.get();
            if (journal.hasChanges() || wakes.hasPending()) {
                commit(flushed, fates.get());
            }
            return result;
        } finally {
            journal.rollback();
            wakes.forget();
        }
    }

    private void commit(boolean flushed, CommitFate fate) {
        if (fate != CommitFate.ROLLED_BACK) {
            journal.commit();
            if (flushed) {
                journal.flush();
            }
            wakes.send();
        }
        if (fate != CommitFate.ANSWERED) {
            throw new StoreUnavailableException("the connection was lost around a commit", null);
        }
    }

    /**
     * Shows that the database goes on from a point in its past, as a promoted standby or a restored backup does. What was
     * lost is not taken away by this.
     */
    public synchronized void showRestored() {
        layout.restore();
    }

    /**
     * Removes published records, as a lost tail or a careless operator would.
     *
     * @param partition where
     * @param from the first position to remove
     * @param to the position behind the last one to remove
     */
    public synchronized void removeRecords(StreamPartition partition, long from, long to) {
        log.remove(partition, from, to);
        journal.commit();
        journal.flush();
    }

    /**
     * Makes published records look older than they are, as if time had passed since: for delays and retention.
     *
     * @param partition where
     * @param to the position behind the last one to age
     * @param by how much older
     */
    public synchronized void ageRecords(StreamPartition partition, long to, Duration by) {
        log.age(partition, to, by);
        journal.commit();
        journal.flush();
    }
}
