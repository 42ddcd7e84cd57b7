// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.spi.ForgottenException;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Log;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Platform;
import dev.fanout.spi.StreamPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Where a cursor's records come from: from this node's memory, which asks the log.
 *
 * <p>Only the database's clock knows what is due for a delay child. It is asked once, with the log or for records that are in
 * memory, and then not before the first record that was not due is: nothing behind that one can be.
 */
public final class PartitionReader {

    private final StreamPartition partition;
    private final Duration delay;
    private final Log log;
    private final LogCache logCache;
    private final ReplayMarker replayMarker;
    private final Supplier<Instant> clock;
    private final boolean isPaged;
    private volatile boolean isTrusted = true;
    private @Nullable LogRecord lastOfSlab;
    private @Nullable LogRecord furthest;

    public PartitionReader(
            StreamPartition partition, Attachment attachment, CursorStores<?> cursorStores, LogCache logCache) {
        this.partition = partition;
        this.delay = attachment.delay();
        this.log = cursorStores.log();
        this.logCache = logCache;
        this.clock = cursorStores.clock();
        this.isPaged = cursorStores.isPaged();
        this.replayMarker = new ReplayMarker(cursorStores.cursors(), attachment, partition.partition());
    }

    /** Says whether a crash of the server would be told, so that what is in memory can be believed until then. */
    public void trust(boolean told) {
        isTrusted = told;
    }

    public boolean isTrusted() {
        return isTrusted;
    }

    /** Whether nothing can be read behind the cursor's slab. */
    public boolean isPaged() {
        return isPaged;
    }

    /** Reads at most {@code limit} records and so many bytes from a position on, up to the first hole behind the first of them. */
    public Log.Slab read(long position, int limit, int bytes) {
        Log.Slab slab = marked(shared(position, limit, bytes));
        lastOfSlab = isTrusted ? null : last(slab);
        return slab;
    }

    /** Reads on behind what was read. Nothing where a record is missing: only the cursor counts what is gone, when it comes there. */
    public Log.Slab readOn(long position, int limit, int bytes) {
        Log.Slab next = marked(isTrusted ? shared(position, limit, bytes) : confirmed(position, limit, bytes));
        boolean isGone = !next.records().isEmpty() && next.records().get(0).position() > position;
        return isGone ? new Log.Slab(List.of(), Optional.empty()) : next;
    }

    private Log.Slab marked(Log.Slab slab) {
        return new Log.Slab(replayMarker.mark(LogCache.dense(slab.records())), slab.dueIn());
    }

    /**
     * MUST find what was seen before still there: after a crash that nobody told of, other events may have those positions, and later
     * ones of their entities would overtake them.
     */
    private Log.Slab confirmed(long position, int limit, int bytes) {
        Log.Slab next = stored(position, limit, bytes);
        confirm(lastOfSlab);
        confirm(furthest);
        LogRecord last = last(next);
        if (last != null && (furthest == null || last.position() > furthest.position())) {
            furthest = last;
        }
        return next;
    }

    private void confirm(@Nullable LogRecord seen) {
        if (seen != null && !isStored(seen)) {
            throw new ForgottenException("the log no longer holds what was read at position " + seen.position());
        }
    }

    private boolean isStored(LogRecord seen) {
        LogRecord there = last(log.read(partition, seen.position(), 1, 1, Duration.ZERO));
        return there != null
                && there.event().id().equals(seen.event().id())
                && there.committedAt().equals(seen.committedAt());
    }

    private static @Nullable LogRecord last(Log.Slab slab) {
        return slab.records().isEmpty()
                ? null
                : slab.records().get(slab.records().size() - 1);
    }

    /** Forgets what it has seen. */
    public void forget() {
        furthest = null;
    }

    private Log.Slab shared(long position, int limit, int bytes) {
        if (!delay.isZero()) {
            return due(position, limit, bytes);
        }
        List<LogRecord> records = logCache.read(
                partition, position, limit, () -> stored(position, limit, bytes).records());
        return new Log.Slab(within(bytes, records), Optional.empty());
    }

    /** Memory joins what it has, whatever it weighs. The first record comes in any case, as it does from the log. */
    private static List<LogRecord> within(int bytes, List<LogRecord> records) {
        long sum = 0;
        for (int i = 0; i < records.size(); i++) {
            sum += records.get(i).size();
            if (sum > bytes && i > 0) {
                // a view would keep the others alive
                return List.copyOf(records.subList(0, i));
            }
        }
        return records;
    }

    private Log.Slab due(long position, int limit, int bytes) {
        List<LogRecord> known = within(bytes, logCache.known(partition, position, limit));
        if (known.isEmpty()) {
            return logCache.readDue(partition, position, limit, delay, () -> stored(position, limit, bytes));
        }
        Instant published = clock.get().minus(delay);
        List<LogRecord> due = known.stream()
                .takeWhile(one -> !one.committedAt().isAfter(published))
                .toList();
        // MUST be held against the log: what a crash undid was published again later, and is not due yet
        if (!due.isEmpty() && !isStored(due.get(due.size() - 1))) {
            return stored(position, limit, bytes);
        }
        return new Log.Slab(
                due,
                known.stream()
                        .skip(due.size())
                        .findFirst()
                        .map(next -> Duration.between(published, next.committedAt())));
    }

    private Log.Slab stored(long position, int limit, int bytes) {
        return log.read(partition, position, limit, bytes, delay);
    }

    /** Has records read into this node's memory, on another thread. If that fails, so will whoever wants them, and say so. */
    public void ahead(long position, int limit, int bytes, Platform platform) {
        if (delay.isZero()) {
            CompletableFuture<List<LogRecord>> unused = AsyncCalls.begin(
                    platform,
                    () -> logCache.readAhead(
                            partition,
                            position,
                            () -> stored(position, limit, bytes).records()));
        }
    }
}
