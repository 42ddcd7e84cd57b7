// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.EventRequests;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.store.Timers;
import dev.fanout.testkit.internal.StoredWait;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An in-memory database that several {@link MemoryStore}s share, as nodes share a PostgreSQL server.
 *
 * <p>It models the PostgreSQL behaviour that the protocols depend on: interleaved READ COMMITTED transactions, row
 * locks held until the transaction ends, transaction ids assigned at the first write, sequences that do not roll back,
 * snapshots that report the oldest running transaction, and notifications sent on commit. It does not model savepoints
 * or JSON normalisation.
 *
 * <p>Tests can inject faults: crashes that lose the latest asynchronous commits ({@link #crash}), lost commit responses
 * ({@link #commits}), lost, delayed or duplicated notifications ({@link #notifications}), and clock jumps ({@link
 * #create(Clock)}).
 *
 * <p>A transaction buffers its writes until it commits, and row locks exclude other writers, so the tables contain only
 * committed data. This object's monitor guards all state. This class is thread-safe.
 */
public final class MemoryDatabase {

    final Clock clock;
    final UndoLog undoLog = new UndoLog();
    final Transactions transactions = new Transactions(this);
    final OutcomeTable outcomes = new OutcomeTable(undoLog, entity -> this.erasures.version(entity));
    final EntityTable entities = new EntityTable(undoLog, outcomes);
    final ErasureTable erasures = new ErasureTable(undoLog);
    final RebuildRequestTable rebuildRequests = new RebuildRequestTable(undoLog);
    final OutboxTable outbox;
    final LogTable log = new LogTable(undoLog);
    final InclusionTable inclusions = new InclusionTable(undoLog);
    final LayoutTable layout = new LayoutTable(undoLog, inclusions);
    final GainTable gains = new GainTable(this, undoLog);
    final CursorTable cursors = new CursorTable(undoLog);
    final LeaseTable leases = new LeaseTable(undoLog);
    final PredecessorTable predecessors = new PredecessorTable(undoLog, cursors, layout, log, leases);
    final ParkedTable parked = new ParkedTable(undoLog);
    final Map<MemoryEventRequests.Key, EventRequests.Request> discards = new HashMap<>();
    final ProgressTable progress = new ProgressTable(undoLog);
    final ProblemTable problems = new ProblemTable(undoLog);
    final AuditTable audits = new AuditTable(undoLog);
    final RateLimitTable rateLimits = new RateLimitTable(undoLog);
    final TimerTable timers = new TimerTable(undoLog);
    final QueueTable queues = new QueueTable(undoLog);
    final ClaimTable claims = new ClaimTable(undoLog, queues, outcomes, erasures);
    final RebuildTable rebuilds = new RebuildTable(undoLog);
    final Map<String, List<MemoryDocumentChanges.ChangeRow>> documentChanges = new HashMap<>();
    final ApplicationTable rows = new ApplicationTable(undoLog);
    final NotificationBus wakes = new NotificationBus();
    private Supplier<CommitFate> fates = () -> CommitFate.ANSWERED;
    private boolean down;

    private MemoryDatabase(Clock clock) {
        this.clock = clock;
        this.outbox = new OutboxTable(undoLog, clock);
    }

    /**
     * Creates an empty database that uses the system clock.
     *
     * @return the database
     */
    public static MemoryDatabase create() {
        return create(Clock.systemUTC());
    }

    /**
     * Creates an empty database.
     *
     * @param clock the source of event and record timestamps
     * @return the database
     */
    public static MemoryDatabase create(Clock clock) {
        return new MemoryDatabase(clock);
    }

    /**
     * Creates a store for a node, with its own threads.
     *
     * @return the store; closing it stops the threads
     */
    public MemoryStore connect() {
        return MemoryStore.withOwnThreads(this);
    }

    /**
     * Creates a store for a node that runs on the caller's platform.
     *
     * @param platform time, threads and randomness for the node; closing the store leaves it running
     * @return the store
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
    public MemoryStore connect(Platform platform) {
        return MemoryStore.onPlatform(this, platform);
    }

    /**
     * Begins a transaction that blocks on locks, as in PostgreSQL.
     *
     * @return the transaction
     */
    public MemoryTransaction begin() {
        return transactions.begin(true);
    }

    /**
     * Begins a transaction that throws a {@code FanoutException} instead of blocking on a lock. Use it to interleave
     * several transactions on a single thread. The failed append can be retried.
     *
     * @return the transaction
     */
    public MemoryTransaction beginWithoutWaiting() {
        return transactions.begin(false);
    }

    /**
     * Reads a committed application row written with {@link MemoryTransaction#put}.
     *
     * @param key the row's key
     * @return the value, or empty if the row does not exist
     */
    public synchronized Optional<String> row(String key) {
        return rows.get(key);
    }

    /**
     * Reads an entity's committed events.
     *
     * @param entity the entity
     * @return the events in version order; empty if the entity does not exist
     */
    public synchronized List<Event> history(EntityRef entity) {
        return entities.history(entity).stream()
                .map(row -> row.event(UnopenedCodec.INSTANCE))
                .toList();
    }

    /**
     * Reads the events queued for a queue instance.
     *
     * @param queue the queue's name
     * @param tenant the instance's tenant
     * @param id the instance's id
     * @return the events in enqueue order
     */
    public synchronized List<Event> waiting(String queue, String tenant, String id) {
        return queues.find(queue, tenant, id).stream()
                .flatMap(instance -> queues.items(instance.no()).values().stream())
                .flatMap(item -> entities.event(item.entityNo(), item.version()).stream())
                .map(row -> row.event(UnopenedCodec.INSTANCE))
                .toList();
    }

    /** Returns the old events that can be pruned, in insertion order, starting after {@code after}. */
    List<EventRow> prunable(Instant before, long after, int limit) {
        long oldest = oldestInTransit();
        Map<Long, Long> waiting = waiting();
        return entities.old(before)
                .filter(event -> event.seq() > after && event.seq() < oldest)
                .filter(event -> event.version() < waiting.getOrDefault(event.entityNo(), Long.MAX_VALUE))
                .filter(event ->
                        entities.history(event.entity()).iterator().next().seq() > after)
                .limit(limit)
                .toList();
    }

    /** Returns the lowest {@code seq} in the outbox or any log, ignoring the last record of each partition. */
    long oldestInTransit() {
        Set<Long> last = log.lastEvents(at -> true).map(EventRow::seq).collect(Collectors.toSet());
        return Stream.concat(outbox.events(), log.events().filter(event -> !last.contains(event.seq())))
                .mapToLong(EventRow::seq)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Returns each entity's lowest version that is parked, queued, retained for its tenant or last in a partition. */
    Map<Long, Long> waiting() {
        Map<Long, Long> lowest =
                EventRow.lowest(Stream.concat(log.ofTenants(), Stream.concat(parked.events(), queues.blocks.events())));
        claims.unsettled().forEach(item -> lowest.merge(item.entityNo(), item.version(), Math::min));
        log.lastEvents(this::mayBeRead).forEach(event -> lowest.merge(event.entityNo(), event.version(), Math::min));
        return lowest;
    }

    /** Returns the events that are parked, queued, retained for their tenant or last in a partition. */
    Stream<EventRow> needed() {
        return Stream.of(
                        log.ofTenants(),
                        parked.events(),
                        queues.blocks.events(),
                        claims.unsettled().flatMap(item -> entities.event(item.entityNo(), item.version()).stream()),
                        log.lastEvents(this::mayBeRead))
                .flatMap(events -> events);
    }

    /** Returns false for a partition that has ended and that every attached child has passed. */
    private boolean mayBeRead(StreamPartition at) {
        Layout now = layout.layout();
        return at.partition() >= now.stream(at.stream()).map(log::firstUnended).orElse(0)
                || now.attachments().stream()
                        .anyMatch(child -> child.stream() == at.stream()
                                && now.reading(child).first() <= at.partition());
    }

    /**
     * Starts or stops dropping all notifications. Lost notifications must affect only latency.
     *
     * @param lose whether to drop notifications
     */
    public synchronized void loseNotifications(boolean lose) {
        notifications(() -> lose ? List.of() : List.of(Duration.ZERO));
    }

    /**
     * Controls the delivery of subsequent notifications, which are always sent on commit.
     *
     * @param arrivals supplies the delivery delays for each notification and listening node, measured by the node's
     *     platform clock. An empty list drops the notification, two entries duplicate it, and a positive duration
     *     delays it
     */
    public synchronized void notifications(Supplier<List<Duration>> arrivals) {
        wakes.deliveryDelays(arrivals);
    }

    /**
     * Controls the outcome of subsequent application and engine commits. Any outcome other than {@link
     * CommitFate#ANSWERED} makes the commit throw {@link StoreUnavailableException}.
     *
     * @param becomes supplies the outcome of each commit that writes data
     */
    public synchronized void commits(Supplier<CommitFate> becomes) {
        fates = becomes;
    }

    /**
     * Counts the commits that a crash could lose: the engine's asynchronous commits since the last synchronous commit
     * or flush.
     *
     * @return the number of commits
     */
    public synchronized int unflushed() {
        return undoLog.unflushed();
    }

    /** Makes all commits durable, as PostgreSQL does periodically. */
    public synchronized void flush() {
        undoLog.flush();
    }

    /**
     * Simulates a server crash, which loses open transactions, held lanes, connections and the latest unflushed
     * commits. Calls throw {@link StoreUnavailableException} until {@link #restart()}.
     *
     * @param lost how many of the {@link #unflushed()} commits to lose, counting from the latest
     */
    public synchronized void crash(int lost) {
        down = true;
        transactions.crash();
        undoLog.crash(lost);
        wakes.crash();
    }

    /** Restarts the server. Listening nodes reconnect. */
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

    /** Runs and commits a transaction, rolling it back if it throws. The caller holds the monitor. */
    <R> R commit(boolean flushed, Supplier<R> transaction) {
        try {
            R result = transaction.get();
            if (undoLog.hasChanges() || wakes.hasPending()) {
                commit(flushed, fates.get());
            }
            return result;
        } finally {
            undoLog.rollback();
            wakes.discardPending();
        }
    }

    private void commit(boolean flushed, CommitFate fate) {
        if (fate != CommitFate.ROLLED_BACK) {
            undoLog.commit();
            if (flushed) {
                undoLog.flush();
            }
            wakes.send();
        }
        if (fate != CommitFate.ANSWERED) {
            throw new StoreUnavailableException("the connection was lost during a commit", null);
        }
    }

    /** Starts a new timeline, as a promoted standby or restored backup does. Does not delete any data. */
    public synchronized void showRestored() {
        layout.restore();
    }

    /**
     * Deletes published records to simulate a lost log tail or an operator error.
     *
     * @param partition the partition
     * @param from the first position to delete
     * @param to the end position, exclusive
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
    public synchronized void removeRecords(StreamPartition partition, long from, long to) {
        log.remove(partition, from, to);
        undoLog.commit();
        undoLog.flush();
    }

    /**
     * Backdates published records, for testing delays and retention.
     *
     * @param partition the partition
     * @param to the end position, exclusive
     * @param by the duration to subtract from their timestamps
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
    public synchronized void ageRecords(StreamPartition partition, long to, Duration by) {
        log.age(partition, to, by);
        undoLog.commit();
        undoLog.flush();
    }

    /**
     * Makes the waiting timers, delayed records and stored retries due earlier, without changing the clock. Running nodes may not notice;
     * application tests call {@code TestTime.advance} instead.
     *
     * @param by how much earlier
     */
    public void advanceTime(Duration by) {
        advanceTime(by, timer -> true);
    }

    /**
     * Like {@link #advanceTime(Duration)}, for some of the timers.
     *
     * @param by how much earlier
     * @param moves selects the timers by the id of their first event
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
    public synchronized void advanceTime(Duration by, Predicate<String> moves) {
        Instant now = clock.instant();
        timers.advance(by, now, moves);
        parked.age(by);
        claims.age(by, now);
        queues.blocks
                .rows()
                .toList()
                .forEach(row -> queues.blocks.put(
                        row.block(), row.partition(), row.triedAt().minus(by)));
        layout.layout().attachments().stream()
                .filter(child -> !child.delay().isZero())
                .collect(Collectors.toMap(
                        Layout.Attachment::stream,
                        Layout.Attachment::delay,
                        BinaryOperator.<Duration>maxBy(Comparator.naturalOrder())))
                .forEach((stream, longestDelay) -> log.ageUntil(stream, by, now.minus(longestDelay)));
        undoLog.commit();
        undoLog.flush();
    }

    /**
     * Suspends the deferred queue items, or gives them their due times back.
     *
     * @param suspended false to resume them
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
    public synchronized void suspendDeferrals(boolean suspended) {
        claims.suspendDeferrals(suspended, clock.instant());
        undoLog.commit();
        undoLog.flush();
    }

    /**
     * {@return the time by the database's clock}
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
    public Instant now() {
        return clock.instant();
    }

    /**
     * {@return the timers and retries that wait}
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
    public synchronized List<StoredWait> waits() {
        List<StoredWait> waits = new ArrayList<>();
        timers.all().forEach(row -> waits.add(new StoredWait(StoredWait.Kind.TIMER, row.id(), 0, row.fireAt())));
        Instant now = clock.instant();
        for (Layout.Attachment child : layout.layout().attachments()) {
            parked.waits(child).forEach(waits::add);
        }
        queues.instances()
                .filter(instance -> !instance.removed())
                .flatMap(instance -> Stream.concat(
                        claims.waits(instance.no(), instance.queue(), now),
                        queues.blocks.waits(instance.no(), instance.queue())))
                .forEach(waits::add);
        return waits;
    }

    /** {@return the number of timers whose next attempt is due} */
    public synchronized long dueTimers() {
        return timers.all()
                .filter(row -> !row.fireAt().isAfter(clock.instant()))
                .count();
    }

    /**
     * Returns a tenant's committed timers.
     *
     * @param tenant the tenant
     * @return the due times by key
     */
    public synchronized Map<String, Instant> timers(String tenant) {
        return timers.all()
                .map(TimerTable.TimerRow::timer)
                .filter(timer -> timer.key().tenant().equals(tenant))
                .collect(Collectors.toUnmodifiableMap(timer -> timer.key().name(), Timers.Timer::dueAt));
    }
}
