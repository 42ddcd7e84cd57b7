// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.FanoutException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The transactions that are open, their ids, and the rows that they have locked. */
final class Transactions {

    /** Not 1: an id that is mistaken for a version or a position should look wrong. */
    private static final long FIRST_ID = 700;

    private final MemoryDatabase database;
    private final Sequence ids;
    private final Set<MemoryTransaction> open = new LinkedHashSet<>();
    private final Map<Object, MemoryTransaction> locks = new HashMap<>();

    Transactions(MemoryDatabase database) {
        this.database = database;
        this.ids = database.journal.sequence(FIRST_ID, 1);
    }

    MemoryTransaction begin(boolean waits) {
        synchronized (database) {
            database.requireUp();
            MemoryTransaction transaction = new MemoryTransaction(database, waits);
            open.add(transaction);
            return transaction;
        }
    }

    /** Takes a row's lock and keeps it to the end of the transaction; waits for another that holds it. */
    void lock(MemoryTransaction transaction, Object row) {
        // MUST have its id before it waits, as a writer on PostgreSQL has: one that got it later could slip past a
        // horizon that was taken meanwhile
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

    /** All sessions are gone. */
    void crash() {
        List.copyOf(open).forEach(MemoryTransaction::lose);
    }

    long nextId() {
        return ids.next();
    }

    /** The lowest id that has not been given out. */
    long next() {
        return ids.upcoming();
    }

    /** The lowest id that still runs; all below have ended. */
    long running() {
        long lowest = next();
        for (MemoryTransaction transaction : open) {
            lowest = Math.min(lowest, transaction.id().orElse(lowest));
        }
        return lowest;
    }
}
