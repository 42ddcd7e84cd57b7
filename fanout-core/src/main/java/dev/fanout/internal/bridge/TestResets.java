// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.internal.store.EmptiedSchemas;
import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Lets the testkit reset an engine between tests, and advance its time. Obtain it from {@link EngineAccess}. */
public interface TestResets {

    /** Returns the store's schema, or empty if the store has no tables. */
    Optional<EmptiedSchemas> schema();

    /**
     * Stops the node and the consumers, and returns whether all handlers returned in time.
     *
     * @param restarts receives the actions that start again what was running
     */
    boolean suspend(Duration timeout, List<Runnable> restarts);

    /** Suspends or resumes the counting of queue items, which a stopped engine continues. Resuming wakes the subscriptions. */
    void setReadsSuspended(boolean suspended);

    /** Returns the managed stores of the declared children, bound to them, by child name. */
    Map<String, ManagedStore> managedStores();

    /** Returns {@link Platform#forRetries()}. */
    Platform retryPlatform();

    /** Makes the workers and the consumers check what is due, after the stored times or their clock have changed. */
    void timeAdvanced();

    /** Returns the pause before a child's next scheduled retry after so many, or empty if this engine will not make one. */
    Optional<Duration> retryInterval(String child, int retries);

    /** Returns whether this engine delivers events. */
    boolean isRunning();

    /** See {@link DirectAppends#recoverIfEmptied()}. */
    boolean recoverIfEmptied();
}
