// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.TimeSlice;
import dev.fanout.internal.dispatch.CheckpointContent;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.runtime.BackgroundCall;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Writes a cursor's checkpoints, in order and one at a time. Most are written as soon as the {@link Window} has settled
 * something. A projection whose calls contain no checkpoint saves time in two ways, unless it parks or loses a record:
 *
 * <ul>
 *   <li>While more calls are ready or traffic is sustained, checkpoints are written by time ({@link CheckpointScheduler}).
 *   <li>In a backlog each is written on another thread, while the worker delivers the next batch.
 * </ul>
 *
 * <p>The worker MUST {@link #flush} before it reloads its state or releases its lease.
 *
 * @param <T> the transaction handle of the store
 */
final class CursorCheckpointer<T> {

    private static final SanitizingLogger LOG = SanitizingLogger.of(CursorWorker.class);

    /** Lets quick calls that park or release entities share a checkpoint. The worker reads nothing meanwhile. */
    private static final long MAX_URGENT_DELAY = TimeSlice.LENGTH / 50;

    /** When a checkpoint may be written. */
    enum Timing {
        NOW,
        /** By time, if the traffic is sustained. */
        DEFERRABLE,
        /** By time, because further calls are ready. */
        DEFERRED,
        BACKGROUND
    }

    private record BackgroundWrite(CheckpointContent content, BackgroundCall<Advance> call) {}

    private final PartitionDelivery<T> delivery;
    private final Window window;
    private final CursorState<T> cursorState;
    private final CheckpointScheduler scheduler;
    private final LogCache logCache;
    private final PartitionReader log;
    private final Runnable invalidate;
    private final List<Runnable> afterParking = new ArrayList<>();
    private @Nullable BackgroundWrite background;
    private long seenSettled;
    private long urgentFrom;
    private boolean abandoned;

    /**
     * Creates the checkpointer of one partition.
     *
     * @param invalidate makes the worker reload its state before it starts another call
     */
    CursorCheckpointer(
            PartitionDelivery<T> delivery,
            CheckpointScheduler scheduler,
            LogCache logCache,
            PartitionReader log,
            Runnable invalidate) {
        this.delivery = delivery;
        this.window = delivery.window;
        this.cursorState = delivery.cursorState;
        this.scheduler = scheduler;
        this.logCache = logCache;
        this.log = log;
        this.invalidate = invalidate;
    }

    /** Writes what the window has settled, or defers it. */
    void store(Timing timing) {
        long settled = window.settledCount();
        boolean hasNews = settled != seenSettled;
        seenSettled = settled;
        BackgroundWrite write = background;
        if (write != null && !hasNews && timing != Timing.NOW && !write.call().isDone() && !window.isUrgent()) {
            return;
        }
        long now = delivery.platform.nanoTime();
        urgentFrom = window.isUrgent() ? urgentFrom : now;
        boolean mayBatch = timing == Timing.DEFERRED && delivery.threads == 1 && now - urgentFrom < MAX_URGENT_DELAY;
        boolean deferrable = joinBackground()
                && timing != Timing.NOW
                && (delivery.childRuntime.spec().projection() != null || delivery.commitsGates)
                && !scheduler.interval().isZero()
                && !log.source().needsVerification()
                && (!window.isUrgent() || (mayBatch && delivery.slice.mayStart()));
        if (!window.needsCheckpoint() || (deferrable && window.isUrgent())) {
            return;
        }
        if (!deferrable) {
            scheduler.reset();
            flush();
        } else if (timing == Timing.BACKGROUND) {
            scheduler.clear();
            CheckpointContent content = checkpointContent();
            background = new BackgroundWrite(content, BackgroundCall.start(delivery.platform, () -> write(content)));
        } else {
            boolean sustained =
                    (hasNews && timing == Timing.DEFERRABLE) ? scheduler.recordBatch() : scheduler.isDeferring();
            if (!(sustained || timing == Timing.DEFERRED) || window.hasUnsavedBatch() || !scheduler.tryDefer()) {
                flush();
            }
        }
    }

    /** Returns once everything that is settled is stored. If the write fails, the worker reloads its state. */
    void flush() {
        joinBackground();
        scheduler.clear();
        if (window.needsCheckpoint() && !abandoned) {
            CheckpointContent content = checkpointContent();
            try {
                saved(content, write(content));
            } catch (RuntimeException | Error failure) {
                // A fenced write is repeated at the end, to record the calls that have run meanwhile.
                abandoned = !(failure instanceof StoreUnavailableException || failure instanceof FencedException);
                invalidate.run();
                throw failure;
            }
        }
    }

    /**
     * Waits for the background write, if there is one. The records of a failed one stay unsaved, and are written together
     * with the batch delivered meanwhile: if the attachment has ended, its successor needs the gates of both.
     *
     * @return false if the write failed
     */
    private boolean joinBackground() {
        BackgroundWrite write = background;
        if (write == null) {
            return true;
        }
        background = null;
        Advance checkpoint;
        try {
            checkpoint = write.call().join();
        } catch (RuntimeException | Error failure) {
            LOG.debug("partition={} a background checkpoint failed, and is written again", log.partition(), failure);
            // MUST reload even if the second write succeeds: the server may have crashed in between.
            invalidate.run();
            return false;
        }
        saved(write.content(), checkpoint);
        return true;
    }

    private CheckpointContent checkpointContent() {
        CheckpointContent content =
                window.checkpointContent(cursorState.cursor().position(), List.of(), List.of());
        // MUST follow: a call that ends in between would be stored without its findings.
        delivery.batchDelivery.beforeCheckpoint();
        return content;
    }

    private Advance write(CheckpointContent content) {
        List<LogRecord> ends = content.pageEnds();
        Advance checkpoint = build(content, findUndone(ends).or(() -> last(ends)));
        cursorState.writeWithoutCaching(checkpoint);
        report(content, checkpoint);
        return checkpoint;
    }

    /** Builds a checkpoint without a query. */
    Advance build(CheckpointContent content, Optional<LogRecord> toVerify) {
        return delivery.commitsGates
                ? content.toConfirmingAdvance(cursorState, toVerify)
                : content.toAdvance(cursorState, delivery.childRuntime.forwarded(content.acknowledged()), toVerify);
    }

    /** Records a checkpoint that a delivery has committed in its own transaction. */
    void committed(CheckpointContent content, Advance checkpoint) {
        saved(content, checkpoint);
        report(content, checkpoint);
    }

    private void report(CheckpointContent content, Advance checkpoint) {
        ForwardingTarget stream = delivery.childRuntime.forwardingTarget();
        if (stream != null && !checkpoint.forwarded().isEmpty()) {
            stream.written().run();
        }
        delivery.reporter.checkpointed(checkpoint, content.acknowledged());
    }

    private void saved(CheckpointContent content, Advance checkpoint) {
        cursorState.written(checkpoint, content.gates());
        window.saved(content);
        if (!content.parking().blocked().isEmpty()) {
            List<Runnable> actions = List.copyOf(afterParking);
            afterParking.clear();
            actions.forEach(Runnable::run);
        }
    }

    /** Runs an action once the entities that the window has parked are stored. */
    void afterParking(Runnable action) {
        afterParking.add(action);
    }

    /** Writes nothing more until {@link #discard}, because the store has contradicted the cached state. */
    void abandon() {
        abandoned = true;
    }

    /** Forgets what is not stored, because the worker reloads its state. */
    void discard() {
        joinBackground();
        scheduler.clear();
        scheduler.reset();
        afterParking.clear();
        abandoned = false;
    }

    /** Returns when a deferred checkpoint is due, or when to check a background write. A signal would end a linger. */
    NextStep nextStep() {
        return background == null ? scheduler.nextStep() : NextStep.idleFor(scheduler.interval());
    }

    static Optional<LogRecord> last(List<LogRecord> pageEnds) {
        return pageEnds.isEmpty() ? Optional.empty() : Optional.of(pageEnds.get(pageEnds.size() - 1));
    }

    /**
     * Finds the end of an earlier page that the log no longer holds. The store verifies only one record. If a server crash
     * undid a publication between two reads, the last record is valid, but undelivered events may hold the positions of
     * the earlier page.
     */
    Optional<LogRecord> findUndone(List<LogRecord> pageEnds) {
        if (pageEnds.size() < 2 || log.source().needsVerification() || logCache.isOneRun(log.partition(), pageEnds)) {
            return Optional.empty();
        }
        List<LogRecord> earlier = pageEnds.subList(0, pageEnds.size() - 1);
        if (delivery.store
                .logProbes()
                .filter(probes -> probes.containsAll(log.partition(), earlier))
                .isPresent()) {
            return Optional.empty();
        }
        return earlier.stream().filter(log::isUndone).findFirst();
    }
}
