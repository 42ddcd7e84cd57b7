// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.FanoutException;
import dev.fanout.testkit.internal.WouldBlockException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Tracks open transactions, their ids and their row locks. */
final class Transactions {

    /** Starts well above 1, so that an id mistaken for a version or position is easy to spot. */
    private static final long FIRST_ID = 700;

    private final MemoryDatabase database;
    private final Sequence ids;
    private final Set<MemoryTransaction> open = new LinkedHashSet<>();
    private final Map<Object, MemoryTransaction> locks = new HashMap<>();

    Transactions(MemoryDatabase database) {
        this.database = database;
        this.ids = database.undoLog.sequence(FIRST_ID, 1);
    }

    MemoryTransaction begin(boolean waits) {
        synchronized (database) {
            database.requireUp();
            MemoryTransaction transaction = new MemoryTransaction(database, waits);
            open.add(transaction);
            return transaction;
        }
    }

    /** Locks a row until the transaction ends, waiting if another transaction holds the lock. */
    void lock(MemoryTransaction transaction, Object row) {
        // MUST assign the id before waiting, as PostgreSQL does: an id assigned later could escape a horizon taken
        // during the wait
        transaction.wrote();
        try {
            while (locks.getOrDefault(row, transaction) != transaction) {
                transaction.waitsFor = holderToWaitFor(transaction, row);
                database.wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new FanoutException("interrupted while waiting for the lock on " + row + "; roll back", e);
        } finally {
            transaction.waitsFor = null;
        }
        transaction.requireLive();
        locks.put(row, transaction);
    }

    boolean isLocked(Object row) {
        return locks.containsKey(row);
    }

    Optional<MemoryTransaction> holder(Object row) {
        return Optional.ofNullable(locks.get(row));
    }

    /** Waits in real time until a row is unlocked. Does not wait for the calling thread's own transaction. */
    void awaitUnlocked(Object row, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        try {
            while (holder(row)
                            .filter(tx -> !tx.thread.equals(Thread.currentThread()))
                            .isPresent()
                    && deadline - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(database, deadline - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private MemoryTransaction holderToWaitFor(MemoryTransaction transaction, Object row) {
        MemoryTransaction holder = locks.getOrDefault(row, transaction);
        if (!transaction.waits) {
            throw new WouldBlockException(row, holder);
        }
        for (@Nullable MemoryTransaction next = holder; next != null; next = next.waitsFor) {
            if (next == transaction) {
                throw new DeadlockException(row, holder);
            }
        }
        return holder;
    }

    void end(MemoryTransaction transaction) {
        open.remove(transaction);
        locks.values().removeIf(holder -> holder == transaction);
        database.notifyAll();
    }

    /** Aborts all open transactions. */
    void crash() {
        List.copyOf(open).forEach(MemoryTransaction::lose);
    }

    long nextId() {
        return ids.next();
    }

    /** Returns the next transaction id without assigning it. */
    long next() {
        return ids.upcoming();
    }

    /** Returns the lowest running transaction id. All lower ids have ended. */
    long running() {
        long lowest = next();
        for (MemoryTransaction transaction : open) {
            lowest = Math.min(lowest, transaction.id().orElse(lowest));
        }
        return lowest;
    }
}
