// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.internal.runtime.DatabaseOutageTracker;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.runtime.WorkerRunner;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.EngineConfig;
import java.util.function.Supplier;

/**
 * The collaborators that all worker factories of a node need.
 *
 * @param layout supplies the layout as of the last survey
 */
record NodeContext<T>(
        Storage<T> store,
        EngineConfig<T> config,
        LeaseGuard leaseGuard,
        DatabaseOutageTracker databaseOutageTracker,
        Supplier<Layout> layout) {

    /** Returns a runner for a worker, without starting it. */
    WorkerRunner runner(Worker worker) {
        return new WorkerRunner(store.platform().forRetries(), worker, databaseOutageTracker);
    }
}
