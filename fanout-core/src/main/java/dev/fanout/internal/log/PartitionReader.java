// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.internal.runtime.BackgroundCall;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.StaleStateException;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Reads a cursor's records through the node's {@link LogCache}.
 *
 * <p>For a delayed child, only the database clock decides which records are due. The reader consults it once per read,
 * in the log query or separately for cached records. The result says when the next record is due; no later record can
 * be due earlier.
 */
public final class PartitionReader {

    private static final long VALID = -1;

    private final StreamPartition partition;
    private final Duration delay;
    private final CursorStoreAccess<?> store;
    private final LogCache logCache;
    private final ReplayedRecordMarker replayedRecordMarker;

    /** The value of {@link LogCache#clearCount} when the cursor was invalidated. */
    private final AtomicLong invalidAsOf = new AtomicLong(VALID);

    private volatile RecordSourceKind source;
    private @Nullable RecordId furthest;
    private @Nullable ReadAhead readAhead;

    /** Whether the cache may hold records that retention removed before a backfill of this child could see them. */
    private volatile boolean mayCacheRemoved;

    /** A read on another thread, with the value of {@link LogCache#clearCount} before it. */
    private record ReadAhead(long position, long clearCount, BackgroundCall<Log.Batch> call) {}

    /** Identifies a record that was read. MUST NOT keep its content, which may be erased. */
    private record RecordId(long position, UUID event, Instant committedAt) {

        static RecordId of(LogRecord record) {
            return new RecordId(record.position(), record.event().id(), record.committedAt());
        }
    }

    public PartitionReader(
            StreamPartition partition, Attachment attachment, CursorStoreAccess<?> store, LogCache logCache) {
        this.partition = partition;
        this.delay = attachment.delay();
        this.store = store;
        this.logCache = logCache;
        this.source = store.source();
        this.mayCacheRemoved = source != RecordSourceKind.HISTORY && logCache.hasRecords(partition);
        this.replayedRecordMarker = new ReplayedRecordMarker(store.cursors(), attachment, partition.partition());
    }

    /** Sets whether a server crash would be reported, so that cached records can be trusted until then. */
    public void setTrusted(boolean trusted) {
        if (source != RecordSourceKind.HISTORY) {
            source = trusted ? RecordSourceKind.LOG : RecordSourceKind.UNMONITORED_LOG;
        }
    }

    /** Records that a backfill precedes the first read, and the cache fills meanwhile. */
    public void expectBackfill() {
        mayCacheRemoved = true;
    }

    /** Records that the cursor's state and the shared cache may be ahead of the store. Thread-safe. */
    public void invalidate() {
        invalidAsOf.set(logCache.clearCount());
    }

    public boolean isInvalid() {
        return invalidAsOf.get() != VALID;
    }

    /** Forgets what was read, and clears the shared cache unless it was cleared since {@link #invalidate}. */
    public void reset() {
        logCache.clearOnce(invalidAsOf.getAndSet(VALID));
        furthest = null;
    }

    public StreamPartition partition() {
        return partition;
    }

    public int cursorsOnNode() {
        return logCache.cursors();
    }

    public RecordSourceKind source() {
        return source;
    }

    /** Reads consecutive records from a position on, at most {@code limit} records and {@code bytes} bytes. */
    public Log.Batch read(long position, int limit, int bytes) {
        Log.Batch batch =
                marked(takeReadAhead(position, limit, bytes).orElseGet(() -> readThroughCache(position, limit, bytes)));
        verify();
        store.onRead().accept(batch.records());
        RecordId last = last(batch);
        if (last != null && (furthest == null || last.position() > furthest.position())) {
            furthest = last;
        }
        return batch;
    }

    /**
     * Returns where to continue after an empty read. That is a later position only if someone has deleted the events of the
     * records before it. Needs no query at the head.
     */
    public long firstReadable(long position) {
        return store.source() == RecordSourceKind.LOG && position < logCache.surveyedHead(partition)
                ? store.storage().log().firstReadable(partition, position)
                : position;
    }

    private Log.Batch marked(Log.Batch batch) {
        return new Log.Batch(replayedRecordMarker.mark(LogCache.contiguousPrefix(batch.records())), batch.dueIn());
    }

    /**
     * Verifies that the records read earlier are still there, unless a crash would be reported. Other events may hold
     * those positions, and later events of their entities would be delivered before them.
     */
    public void verify() {
        RecordId seen = furthest;
        if (seen != null && source.needsVerification() && !isStored(seen)) {
            throw new StaleStateException("the log no longer holds what was read at position " + seen.position());
        }
    }

    /** Returns whether the stored log has no due record from a position on. */
    public boolean endsAt(long position) {
        return readLog(position, 1, 1).records().isEmpty();
    }

    /**
     * Finds the end of a page that the log no longer holds. The store verifies only one record. If a server crash
     * undid a publication between two reads, the last record is valid, but undelivered events may hold the positions of
     * the earlier page.
     */
    public Optional<LogRecord> findUndone(List<LogRecord> pageEnds) {
        if (pageEnds.size() < 2 || source.needsVerification() || logCache.isOneRun(partition, pageEnds)) {
            return Optional.empty();
        }
        boolean intact = store.storage().log().containsAll(partition, pageEnds);
        return intact
                ? Optional.empty()
                : pageEnds.stream().filter(this::isUndone).findFirst();
    }

