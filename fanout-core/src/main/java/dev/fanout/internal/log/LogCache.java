// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.Settings;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches log records for all cursors of a node: those that the local relay just published, and those that a cursor has
 * read. A cursor at the tail needs no query, and cursors at the same position share one.
 *
 * <p>The cache is bounded in bytes by its part of the {@link MemoryBudget}, and evicts the least recently used batch
 * first. On a miss the cursor reads the log, so correctness never depends on a cached record.
 *
 * <p>The cache also holds the tail of each partition, valid until the next growth notification. A read MUST take the
 * notification count before it queries the log, and store that count with the tail. A notification that arrives during
 * the query then causes another read.
 *
 * <p>Thread-safe.
 */
public final class LogCache {

    /** A local cursor that reads through the cache. */
    public interface CacheReader {

        StreamPartition partition();

        /** Returns the next position that the cursor will examine. */
        long position();

        /** Called when the partition may have new records. */
        void onLogAdvanced();
    }

    private record BatchKey(StreamPartition partition, long position) {}

    /** {@code run} is null for records that were read from the log. */
    private record CachedBatch(
            List<LogRecord> records, long bytes, @Nullable Object run) {

        long first() {
            return records.getFirst().position();
        }

        boolean contains(LogRecord record) {
            return record.position() < end() && isSame(record, records.get((int) (record.position() - first())));
        }

        long end() {
            return records.getLast().position() + 1;
        }
    }

    private static final class CachedPartition {
        private final TreeMap<Long, CachedBatch> batches = new TreeMap<>();
        private long notificationCount;
        private long tail = -1;
        private long tailAsOf = -1;
        private long surveyedHead;
        /** Whether a reader, including a lookahead, has reached the tail since the last publication. */
        private boolean awaited;
    }

    private final int slabRecords;
    private final long maxBytes;
    private final Map<StreamPartition, CachedPartition> partitions = new HashMap<>();
    private final LinkedHashMap<BatchKey, CachedBatch> lruOrder = new LinkedHashMap<>(64, 0.75f, true);
    private final ReadCoalescer readCoalescer = new ReadCoalescer();
    private final Set<CacheReader> readers = new CopyOnWriteArraySet<>();
    private long bytes;
    private long clearCount;

    /** Creates an empty cache, sized by the settings. */
    public LogCache(Settings settings) {
        this.slabRecords = settings.slabRecords();
        this.maxBytes = MemoryBudget.shared(settings);
    }

    public void add(CacheReader cacheReader) {
        readers.add(cacheReader);
    }

    public void remove(CacheReader cacheReader) {
        readers.remove(cacheReader);
    }

    /**
     * Returns whether newly published records are worth caching: a reader has reached the tail, or is within one batch
     * of it.
     *
     * @param tails the known tail of each partition
     */
    public boolean isWanted(Map<StreamPartition, Long> tails) {
        for (CacheReader cacheReader : readers) {
            Long tail = tails.get(cacheReader.partition());
            if (tail == null || tail - cacheReader.position() < slabRecords) {
                return true;
            }
        }
        return isAwaited(tails.keySet());
    }

    private synchronized boolean isAwaited(Set<StreamPartition> candidates) {
        return candidates.stream().anyMatch(at -> cachedPartition(at).awaited);
    }

    /**
     * Caches the records that the local relay published, and notifies the readers. Omits the records if the cache was cleared
     * since they were read: they may have been erased meanwhile.
     *
     * @param tail the position after the last record
     * @param records the records; empty if the relay did not read them back
     * @param asOf the value of {@link #clearCount} before the records were read
     * @param run identifies a series of publications, each of which verified that the log still held the earlier ones
     */
    public void published(StreamPartition at, long tail, List<LogRecord> records, long asOf, @Nullable Object run) {
        synchronized (this) {
            CachedPartition partition = cachedPartition(at);
            partition.notificationCount++;
            partition.tail = tail;
            partition.tailAsOf = partition.notificationCount;
            partition.awaited = false;
            put(at, asOf == clearCount ? records : List.of(), run);
        }
        notifyReaders(at, Long.MAX_VALUE);
    }

    /**
     * Notifies the readers before {@code head}, the position after the last record, of a publication by another node.
     */
    public void onLogAdvanced(StreamPartition at, long head) {
        synchronized (this) {
            CachedPartition partition = cachedPartition(at);
            partition.surveyedHead = head;
            if (partition.tail < head) {
                partition.notificationCount++;
            }
        }
        notifyReaders(at, head);
    }

