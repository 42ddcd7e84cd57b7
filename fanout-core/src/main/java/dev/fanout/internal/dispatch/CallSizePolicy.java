// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.internal.delivery.BatchSizer;
import dev.fanout.internal.delivery.DeliveryResult;
import dev.fanout.internal.delivery.TimeSlice;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.log.MemoryBudget;
import java.time.Duration;

/**
 * Chooses how many events a call gets. Not thread-safe.
 *
 * <ul>
 *   <li>A handler of single events is stopped by time, so it may get a whole batch.
 *   <li>A handler of batches cannot be stopped, so {@link BatchSizer} predicts its speed.
 *   <li>A slow handler that tenants share gets small calls ({@link TenantTurnSize}), so that they can take turns.
 *   <li>A failure halves the size. If the failure has undone other events too, calls get one event for twice the wasted
 *       time, which finds the culprit. The size then grows fourfold with each success. A failing tenant's first attempts
 *       are sized by {@link ReadyQueue}, and their failures do not count here.
 * </ul>
 */
public final class CallSizePolicy {

    private static final int FIRST_CALL = 8;
    private static final int FIRST_CALL_OF_ENGINE = 512;

    /** A handler is slow if a full batch would take longer than this. */
    private static final long SLOW_BATCH_NANOS = Duration.ofMillis(100).toNanos();

    private final MemoryBudget memoryBudget;
    private final BatchSizer batches;
    private final TenantTurnSize shared = new TenantTurnSize();
    private int afterFailure = Integer.MAX_VALUE;
    private long singlyUntil;
    private int maxBatch = Integer.MAX_VALUE;
    private volatile long nanosPerEvent;

    /** Creates a sizer. Application code of unknown speed {@code startsSlowly}. */
    public CallSizePolicy(MemoryBudget memoryBudget, boolean startsSlowly, long now) {
        this.memoryBudget = memoryBudget;
        this.batches = new BatchSizer(memoryBudget, startsSlowly ? FIRST_CALL : FIRST_CALL_OF_ENGINE, 8);
        this.singlyUntil = now;
    }

    /** Returns whether the last call shows the handler to be slow. Any thread may call this. */
    boolean isSlow() {
        return nanosPerEvent > SLOW_BATCH_NANOS / memoryBudget.maxBatchRecords();
    }

    int events(boolean perEvent, boolean isShared) {
        int events = Math.min(
                afterFailure, perEvent ? memoryBudget.maxBatchRecords() : Math.min(maxBatch, batches.records()));
        return isShared ? Math.min(events, shared.size()) : events;
    }

    /** Gives a handler of batches at most so many events per call from now on. */
    public void limitBatches(int events) {
        maxBatch = events;
    }

    int bytes() {
        return memoryBudget.maxBatchBytes();
    }

    /** Makes the next call single after a lock conflict, so that the partition advances however long it waits for its turn. */
    void conflicted() {
        afterFailure = 1;
    }

    /** Records a call that got {@code events}, of which it has settled {@code settled}. */
    void record(int events, int settled, DeliveryResult result, long begun, long now) {
        long nanos = now - begun;
        if (settled > 0 && result.failure() == null) {
            nanosPerEvent = nanos / settled;
            shared.recordDuration(events, settled, nanos);
            batches.recordDuration(settled, nanos);
            if (settled >= afterFailure && now - singlyUntil >= 0) {
                afterFailure = (int) Math.min(Integer.MAX_VALUE, 4L * afterFailure);
            }
        } else if (result.failure() != null && events > 1) {
            // A fast failure says nothing about the duration of a success.
            if (nanos > TimeSlice.LENGTH) {
                batches.recordDuration(events, nanos);
            }
            if (!FailurePolicy.pausesPartition(result.failure())) {
                boolean undone = result.failedAsWhole() || settled < result.acknowledged();
                afterFailure = undone ? 1 : events / 2;
                singlyUntil = undone ? now + 2 * nanos + 1 : now;
            }
        }
    }
}
