// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.internal.delivery.BatchDelivery;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.store.UnreadableException;
import java.time.Duration;

/**
 * The steps of a {@link CursorWorker}. Each step:
 *
 * <ol>
 *   <li>admits requeued events ({@link ParkedRedelivery}), due retries and new events ({@link WindowReader});
 *   <li>runs a call, or starts threads that run calls beside the following steps ({@link CallRunner});
 *   <li>decides on the calls that have failed ({@link CursorFailures});
 *   <li>checkpoints what the calls have not committed themselves ({@link CursorCheckpointer}, {@link CommitMode}).
 * </ol>
 */
record DeliveryLoop(
        Window window,
        WindowReader reader,
        ParkedRedelivery redelivery,
        CallLimits limits,
        CallRunner runner,
        BatchDelivery delivery,
        CursorFailures failures,
        PendingRetries retries,
        CursorCheckpointer checkpointer,
        CrashGuard crashGuard) {

    /** Takes a step. While a reload waits for running calls, the next follows after {@code poll}. */
    NextStep step(Duration poll) throws Exception {
        reader.wake();
        boolean wasDrained = reader.isDrained();
        if (reader.isInvalid() && !reload()) {
            return NextStep.idleFor(poll);
        }
        crashGuard.load();
        failures.order().endIfWaived();
        settle();
        if (!reader.isInvalid()) {
            redelivery.answerDiscards();
        }
        Duration pause = retries.remainingPause();
        if (!pause.isZero()) {
            checkpointer.flush();
            return NextStep.idleFor(pause);
        }
        checkpointer.verifyCursor();
        if (reader.isInvalid()) {
            return NextStep.NOW;
        }
        NextStep next = admit(wasDrained);
        // A hold empties the window, and retries are admitted only behind the reader. The held event may need one of
        // them.
        boolean awaitsRetries =
                wasDrained && !reader.isDrained() && failures.dispatcher().isHeldByJoin();
        next = awaitsRetries ? NextStep.NOW : next.orSooner(runner.run());
        boolean failed = settle();
        if (crashGuard.hasSuspects() && limits.isCurrent() && !window.isUrgent()) {
            crashGuard.review(reader.hasCaughtUp() && redelivery.isIdle());
        }
        return next.orSooner(checkpointer.nextStep())
                .orSooner(retries.nextRetryIn().map(NextStep::after).orElse(NextStep.ON_SIGNAL))
                .orSooner(delivery.runBackgroundWork())
                .orSooner(failed || !limits.isCurrent() || redelivery.hasWork() ? NextStep.NOW : NextStep.ON_SIGNAL);
    }

    private NextStep admit(boolean wasDrained) {
        try {
            if (checkpointer.delaysParking()) {
                // The stored gates are out of date until the next checkpoint.
                return NextStep.NOW;
            }
            // A join's requeued entities have a call each, but are released together. The reader MUST wait too: it
            // would park the new events of an entity that is not released yet, and other entities would pass them.
            if (failures.order().needsSeparateCalls() && redelivery.isDraining() && checkpointer.mayDelayReading()) {
                return NextStep.NOW;
            }
            checkpointer.beginReading();
            if (redelivery.hasWork()) {
                redelivery.load();
                if (window.isUrgent()) {
                    checkpointer.flush();
                }
            }
            return reader.fill(wasDrained);
        } catch (UnreadableException | OutOfMemoryError cause) {
            return failures.handleRead(cause);
        }
    }

    /** Handles failed calls and checkpoints the others. Returns whether any had failed. */
    private boolean settle() {
        boolean failed = failures.handleCalls();
        if (failed || reader.wantsMore()) {
            checkpointer.hurry();
        }
        CursorCheckpointer.Timing timing = runner.timing();
        checkpointer.store(failed && !window.isUrgent() ? CursorCheckpointer.Timing.NOW : timing);
        crashGuard.flush();
        return failed;
    }

    /** Drops the cached state, once the running calls have ended. Returns whether it did. */
    private boolean reload() {
        failures.handleCalls();
        if (!runner.isIdle()) {
            return false;
        }
        checkpointer.flush();
        checkpointer.reset();
        reader.reset();
        failures.tombstones().reset();
        redelivery.reset();
        return true;
    }

    /** Checkpoints the calls that have ended, so that the next owner repeats nothing. */
    void finish() {
        limits.close();
        try {
            failures.handleCalls();
            checkpointer.flush();
        } finally {
            crashGuard.finish();
        }
    }
}
