// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;

/**
 * What the application does to a database, and what a test does to it.
 *
 * @param <T> the transaction handle
 */
interface Host<T> extends AutoCloseable {

    /** A store on a database that holds the declared streams and children, and nothing else. */
    Storage<T> fresh() throws Exception;

    T begin(int slot) throws Exception;

    void commit(T tx) throws Exception;

    void rollback(T tx) throws Exception;

    /** The transaction's id; it has written. */
    long id(T tx) throws Exception;

    void put(T tx, String key, String value) throws Exception;

    Optional<String> get(String key) throws Exception;

    /** Makes the records of a partition below a position look older. */
    void age(StreamPartition at, long to, Duration by) throws Exception;

    /** How a statement meets a lock that another transaction holds. */
    enum Meeting {
        /** It is not expected to. */
        NEVER,
        /** It gives up, and leaves the transaction as it was. */
        GIVES_UP,
        /** It waits until the other has ended. */
        WAITS
    }

    /**
     * Runs a statement of the application's.
     *
     * @throws BlockedException if it met a lock and does not wait
     */
    <R> R run(T tx, Meeting meeting, Callable<R> statement) throws Exception;

    @Override
    void close() throws SQLException;
}
