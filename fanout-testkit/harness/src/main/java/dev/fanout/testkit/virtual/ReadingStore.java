// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.virtual;

import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.internal.Parts;
import java.time.Duration;

/**
 * A store decorator that intercepts log reads, for example to count them or to change which records are due.
 * Thread-safe if the delegate and the interceptor are.
 */
public final class ReadingStore {

    private ReadingStore() {}

    /** Intercepts a log read. */
    @FunctionalInterface
    public interface Reading {

        /**
         * Reads records, as {@link Log#read} does.
         *
         * @param log the delegate's log
         * @param partition the partition
         * @param from the first position to read
         * @param limit the maximum number of records
         * @param bytes the maximum number of bytes
         * @param delay the minimum age of a record
         * @return the batch to return to the engine
         */
        Log.Batch read(Log log, StreamPartition partition, long from, int limit, long bytes, Duration delay);
    }

    /**
     * Wraps a store.
     *
     * @param store the delegate, which is closed with this store
     * @param reading the interceptor for log reads
     */
    public static <T> Storage<T> around(Storage<T> store, Reading reading) {
        return Parts.intercept(
                store,
                Log.class,
                "read",
                call -> reading.read(
                        store.log(),
                        call.argument(0),
                        call.argument(1),
                        call.argument(2),
                        call.argument(3),
                        call.argument(4)));
    }
}
