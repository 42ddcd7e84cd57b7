// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.internal.await.WaiterRegistry;
import dev.fanout.internal.runtime.Deadline;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.store.Platform;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a cursor writes a deferred checkpoint. Traffic counts as sustained after
 * {@value #SUSTAINED} consecutive batches, each within half a checkpoint interval of the one before. Sporadic events
 * and short bursts are checkpointed immediately.
 *
 * <p>A deferred checkpoint is due after the interval, and as soon as a
 * caller waits for the child. {@code docs/models/await.py} checks that no waiter depends on the interval.
 */
final class CheckpointScheduler {

    private static final int SUSTAINED = 8;

    private final String child;
    private final Duration interval;
    private final WaiterRegistry waiterRegistry;
    private final Platform platform;
    private final Runnable onWait;

    private int streak;
    private long lastBatchAt;
    private volatile @Nullable Deadline deadline;

    /** Set by a waiter's thread. Stays set if the waiter leaves, so that a caller that polls sees progress too. */
    private volatile boolean awaited;

    /** Creates the scheduler of one partition. Running {@code signal} requests a step. */
    CheckpointScheduler(String child, CursorContext context, Runnable signal) {
        this.child = child;
        this.interval = context.settings().checkpointInterval();
        this.waiterRegistry = context.waiterRegistry();
        this.platform = context.platform();
        this.onWait = () -> {
            awaited = true;
            signal.run();
        };
    }

    Duration interval() {
        return interval;
    }

    /** Makes the next batches checkpoint immediately, until the traffic has proved sustained again. */
    void reset() {
        streak = 0;
    }

    /** Returns whether the checkpoint may stay pending, and starts the interval if it is new. A full one never does. */
    boolean tryDefer(boolean callsReady, boolean hasNewBatch, boolean isFull) {
        if (hasNewBatch && !callsReady) {
            long now = platform.nanoTime();
            streak = now - lastBatchAt < interval.toNanos() / 2 ? Math.min(streak + 1, SUSTAINED) : 0;
            lastBatchAt = now;
        }
        if (isFull || !(callsReady || (hasNewBatch ? streak == SUSTAINED : isDeferring()))) {
            return false;
        }
        if (deadline == null) {
            deadline = new Deadline(platform.nanoTime(), interval);
            if (!waiterRegistry.onNextWait(child, onWait)) {
                awaited = true;
            }
        }
        return nextStep().nanos() != 0;
    }

    /** Returns whether a checkpoint is deferred. Any thread may call this. */
    boolean isDeferring() {
        return deadline != null;
    }

    /** Returns when the deferred checkpoint is due, if there is one. */
    NextStep nextStep() {
        Deadline current = deadline;
        if (current == null) {
            return new NextStep(Long.MAX_VALUE, true);
        }
        return NextStep.idleFor(awaited ? Duration.ZERO : current.remaining(platform.nanoTime()));
    }

    /** Records that no checkpoint is pending any more. */
    void clear() {
        if (deadline == null) {
            return;
        }
        deadline = null;
        waiterRegistry.cancelOnNextWait(child, onWait);
        if (awaited) {
            // More waiters are likely to follow.
            awaited = false;
            reset();
        }
    }
}
