// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.spi.Log;
import dev.fanout.spi.StreamPartition;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Has all that want the same records of the log at the same time wait for one answer. Safe for use by many threads. */
final class ReadCoalescer {

    private final Map<Place, Reading> reading = new ConcurrentHashMap<>();

    private record Place(StreamPartition partition, long position, Duration delay) {}

    /** A read that is on its way, and how often its partition had grown when it began. */
    private record Reading(long growths, CompletableFuture<Log.Slab> answer) {}

    /**
     * Reads, or waits for who does.
     *
     * @param at of which partition
     * @param from the first position
     * @param limit how many of another's records at the most
     * @param delay how old they must be
     * @param growths how often the partition has grown
     * @param log reads from the log
     * @return the records; empty if another's answer has none, and is from before the last growth: nobody tells of that again, so whoever
     *     heard of it MUST ask once more
     */
    Optional<Log.Slab> read(
            StreamPartition at, long from, int limit, Duration delay, long growths, Supplier<Log.Slab> log) {
        Place place = new Place(at, from, delay);
        Reading mine = new Reading(growths, new CompletableFuture<>());
        Reading others = reading.putIfAbsent(place, mine);
        if (others == null) {
            return Optional.of(read(place, mine, log));
        }
        Log.Slab joined = joined(others.answer());
        if (joined.records().isEmpty() && others.growths() < growths) {
            return Optional.empty();
        }
        return Optional.of(
                joined.records().size() <= limit
                        ? joined
                        : new Log.Slab(joined.records().subList(0, limit), Optional.empty()));
    }

    /** It is over before the others hear of it, so that whoever is not content begins another. */
    private Log.Slab read(Place place, Reading mine, Supplier<Log.Slab> log) {
        try {
            Log.Slab records = log.get();
            reading.remove(place);
            mine.answer().complete(records);
            return records;
        } catch (RuntimeException | Error failure) {
            reading.remove(place);
            mine.answer().completeExceptionally(failure);
            throw failure;
        }
    }

    private static Log.Slab joined(CompletableFuture<Log.Slab> others) {
        try {
            return others.join();
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
        }
    }
}
