// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.AppendRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Timers;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A transaction on a {@link MemoryDatabase}. Pass it to {@code append} in place of a JDBC connection. Its writes are
 * invisible to other transactions until {@link #commit()}, and it holds its locks until it ends.
 *
 * <p>For use by one thread at a time.
 */
public final class MemoryTransaction implements AutoCloseable {

    final MemoryDatabase database;
    final boolean waits;
    final Thread thread = Thread.currentThread();

    /** Everything below is guarded by the database's monitor. */
    final EntityTable.EntityWrites entities = new EntityTable.EntityWrites();

    final OutboxTable.OutboxWrites outbox = new OutboxTable.OutboxWrites();
    final ApplicationTable.ApplicationWrites rows = new ApplicationTable.ApplicationWrites();
    final Map<Timers.Key, Optional<TimerTable.TimerRow>> timers = new LinkedHashMap<>();
    final List<Runnable> acknowledgements = new ArrayList<>();
    final List<Runnable> problemWrites = new ArrayList<>();
    final Set<Integer> notifications = new LinkedHashSet<>();

    /** The transaction whose lock this one is waiting for. Used for deadlock detection. */
    @Nullable
    MemoryTransaction waitsFor;

    private OptionalLong id = OptionalLong.empty();
    private TransactionState transactionState = TransactionState.LIVE;

    private enum TransactionState {
        LIVE,
        ENDED,
        /** Aborted by a server crash. */
        LOST
    }

    MemoryTransaction(MemoryDatabase database, boolean waits) {
        this.database = database;
        this.waits = waits;
    }

    /**
     * Makes all writes visible atomically, releases the locks and sends the notifications.
     *
     * @throws dev.fanout.StoreUnavailableException if the database has crashed since the transaction began (nothing was
     *     committed), or if the commit response was lost (the outcome is unknown; see {@link MemoryDatabase#commits})
     */
    public void commit() {
        synchronized (database) {
            requireLive();
            commit(id.isPresent(), () -> {});
        }
    }

    /** Commits atomically with the engine's checkpoint. */
    void commit(boolean flushed, Runnable checkpoint) {
        requireLive();
        try {
            database.commit(flushed, () -> write(checkpoint));
        } finally {
            end(TransactionState.ENDED);
        }
    }

    private boolean write(Runnable checkpoint) {
        checkpoint.run();
        acknowledgements.forEach(Runnable::run);
        database.entities.commit(entities);
        database.outbox.commit(outbox);
        database.rows.commit(rows);
        database.timers.commit(timers);
        problemWrites.forEach(Runnable::run);
        for (int lane : notifications) {
            id.ifPresentOrElse(known -> database.wakes.appended(lane, known), () -> database.wakes.appended(lane));
        }
        return true;
    }

    /** Discards all writes and releases the locks. Does nothing if the transaction has ended. */
    public void rollback() {
        synchronized (database) {
            if (transactionState == TransactionState.LIVE) {
                end(TransactionState.ENDED);
            }
        }
    }

    /** Rolls back, if the transaction has not ended. */
    @Override
    public void close() {
        rollback();
    }

    /** {@return the database that this transaction runs on} */
    public MemoryDatabase database() {
        return database;
    }

    /**
     * Returns the transaction id, which is assigned at the first write.
     *
     * @return the id, or empty before the first write
     */
    public OptionalLong id() {
        synchronized (database) {
            return id;
        }
    }

    /**
     * Locks and writes a row of the simulated application table.
     *
     * @param key the row's key
     * @param value the row's value
     */
    public void put(String key, String value) {
        Objects.requireNonNull(value, "value");
        synchronized (database) {
            requireLive();
            database.transactions.lock(this, new ApplicationTable.ApplicationKey(key));
            rows.put(key, value);
        }
    }

    /**
     * Reads a row of the simulated application table, including this transaction's uncommitted writes.
     *
     * @param key the row's key
     * @return the value, or empty if the row does not exist
     */
    public Optional<String> get(String key) {
        synchronized (database) {
            requireLive();
            return rows.get(key).or(() -> database.rows.get(key));
        }
    }

    /** Assigns the transaction id at the first write. */
    void wrote() {
        if (id.isEmpty()) {
            id = OptionalLong.of(database.transactions.nextId());
        }
    }

    void requireLive() {
        if (transactionState == TransactionState.LOST) {
            throw new StoreUnavailableException("the connection of transaction " + this + " was lost", null);
        }
        if (transactionState == TransactionState.ENDED) {
            throw new AppendRefusedException(
                    "transaction " + this + " has ended; nothing was written. Begin a new transaction");
        }
    }

    /** Aborts the transaction because the server crashed. */
    void lose() {
        end(TransactionState.LOST);
    }

    private void end(TransactionState how) {
        transactionState = how;
        database.transactions.end(this);
    }

    /** Returns the transaction id, or a placeholder before the first write. */
    @Override
    public String toString() {
        return id.isPresent() ? Long.toString(id.getAsLong()) : "without an id";
    }
}
