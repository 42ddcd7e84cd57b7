// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import dev.fanout.internal.store.Storage;
import java.util.Optional;

/**
 * Adapts a store to {@link StoreContract}. Provides an empty database, a store per node, and application transactions.
 *
 * @param <T> the transaction handle of the store
 */
public interface Harness<T> {

    /**
     * Creates a store for another node on the same database. The store is not yet open; {@link #close()} closes it.
     *
     * @return the store
     * @throws Exception on any failure, which fails the test
     */
    Storage<T> connect() throws Exception;

    /**
     * Begins an application transaction at READ COMMITTED. Several may be open at once.
     *
     * @return its handle
     * @throws Exception on any failure, which fails the test
     */
    T begin() throws Exception;

    /**
     * Commits a transaction; the handle is not used again.
     *
     * @param tx the transaction
     * @throws Exception on any failure, which fails the test
     */
    void commit(T tx) throws Exception;

    /**
     * Rolls a transaction back; the handle is not used again.
     *
     * @param tx the transaction
     * @throws Exception on any failure, which fails the test
     */
    void rollback(T tx) throws Exception;

    /**
     * Returns a transaction's id, after it has written something.
     *
     * @param tx the transaction
     * @return the id
     * @throws Exception on any failure, which fails the test
     */
    long id(T tx) throws Exception;

    /**
     * Inserts or updates a row in an application table.
     *
     * @param tx the transaction
     * @param key the row's key
     * @param value its value
     * @throws Exception on any failure, which fails the test
     */
    void put(T tx, String key, String value) throws Exception;

    /**
     * Reads a committed row from the application table.
     *
     * @param key the row's key
     * @return its value, if there is one
     * @throws Exception on any failure, which fails the test
     */
    Optional<String> get(String key) throws Exception;

    /**
     * Rolls back open transactions and closes all stores.
     *
     * @throws Exception on any failure, which fails the test
     */
    void close() throws Exception;
}
