// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Tracks the children of a repartitioned stream as they move to its new partitions. They do so whether or not a process
 * watches. Thread-safe.
 *
 * @see Fanout#repartition
 */
public interface Repartition {

    /**
     * Reads how many records of the old partitions the children have processed since this handle was created. A record
     * counts once for each child.
     *
     * @return the progress, which is over once every child has moved
     * @throws StoreUnavailableException if the database is unreachable
     */
    Progress progress();

    /**
     * Reads which children have not moved yet.
     *
     * @return their names, sorted
     * @throws StoreUnavailableException if the database is unreachable
     */
    List<String> waitingFor();

    /**
     * Waits until every child has moved. Keeps waiting through a database outage.
     *
     * @param timeout the maximum time to wait
     * @return whether every child has moved; false after the timeout or an interrupt
     */
    default boolean await(Duration timeout) {
        return await(timeout, progress -> {});
    }

    /**
     * Waits until every child has moved, and reports the progress about five times a second.
     *
     * @param timeout the maximum time to wait
     * @param watcher receives the progress on the calling thread, for example a {@link ProgressBar}
     * @return whether every child has moved; false after the timeout or an interrupt
     */
    boolean await(Duration timeout, Consumer<? super Progress> watcher);
}