    /** Returns whether a crash has undone a record's publication. One that retention has removed is not undone. */
    private boolean isUndone(LogRecord record) {
        List<LogRecord> stored = store.log()
                .read(partition, record.position(), 1, 1, Duration.ZERO)
                .records();
        return stored.isEmpty()
                || (stored.getFirst().position() == record.position() && !LogCache.isSame(record, stored.getFirst()));
    }

    private boolean isStored(RecordId seen) {
        RecordId stored = last(store.log().read(partition, seen.position(), 1, 1, Duration.ZERO));
        return stored != null
                && stored.event().equals(seen.event())
                && stored.committedAt().equals(seen.committedAt());
    }

    private static @Nullable RecordId last(Log.Batch batch) {
        return batch.records().isEmpty() ? null : RecordId.of(batch.records().getLast());
    }

    /** Stops verifying the records before a position. */
    public void forgetBefore(long position) {
        if (furthest != null && furthest.position() < position) {
            furthest = null;
        }
    }

    /**
     * Returns whether this reader would start with cached records that retention has removed. It MUST count those as lost: a
     * backfill, possibly on another node, did not find them in the log and may have replayed later events already.
     */
    private boolean startsAtRemoved(long position) {
        mayCacheRemoved = mayCacheRemoved
                && !logCache.cached(partition, position, 1).isEmpty()
                && store.log().read(partition, position, 1, 1, Duration.ZERO).records().stream()
                        .anyMatch(stored -> stored.position() > position);
        return mayCacheRemoved;
    }

    private Log.Batch readThroughCache(long position, int limit, int bytes) {
        if (startsAtRemoved(position)) {
            return readLog(position, limit, bytes);
        }
        if (!delay.isZero()) {
            return due(position, limit, bytes);
        }
        List<LogRecord> records = logCache.read(
                partition,
                position,
                limit,
                () -> readLog(position, limit, bytes).records());
        return new Log.Batch(within(bytes, records), Optional.empty());
    }

    /** Applies the byte limit, which the cache ignores. Always keeps the first record, as the log does. */
    private static List<LogRecord> within(int bytes, List<LogRecord> records) {
        long sum = 0;
        for (int i = 0; i < records.size(); i++) {
            sum += records.get(i).size();
            if (sum > bytes && i > 0) {
                // Copy, because a sublist would keep the other records reachable.
                return List.copyOf(records.subList(0, i));
            }
        }
        return records;
    }

    private Log.Batch due(long position, int limit, int bytes) {
        List<LogRecord> known = within(bytes, logCache.cached(partition, position, limit));
        if (known.isEmpty()) {
            return logCache.readDue(partition, position, limit, delay, () -> readLog(position, limit, bytes));
        }
        Instant published = store.storage().retention().now().minus(delay);
        List<LogRecord> due = known.stream()
                .takeWhile(one -> !one.committedAt().isAfter(published))
                .toList();
        // MUST verify against the log: a record that a crash undid was published again later, and is not due yet.
        if (!due.isEmpty() && !isStored(RecordId.of(due.getLast()))) {
            return readLog(position, limit, bytes);
        }
        return new Log.Batch(
                due,
                known.stream()
                        .skip(due.size())
                        .findFirst()
                        .map(next -> Duration.between(published, next.committedAt())));
    }

    private Log.Batch readLog(long position, int limit, int bytes) {
        return store.log().read(partition, position, limit, bytes, delay);
    }

    /**
     * Starts reading on another thread, for the next {@link #read} at that position.
     *
     * @return false for a delayed child and for the history, which must be read sequentially
     */
    public boolean readAhead(long position, int limit, int bytes, Platform platform) {
        if (!delay.isZero() || !source.canLookAhead()) {
            return false;
        }
        if (readAhead == null || readAhead.position() != position) {
            dropReadAhead();
            long clearCount = logCache.clearCount();
            readAhead = new ReadAhead(
                    position,
                    clearCount,
                    BackgroundCall.start(platform, () -> readThroughCache(position, limit, bytes)));
        }
        return true;
    }

    /** Discards the records that were read ahead. */
    public void dropReadAhead() {
        if (readAhead != null) {
            readAhead.call().cancel();
            readAhead = null;
        }
    }

    /** Waits for the records that were read ahead, and returns them if they can be used. */
    private Optional<Log.Batch> takeReadAhead(long position, int limit, int bytes) {
        ReadAhead started = readAhead;
        if (started == null || started.position() > position) {
            return Optional.empty();
        }
        if (started.position() < position) {
            dropReadAhead();
            return Optional.empty();
        }
        readAhead = null;
        List<LogRecord> records = started.call().join().records();
        // MUST discard what a clear of the cache discards: it may be erased, or undone by a server crash.
        if (started.clearCount() != logCache.clearCount() || records.isEmpty()) {
            return Optional.empty();
        }
        List<LogRecord> batch = records.size() > limit ? List.copyOf(records.subList(0, limit)) : records;
        return Optional.of(new Log.Batch(within(bytes, batch), Optional.empty()));
    }
}
