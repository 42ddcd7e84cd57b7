// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.spi.Cursors;
import dev.fanout.spi.Log;
import dev.fanout.spi.Parked;
import dev.fanout.spi.Queues;
import dev.fanout.spi.Store;
import java.time.Instant;
import java.util.function.Supplier;

/**
 * Where a cursor reads records and writes its steps.
 *
 * @param log the records
 * @param cursors its place in them, and the gates
 * @param parked what is set aside
 * @param queues the instances of queues, and what is in their lines
 * @param clock reads the database's clock
 * @param isPaged whether the log must be read in order, so that nobody can look behind the cursor's slab
 * @param <T> the transaction handle of the store
 */
public record CursorStores<T>(
        Log log, Cursors<T> cursors, Parked parked, Queues queues, Supplier<Instant> clock, boolean isPaged) {

    /**
     * Returns the published streams of a store, with the cursors as they are stored.
     *
     * @param <T> the transaction handle of the store
     * @param store the store
     * @return its sources
     */
    public static <T> CursorStores<T> of(Store<T> store) {
        return new CursorStores<>(
                store.log(), store.cursors(), store.parked(), store.queues(), store.retention()::now, false);
    }

    /**
     * Returns the same with something else in the place of the log, which is read page by page.
     *
     * @param pages the records
     * @param places the cursor's place in them, and the gates
     * @return other sources
     */
    public CursorStores<T> paged(Log pages, Cursors<T> places) {
        return new CursorStores<>(pages, places, parked, queues, clock, true);
    }
}
