// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.internal.error.CauseChain;
import dev.fanout.internal.handler.SharedTransaction;
import dev.fanout.internal.store.Platform;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.BackendCancel;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a transaction of several events out of deadlocks. While such a transaction outlasts the time in which events may
 * join, another thread asks the server for lock waits, and rolls the transaction back if it is in a conflict. A handler
 * therefore cannot hide a conflict, and a slow statement is none.
 *
 * <p>A conflict is a cycle of lock waits, or a wait that may belong to a cycle which the server cannot see. A session of the
 * application may wait 400 ms for the transaction: it could be the handler's second connection, or a request, which the
 * server aborts if it finds a cycle after {@code deadlock_timeout}. A delivery, this one or one behind it, may wait for half
 * of the time after which it would fail: only application code could close that cycle. It too gets 400 ms while
 * the handler waits for a Java lock, which that delivery may hold.
 */
final class DeadlockGuard implements SharedTransaction, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DeadlockGuard.class);

    /** Long enough to make the cost of a commit negligible. */
    private static final long MAX_SHARING_MILLIS = 100;

    private static final long MAX_WAIT_MILLIS = 400;
    private static final Duration CANCEL_INTERVAL = Duration.ofMillis(20);
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final StoreContext storeContext;
    private final Platform platform;
    private final Connection connection;
    private final BackendCancel cancel;
    private final ReadWriteLock steps = new ReentrantReadWriteLock();
    private final Thread handlerThread = Thread.currentThread();
    private int pid;
    private long maxWaitMillis;
    private long sharedUntil;
    private CompletableFuture<Void> outsideQuery = DONE;
    private CompletableFuture<Void> ownQuery = DONE;
    private boolean shared;
    private volatile boolean closed;
    private volatile boolean conflict;

    DeadlockGuard(StoreContext storeContext, Platform platform, Connection connection, BackendCancel cancel) {
        this.storeContext = storeContext;
        this.platform = platform;
        this.connection = connection;
        this.cancel = cancel;
        this.sharedUntil = platform.nanoTime();
    }

    /** Lets events join the transaction, which has just begun in that backend. */
    void begin(int backend, long deadlockTimeoutMillis) {
        pid = backend;
        maxWaitMillis = Math.min(MAX_WAIT_MILLIS, deadlockTimeoutMillis * 2 / 5);
        sharedUntil = platform.nanoTime()
                + Duration.ofMillis(Math.min(MAX_SHARING_MILLIS, deadlockTimeoutMillis / 4))
                        .toNanos();
    }

    @Override
    public boolean mayAddEvent() {
        long left = sharedUntil - platform.nanoTime();
        if (left > 0 && !shared) {
            shared = true;
            schedule(left);
        }
        return left > 0 && !conflict;
    }

    private void schedule(long afterNanos) {
        platform.schedule(Duration.ofMillis(Math.max(5, maxWaitMillis / 4)).plusNanos(afterNanos), this::check);
    }

    /** Without a direct connection, the outside query may wait for a pool that the conflict itself has exhausted. */
    private void check() {
        if (closed) {
            return;
        }
        if (outsideQuery.isDone()) {
            outsideQuery = start(this::observe);
        } else if (ownQuery.isDone() && !storeContext.direct().available()) {
            ownQuery = start(() -> unlessClosed(this::observeBetweenStatements));
        }
        schedule(0);
    }

    private CompletableFuture<Void> start(Runnable step) {
        return CompletableFuture.runAsync(step, platform::execute);
    }

    private void observe() {
        try {
            if (storeContext.outsidePool("reading lock waits", this::findConflict)) {
                unlessClosed(this::rollBack);
            }
        } catch (RuntimeException failure) {
            LOG.debug("the lock waits of a delivery cannot be read", failure);
        }
    }

    /** Uses the delivery's own connection, and so waits for the handler's running statement. */
    private void observeBetweenStatements() {
        try {
            if (!conflict && findConflict(connection)) {
                rollBack();
            }
        } catch (SQLException failure) {
            LOG.debug("a delivery cannot read its own lock waits", failure);
            if (!SqlFailures.failedTransaction(failure)) {
                conflict = true; // This query has aborted the transaction, which the commit would not report.
            }
        }
    }

    private boolean findConflict(Connection observer) throws SQLException {
        try (NamedStatement query = storeContext.prepare(observer, "cursor/find-conflict")) {
            query.set("pid", pid)
                    .set("millis", maxWaitMillis)
                    .set("waits_in_java", waitsInJava())
                    .set("own_millis", storeContext.idleLimit().toMillis());
            return query.results().any();
        }
    }

    /**
     * Returns whether the handler waits for a monitor, a lock or a semaphore, which PostgreSQL cannot see. Spring's {@code @ConcurrencyLimit}
     * waits for a condition without a timeout, unlike a connection pool.
     */
    private boolean waitsInJava() {
        Object blocker = LockSupport.getBlocker(handlerThread);
        Thread.State state = handlerThread.getState();
        return state == Thread.State.BLOCKED
                || (state == Thread.State.WAITING && blocker instanceof Condition)
                || (blocker != null
                        && Set.of(ReentrantLock.class, ReentrantReadWriteLock.class, Semaphore.class)
                                .contains(blocker.getClass().getNestHost()));
    }

    /** Runs a step that acts on the delivery's session, for which {@link #close} waits. Returns whether it ran. */
    private boolean unlessClosed(Runnable step) {
        if (!steps.readLock().tryLock()) {
            return false;
        }
        try {
            if (!closed) {
                step.run();
            }
            return !closed;
        } finally {
            steps.readLock().unlock();
        }
    }

    /**
     * The driver runs one statement at a time, so the rollback gets its turn only once the handler's is cancelled. A proxy may
     * drop the driver's cancel request, so that is sent only if the cancel through SQL waits or has failed.
     */
    private void rollBack() {
        conflict = true;
        CompletableFuture<Void> aborted = start(this::abort);
        CompletableFuture<Void> cancelled = DONE;
        while (!platform.await(aborted, CANCEL_INTERVAL.toNanos())
                && !Thread.currentThread().isInterrupted()) {
            if (cancelled.isDone() && !cancelled.isCompletedExceptionally()) {
                cancelled = start(() -> storeContext.outsidePool(
                        "cancelling a statement", other -> unlessClosed(() -> cancelThrough(other))));
            } else {
                cancel.cancel();
            }
        }
        aborted.join();
    }

    private void abort() {
        try (NamedStatement abort = storeContext.prepare(connection, "cursor/abort-delivery")) {
            abort.execute();
        } catch (SQLException expected) {
            LOG.debug("a shared transaction was rolled back", expected);
        }
    }

    private void cancelThrough(Connection other) {
        try (NamedStatement call = storeContext.prepare(other, "cursor/cancel-delivery")) {
            call.add(pid);
            call.execute();
        } catch (SQLException refused) {
            throw SqlFailures.of("cancelling a statement", refused);
        }
    }

    /** Records a failure, in case the server has ended the conflict first. The handler may catch that error. */
    void failed(Throwable failure) {
        for (Throwable cause : CauseChain.of(failure)) {
            // A deadlock, and the application's own lock timeout.
            if (shared && cause instanceof SQLException sql && SqlFailures.lockConflict(sql)) {
                conflict = true;
            }
        }
    }

    /** Releases what a handler could not release in its failed transaction. Call it once the handler has returned. */
    void releaseSessionLocks() {
        if (conflict) {
            try (NamedStatement release = storeContext.prepare(connection, "cursor/release-session-locks")) {
                connection.rollback();
                release.execute();
            } catch (SQLException lost) {
                LOG.debug("the session has ended, and its locks with it", lost);
            }
        }
    }

    @Override
    public boolean hasConflict() {
        return conflict;
    }

    /**
     * Stops watching, and waits for a running rollback. MUST precede the last {@link #hasConflict} before a commit, because
     * the driver reports the commit of a failed transaction as a success.
     */
    @Override
    public void close() {
        steps.writeLock().lock();
        try {
            closed = true;
        } finally {
            steps.writeLock().unlock();
        }
    }
}
