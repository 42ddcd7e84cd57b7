// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.store.Storage;

/**
 * Where an engine keeps its data. Get one from {@code PostgresStore} or the testkit, and pass it to {@link
 * Fanout#builder}. Applications do not extend this class. Thread-safe.
 *
 * @param <T> the application's transaction handle
 * @since 0.13.0
 */
public abstract class Store<T> implements AutoCloseable {

    static {
        Storage.install(Store::storage);
    }

    /** For fanout's own stores. */
    protected Store() {}

    /**
     * Returns the store's parts.
     *
     * @return the same instance on every call
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Javadoc knows @hidden
    protected abstract Storage<T> storage();

    /**
     * Closes all connections and threads that the store created. A data source supplied by the application stays open.
     * Closing an engine closes its store.
     */
    @Override
    public final void close() {
        storage().close();
    }
}
