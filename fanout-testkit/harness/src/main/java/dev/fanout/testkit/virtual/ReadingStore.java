// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.virtual;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Store;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.internal.ForwardingStore;
import java.time.Duration;
import java.util.Optional;

/**
 * A store decorator that intercepts log reads, for example to count them or to change which records are due.
 * Thread-safe if the delegate and the interceptor are.
 *
 * @param <T> the transaction handle of the application
 */
public final class ReadingStore<T> extends ForwardingStore<T> {

    private final Store<T> store;
    private final Reading reading;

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
    public ReadingStore(Store<T> store, Reading reading) {
        super(store);
        this.store = store;
        this.reading = reading;
    }

    @Override
    public Log log() {
        Log log = store.log();
        return new Log() {
            @Override
            public Batch read(StreamPartition partition, long from, int limit, long bytes, Duration delay) {
                return reading.read(log, partition, from, limit, bytes, delay);
            }

            @Override
            public Optional<Event> event(EntityRef entity, long version) {
                return log.event(entity, version);
            }
        };
    }

    @Override
    public void resetProjection(Appends.Work<T, ?> reset) throws Exception {
        store.resetProjection(reset);
    }

    @Override
    public Appends<T> appends() {
        return store.appends();
    }

    @Override
    public Cursors<T> cursors() {
        return store.cursors();
    }
}