    /** Returns the head that {@link #onLogAdvanced} received last. */
    synchronized long surveyedHead(StreamPartition at) {
        return cachedPartition(at).surveyedHead;
    }

    /** Notifies all readers that the log may have grown. */
    public void onAllLogsAdvanced() {
        advance(List.copyOf(readers));
    }

    /** Notifies the readers of some streams that their logs have grown. The other streams' tails stay valid. */
    public void onLogsAdvanced(Set<Integer> streams) {
        advance(readers.stream()
                .filter(cacheReader -> streams.contains(cacheReader.partition().stream()))
                .toList());
    }

    private void advance(List<CacheReader> affected) {
        synchronized (this) {
            affected.forEach(cacheReader -> cachedPartition(cacheReader.partition()).notificationCount++);
        }
        affected.forEach(CacheReader::onLogAdvanced);
    }

    /**
     * Reads records from the cache, or else from the log. Concurrent reads of the same position share one query.
     *
     * @param log queries the log
     * @return up to {@code limit} records, starting at {@code from} or at the first retained record after it; empty at
     *     the tail
     */
    public List<LogRecord> read(StreamPartition at, long from, int limit, Supplier<List<LogRecord>> log) {
        while (true) {
            List<LogRecord> known = cached(at, from, limit);
            if (!known.isEmpty() || awaits(at, from)) {
                return known;
            }
            Supplier<Log.Batch> batchReader = () -> new Log.Batch(log.get(), Optional.empty());
            Optional<Log.Batch> answer = readCoalescer.read(
                    at, from, limit, Duration.ZERO, notificationCount(at), () -> readLog(at, from, batchReader));
            if (answer.isPresent()) {
                return answer.get().records();
            }
        }
    }

    /** Reads and caches the records that are due. Concurrent readers with the same delay share one query. */
    Log.Batch readDue(StreamPartition at, long from, int limit, Duration delay, Supplier<Log.Batch> log) {
        return readCoalescer
                .read(at, from, limit, delay, notificationCount(at), () -> readLog(at, from, log))
                .orElseGet(log);
    }

    private synchronized long notificationCount(StreamPartition at) {
        return cachedPartition(at).notificationCount;
    }

    private Log.Batch readLog(StreamPartition at, long from, Supplier<Log.Batch> log) {
        long notificationCount;
        long asOf;
        synchronized (this) {
            notificationCount = cachedPartition(at).notificationCount;
            asOf = clearCount;
        }
        Log.Batch read = log.get();
        synchronized (this) {
            if (asOf != clearCount) {
                // The cache was cleared during the read, so the result may be stale.
                return read;
            }
            CachedPartition partition = cachedPartition(at);
            if (read.records().isEmpty()) {
                if (partition.notificationCount == notificationCount
                        && read.dueIn().isEmpty()) {
                    partition.tail = from;
                    partition.tailAsOf = notificationCount;
                }
            } else if (readersOf(at) > 1) {
                // A single cursor never reads a record twice, so caching would not help it.
                put(at, read.records(), null);
            }
        }
        return read;
    }

    /**
     * Returns whether the records are cached from one run of the local relay. The log then held all of them at once, so a
     * server crash cannot have undone one without undoing the later ones.
     */
    public synchronized boolean isOneRun(StreamPartition at, List<LogRecord> records) {
        Set<Object> runs = new HashSet<>();
        for (LogRecord record : records) {
            Map.Entry<Long, CachedBatch> entry = cachedPartition(at).batches.floorEntry(record.position());
            if (entry == null
                    || entry.getValue().run() == null
                    || !entry.getValue().contains(record)) {
                return false;
            }
            runs.add(entry.getValue().run());
        }
        return runs.size() == 1;
    }

    /** Returns whether two records of one position come from the same publication. */
    public static boolean isSame(LogRecord one, LogRecord other) {
        return one.event().id().equals(other.event().id()) && one.committedAt().equals(other.committedAt());
    }

    synchronized boolean hasRecords(StreamPartition at) {
        return !cachedPartition(at).batches.isEmpty();
    }

    /** Returns the number of registered readers. */
    public int cursors() {
        return readers.size();
    }

