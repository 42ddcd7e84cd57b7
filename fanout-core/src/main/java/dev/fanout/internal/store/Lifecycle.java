// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.StreamSpec;
import dev.fanout.Work;
import java.util.ArrayList;
import java.util.List;

/**
 * Opens and closes a store.
 *
 * @param <T> the application's transaction handle
 */
public interface Lifecycle<T> {

    /**
     * Reserves the store for one engine. The store's threads, connections and notifications serve only that engine and
     * close with it.
     *
     * @throws dev.fanout.StartRefusedException if another engine already uses the store
     */
    void take();

    /**
     * Migrates the schema, stores the new parts of the declaration and attaches new children. Idempotent, and safe to
     * call from several processes at once.
     *
     * @param declaration this process's declaration
     * @return the stored layout, including what other processes declared
     * @throws dev.fanout.StartRefusedException if the store cannot be opened and a retry would not help
     * @throws dev.fanout.StoreUnavailableException if the database is unreachable
     */
    Layout open(Declaration declaration);

    /** An entity type that a stream got while other streams already had it. */
    record AddedRoute(String stream, String entityType) {

        /** Returns the routes that declared streams add to a stored layout. */
        public static List<AddedRoute> of(List<StreamSpec> declared, Layout before) {
            List<AddedRoute> routes = new ArrayList<>();
            for (StreamSpec spec : declared) {
                for (String type : spec.entityTypes()) {
                    List<String> carriers = before.streams().stream()
                            .filter(stream -> stream.entityTypes().contains(type))
                            .map(Layout.Stream::name)
                            .toList();
                    if (!carriers.isEmpty() && !carriers.contains(spec.name())) {
                        routes.add(new AddedRoute(spec.name(), type));
                    }
                }
            }
            return routes;
        }
    }

    /**
     * Returns the routes that {@link #open} has stored first. Processes that were already running do not append to them.
     * Runs no statement.
     */
    List<AddedRoute> addedRoutes();

    /**
     * Checks that this process has the privileges to run the relay and cursors, in addition to appending. The engine
     * calls this before it acquires its first lease.
     *
     * @param totals the projections that need the store's schema
     * @throws dev.fanout.StartRefusedException if a privilege is missing; the message names the remedy
     * @throws dev.fanout.StoreUnavailableException if the database is unreachable
     */
    void checkMayRun(List<Totals> totals);

    /** Runs the checks that a store for administration skips when it opens, and that an erasure needs. */
    void checkMayErase();

    /**
     * Runs the reset of a transactional projection in a transaction, and commits it.
     *
     * @param reset empties the projection's tables
     * @throws Exception if the reset throws; the transaction is then rolled back
     */
    void resetProjection(Work<T, ?> reset) throws Exception;

    /**
     * Closes all connections and threads that the store created. A data source supplied by the application stays open.
     */
    void close();
}
