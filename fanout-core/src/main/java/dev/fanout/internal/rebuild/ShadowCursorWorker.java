// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.internal.cursor.ChildRuntime;
import dev.fanout.internal.cursor.CursorContext;
import dev.fanout.internal.cursor.CursorWorker;
import dev.fanout.internal.cursor.PartitionDelivery;
import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.log.RecordSource;
import dev.fanout.internal.runtime.ForwardingWorker;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.runtime.WorkerHandle;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Log.Batch;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Runs the cursor of a generation that is not serving yet. It trails the serving generation's cursor and never passes
 * it. Its events are therefore all replays, whose once-only side effects have already run, and events that the child
 * has not received are still new after the switch.
 */
final class ShadowCursorWorker extends ForwardingWorker {

    private static final long POLL_INTERVAL = Duration.ofMillis(100).toNanos();

    private static final long REQUEST_POLL_INTERVAL = Duration.ofSeconds(1).toNanos();

    private final CursorWorker worker;
    private final LogCache logCache;
    private final Platform platform;
    private long requestsPolledAt;

    private ShadowCursorWorker(CursorWorker worker, LogCache logCache, Platform platform) {
        super(worker);
        this.platform = platform;
        this.requestsPolledAt = platform.nanoTime();
        this.worker = worker;
        this.logCache = logCache;
    }

    /** Creates the cursor of a generation that is backfilled but not serving yet. */
    static <T> Worker of(
            PartitionBackfill.BackfillTarget backfillTarget,
            Storage<T> store,
            ChildRuntime<T> childRuntime,
            CursorContext cursorContext,
            WorkerHandle handle) {
        LogCache logCache = new LogCache(cursorContext.settings());
        RecordSource log = new TrailingLog(
                store.log(),
                store.cursors(),
                backfillTarget.serving(),
                backfillTarget.rebuild().effects());
        CursorWorker worker = new PartitionDelivery<>(
                        backfillTarget.lease(),
                        backfillTarget.attachment(),
                        backfillTarget.partition(),
                        CursorStoreAccess.of(store).paged(log, store.cursors()),
                        childRuntime,
                        cursorContext)
                .createWorker(logCache, cursorContext.settings(), handle);
        return new ShadowCursorWorker(worker, logCache, cursorContext.platform());
    }

    /** Polls, because nothing signals this worker when the serving cursor advances or a requeue is requested. */
    @Override
    public NextStep step() throws Exception {
        if (platform.nanoTime() - requestsPolledAt >= REQUEST_POLL_INTERVAL) {
            requestsPolledAt = platform.nanoTime();
            worker.parkedRequestArrived();
        }
        logCache.clear();
        NextStep nextStep = worker.step();
        return nextStep.nanos() > POLL_INTERVAL ? new NextStep(POLL_INTERVAL, nextStep.idle()) : nextStep;
    }

    /** The log, truncated at the serving generation's cursor. */
    private record TrailingLog(Log log, Cursors<?> cursors, Attachment serving, boolean effects)
            implements RecordSource {

        @Override
        public Batch read(StreamPartition partition, long from, int limit, long bytes, Duration delay) {
            long end = cursors.cursor(serving, partition.partition()).position();
            if (from >= end) {
                return new Batch(List.of(), Optional.empty());
            }
            List<LogRecord> records = log.read(partition, from, (int) Math.min(limit, end - from), bytes, delay)
                    .records();
            return new Batch(
                    effects
                            ? records
                            : records.stream().map(LogRecord::asReplayed).toList(),
                    Optional.empty());
        }
    }
}
