// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Lets concurrent reads of the same log position share one query. Thread-safe. */
final class ReadCoalescer {

    private final Map<ReadKey, PendingRead> inFlight = new ConcurrentHashMap<>();

    private record ReadKey(StreamPartition partition, long position, Duration delay) {}

    /** A read in flight, with the partition's growth count at its start. */
    private record PendingRead(long notificationCount, CompletableFuture<Log.Batch> result) {}

    /**
     * Queries the log, or waits for an equal query in flight.
     *
     * @param limit the maximum number of records to take from a shared result
     * @param delay the minimum age of the records
     * @param notificationCount the partition's current growth count
     * @return the records; empty if the shared query found none and began before the last growth. That notification is
     *     not repeated, so the caller MUST read again
     */
    Optional<Log.Batch> read(
            StreamPartition at, long from, int limit, Duration delay, long notificationCount, Supplier<Log.Batch> log) {
        ReadKey readKey = new ReadKey(at, from, delay);
        PendingRead ownRead = new PendingRead(notificationCount, new CompletableFuture<>());
        PendingRead concurrentRead = inFlight.putIfAbsent(readKey, ownRead);
        if (concurrentRead == null) {
            return Optional.of(read(readKey, ownRead, log));
        }
        Log.Batch joined = joined(concurrentRead.result());
        if (joined.records().isEmpty() && concurrentRead.notificationCount() < notificationCount) {
            return Optional.empty();
        }
        return Optional.of(
                joined.records().size() <= limit
                        ? joined
                        : new Log.Batch(joined.records().subList(0, limit), Optional.empty()));
    }

    /** Keeps later reads from sharing a query that is in flight, whose result may be stale. */
    void clear() {
        inFlight.clear();
    }

    /** Runs the query. Unregisters it before waking the waiters, so that a waiter that retries starts a new one. */
    private Log.Batch read(ReadKey readKey, PendingRead ownRead, Supplier<Log.Batch> log) {
        try {
            Log.Batch records = log.get();
            inFlight.remove(readKey, ownRead);
            ownRead.result().complete(records);
            return records;
        } catch (RuntimeException | Error failure) {
            inFlight.remove(readKey, ownRead);
            ownRead.result().completeExceptionally(failure);
            throw failure;
        }
    }

    private static Log.Batch joined(CompletableFuture<Log.Batch> concurrentRead) {
        try {
            return concurrentRead.join();
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
        }
    }
}