    private long readersOf(StreamPartition at) {
        return readers.stream()
                .filter(cacheReader -> cacheReader.partition().equals(at))
                .count();
    }

    /** Returns whether {@code position} is the current tail, and if so notes that a reader is waiting there. */
    private synchronized boolean awaits(StreamPartition at, long position) {
        CachedPartition partition = cachedPartition(at);
        boolean tail = partition.tail == position && partition.tailAsOf == partition.notificationCount;
        partition.awaited |= tail;
        return tail;
    }

    /** Returns how often the cache was cleared, for {@link #clearOnce}. */
    public synchronized long clearCount() {
        return clearCount;
    }

    /**
     * Clears the cache, unless it was cleared since {@code asOf}. One event invalidates all cursors at once; if each
     * cleared what the others had just reloaded, each would query the log separately.
     *
     * @param asOf the value of {@link #clearCount} when the invalidation was requested
     */
    synchronized void clearOnce(long asOf) {
        if (asOf == clearCount) {
            clear();
        }
    }

    /** Drops all cached records and tails. */
    public synchronized void clear() {
        clearCount++;
        readCoalescer.clear();
        partitions.values().forEach(partition -> {
            partition.batches.clear();
            partition.tail = -1;
        });
        lruOrder.clear();
        bytes = 0;
    }

    /** Returns the records before the first gap. A batch must have consecutive positions. */
    public static List<LogRecord> contiguousPrefix(List<LogRecord> records) {
        for (int i = 1; i < records.size(); i++) {
            if (records.get(i).position() != records.get(i - 1).position() + 1) {
                return records.subList(0, i);
            }
        }
        return records;
    }

    /** Returns the cached records from a position on. Joins adjacent batches, because publications are often small. */
    synchronized List<LogRecord> cached(StreamPartition at, long from, int limit) {
        CachedPartition partition = cachedPartition(at);
        List<LogRecord> found = new ArrayList<>();
        long next = from;
        while (found.size() < limit) {
            Map.Entry<Long, CachedBatch> entry = partition.batches.floorEntry(next);
            if (entry == null || entry.getValue().end() <= next) {
                return found;
            }
            CachedBatch batchReader = entry.getValue();
            lruOrder.get(new BatchKey(at, batchReader.first()));
            int begin = (int) (next - batchReader.first());
            int end = Math.min(batchReader.records().size(), begin + limit - found.size());
            found.addAll(batchReader.records().subList(begin, end));
            next = batchReader.first() + end;
        }
        return found;
    }

    /** Adds the records that are not yet cached. */
    private void put(StreamPartition at, List<LogRecord> records, @Nullable Object run) {
        TreeMap<Long, CachedBatch> batches = cachedPartition(at).batches;
        List<LogRecord> rest = contiguousPrefix(records);
        while (!rest.isEmpty()) {
            long first = rest.getFirst().position();
            Map.Entry<Long, CachedBatch> before = batches.floorEntry(first);
            long covered =
                    before == null ? first : Math.max(first, before.getValue().end());
            Long after = batches.ceilingKey(covered);
            int begin = (int) Math.min(rest.size(), covered - first);
            int end = after == null ? rest.size() : (int) Math.min(rest.size(), after - first);
            if (begin < end) {
                List<LogRecord> part = List.copyOf(rest.subList(begin, end));
                CachedBatch batch = new CachedBatch(part, MemoryBudget.weight(part), run);
                batches.put(batch.first(), batch);
                lruOrder.put(new BatchKey(at, batch.first()), batch);
                bytes += batch.bytes();
            }
            rest = rest.subList(Math.max(begin, end), rest.size());
        }
        evict();
    }

    private void evict() {
        var oldest = lruOrder.entrySet().iterator();
        while (bytes > maxBytes && oldest.hasNext()) {
            Map.Entry<BatchKey, CachedBatch> entry = oldest.next();
            oldest.remove();
            cachedPartition(entry.getKey().partition())
                    .batches
                    .remove(entry.getKey().position());
            bytes -= entry.getValue().bytes();
        }
    }

    private CachedPartition cachedPartition(StreamPartition at) {
        return partitions.computeIfAbsent(at, p -> new CachedPartition());
    }

    private void notifyReaders(StreamPartition at, long before) {
        for (CacheReader cacheReader : readers) {
            if (cacheReader.partition().equals(at) && cacheReader.position() < before) {
                cacheReader.onLogAdvanced();
            }
        }
    }
}
