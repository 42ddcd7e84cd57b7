// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.StoreUnavailableException;
import java.util.function.Supplier;

/** A node's database connection. Each call is a single statement or a committed transaction. */
final class NodeConnection {

    private final MemoryDatabase database;
    private boolean cut;

    NodeConnection(MemoryDatabase database) {
        this.database = database;
    }

    void cut(boolean isCut) {
        cut = isCut;
    }

    boolean isUp() {
        return !cut && !database.isDown();
    }

    /** Runs a statement that changes no table. */
    <R> R read(Supplier<R> statement) {
        synchronized (database) {
            requireUp();
            return statement.get();
        }
    }

    /** Runs a transaction with a synchronous commit. */
    <R> R write(Supplier<R> transaction) {
        return run(true, transaction);
    }

    /** Runs a transaction with an asynchronous commit, which a crash can lose. */
    <R> R writeAsync(Supplier<R> transaction) {
        return run(false, transaction);
    }

    private <R> R run(boolean flushed, Supplier<R> transaction) {
        synchronized (database) {
            requireUp();
            return database.commit(flushed, transaction);
        }
    }

    private void requireUp() {
        if (!isUp()) {
            throw new StoreUnavailableException("the database can't be reached", null);
        }
    }
}
