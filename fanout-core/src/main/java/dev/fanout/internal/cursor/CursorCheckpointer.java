// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.delivery.BatchDelivery.Commit;
import dev.fanout.internal.delivery.BatchDelivery.CommitBuilder;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.OwnedPartition;
import dev.fanout.internal.delivery.TimeSlice;
import dev.fanout.internal.dispatch.Call;
import dev.fanout.internal.dispatch.CheckpointContent;
import dev.fanout.internal.dispatch.Slot;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.runtime.BackgroundCall;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.GivenUp;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.EventOutcome;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Writes a cursor's checkpoints, in order and one at a time. Most are written as soon as the {@link Window} has settled
 * something. A {@link CommitMode} that defers checkpoints saves time in two ways, unless it parks or loses a record:
 *
 * <ul>
 *   <li>While more calls are ready or traffic is sustained, checkpoints are written by time ({@link CheckpointScheduler}).
 *   <li>In a backlog each is written on another thread, while the worker delivers the next batch.
 * </ul>
 *
 * <p>The worker MUST {@link #flush} before it reloads its state or releases its lease.
 */
final class CursorCheckpointer {

    private static final SanitizingLogger LOG = SanitizingLogger.of(CursorWorker.class);

    /** Lets quick calls that park or release entities share a checkpoint. The worker reads nothing meanwhile. */
    private static final long MAX_URGENT_DELAY = TimeSlice.LENGTH / 50;

    /** Replaces {@link #MAX_URGENT_DELAY} unless something has {@linkplain #hurry hurried} the checkpoint. */
    private static final long MAX_QUIET_DELAY = TimeSlice.LENGTH / 5;

    /** When a checkpoint may be written. */
    enum Timing {
        NOW,
        /** By time, if the traffic is sustained. */
        DEFERRABLE,
        /** By time, because further calls are ready. */
        DEFERRED,
        BACKGROUND
    }

    private record BackgroundWrite(CheckpointContent content, BackgroundCall<Checkpoint> call) {}

    private final OwnedPartition partition;
    private final CommitMode mode;
    private final Window window;
    private final CursorState cursor;
    private final PartitionReader log;
    private final CheckpointScheduler scheduler;
    private final CursorReporter reporter;
    private final Runnable beforeCheckpoint;
    private final List<Runnable> afterParking = new ArrayList<>();
    private @Nullable BackgroundWrite background;
    private long seenSettled;
    private long urgentFrom;
    private long readAt;
    private long acknowledgedAtDelay;
    private volatile boolean hurried;
    private boolean abandoned;

    CursorCheckpointer(
            OwnedPartition partition,
            CommitMode mode,
            Window window,
            CursorState cursor,
            PartitionReader log,
            CheckpointScheduler scheduler,
            CursorReporter reporter,
            Runnable beforeCheckpoint) {
        this.partition = partition;
        this.mode = mode;
        this.window = window;
        this.cursor = cursor;
        this.log = log;
        this.scheduler = scheduler;
        this.reporter = reporter;
        this.beforeCheckpoint = beforeCheckpoint;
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
        long now = partition.now();
        urgentFrom = window.isUrgent() ? urgentFrom : now;
        boolean mayDefer = joinBackground() && timing != Timing.NOW && defersCheckpoints();
        boolean awaitsNextCall = mayDefer && timing == Timing.DEFERRED && now - urgentFrom < delay();
        if (!window.needsCheckpoint() || (awaitsNextCall && delaysParking() && partition.mayCall())) {
            return;
        }
        if (!mayDefer || window.isUrgent()) {
            scheduler.reset();
            flush();
        } else if (timing == Timing.BACKGROUND) {
            scheduler.clear();
            CheckpointContent content = checkpointContent();
            background = new BackgroundWrite(content, BackgroundCall.start(partition.platform(), () -> write(content)));
        } else if (!scheduler.tryDefer(timing == Timing.DEFERRED, hasNews, window.hasUnsavedBatch())) {
            flush();
        }
    }

    private long delay() {
        long quietDelay = Math.min(MAX_QUIET_DELAY, scheduler.interval().toNanos());
        return hurried ? MAX_URGENT_DELAY : Math.max(MAX_URGENT_DELAY, quietDelay);
    }

    /** Returns whether the worker may make another call before it reads. Only progress allows that, so that it cannot spin. */
    boolean mayDelayReading() {
        boolean progressed = acknowledgedAtDelay != window.acknowledgedCount();
        acknowledgedAtDelay = window.acknowledgedCount();
        return progressed && partition.now() - readAt < delay() && !log.source().needsVerification();
    }

    /** Records that a call has failed, or that the worker has something to read. Thread-safe. */
    void hurry() {
        hurried = true;
    }

    /** Ends the effect of {@link #hurry}. MUST precede the reads, or a signal that arrives during them would be lost. */
    void beginReading() {
        hurried = false;
        readAt = partition.now();
    }

    private boolean defersCheckpoints() {
        return mode.defersCheckpoints()
                && !scheduler.interval().isZero()
                && !log.source().needsVerification();
    }

    /** Returns whether an urgent checkpoint may be waiting for the worker's next call. */
    boolean delaysParking() {
        return !mode.target().isConcurrent() && window.isUrgent();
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
                log.invalidate();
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
        Checkpoint checkpoint;
        try {
            checkpoint = write.call().join();
        } catch (RuntimeException | Error failure) {
            LOG.debug("partition={} a background checkpoint failed, and is written again", log.partition(), failure);
            // MUST reload even if the second write succeeds: the server may have crashed in between.
            log.invalidate();
            return false;
        }
        saved(write.content(), checkpoint);
        return true;
    }

    private CheckpointContent checkpointContent() {
        CheckpointContent content = window.checkpointContent(cursor.cursor().position(), List.of(), List.of());
        // MUST follow: a call that ends in between would be stored without its findings.
        beforeCheckpoint.run();
        return content;
    }

    private Checkpoint write(CheckpointContent content) {
        List<LogRecord> ends = content.pageEnds();
        Checkpoint checkpoint =
                mode.checkpoint(content, cursor, log.findUndone(ends).or(() -> last(ends)));
        cursor.writeWithoutCaching(checkpoint);
        report(content, checkpoint);
        return checkpoint;
    }

    /** Prepares a checkpoint of the call's events and of everything that is settled. */
    CommitBuilder prepareCheckpoint(Call call) {
        Optional<LogRecord> undone = log.findUndone(window.pageEnds(call.slots()));
        return outcomes -> {
            CheckpointContent content = window.checkpointContent(cursor.cursor().position(), call.slots(), outcomes);
            return new Commit(mode.checkpoint(content, cursor, undone.or(() -> last(content.pageEnds()))), stored -> {
                window.acknowledge(call, outcomes, Map.of());
                saved(content, stored);
                report(content, stored);
            });
        };
    }

    /** Prepares a commit of only the gate of the call's entity. Thread-safe. */
    CommitBuilder prepareGate(Call call) {
        long entity = call.slots().getFirst().record().entityNo();
        Optional<LogRecord> toVerify = window.toVerify(call, log::findUndone);
        return outcomes -> {
            long newest = call.slots().get(Math.max(0, outcomes.size() - 1)).version();
            Map<Long, Long> raised = outcomes.isEmpty() ? Map.of() : Map.of(entity, newest);
            Map<Long, Long> replaced = outcomes.isEmpty() ? Map.of() : Map.of(entity, window.gateBefore(call));
            // The checkpoint would be too late: after a crash, the next owner finds only the gate.
            Slot first = call.slots().getFirst();
            List<GivenUp> fellBack = outcomes.isEmpty() || first.fallbackCause() == null
                    ? List.of()
                    : List.of(first.givenUp(EventOutcome.State.FELL_BACK));
            Parking parking = new Parking(List.of(), List.of(), List.of(), fellBack);
            Checkpoint gate = cursor.advance(same -> same, raised, replaced, parking, List.of(), toVerify);
            return new Commit(gate, stored -> window.acknowledge(call, outcomes, stored.gates()));
        };
    }

    private void report(CheckpointContent content, Checkpoint checkpoint) {
        mode.afterCheckpoint(checkpoint);
        reporter.checkpointed(checkpoint, content.acknowledged());
        content.fallbacks()
                .forEach(slot -> reporter.fellBack(slot.record().event(), String.valueOf(slot.fallbackCause())));
    }

    private void saved(CheckpointContent content, Checkpoint checkpoint) {
        cursor.written(checkpoint, content.gates());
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

    /** Reads the stored cursor, if a crash could go unnoticed. If it differs, writes nothing more until {@link #reset}. */
    void verifyCursor() {
        if (log.source().needsVerification() && !cursor.reloadAndCompare()) {
            abandoned = true;
            log.invalidate();
        }
    }

    /** Forgets what is not stored, because the worker reloads its state. */
    void reset() {
        joinBackground();
        scheduler.clear();
        scheduler.reset();
        afterParking.clear();
        abandoned = false;
        cursor.invalidate();
    }

    /** Returns when a deferred checkpoint is due, or when to check a background write. A signal would end a linger. */
    NextStep nextStep() {
        return background == null ? scheduler.nextStep() : NextStep.idleFor(scheduler.interval());
    }

    private static Optional<LogRecord> last(List<LogRecord> pageEnds) {
        return pageEnds.isEmpty() ? Optional.empty() : Optional.of(pageEnds.getLast());
    }
}
