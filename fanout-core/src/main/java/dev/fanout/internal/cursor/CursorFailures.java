// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Outcome;
import dev.fanout.internal.dispatch.Call;
import dev.fanout.internal.dispatch.Dispatcher;
import dev.fanout.internal.dispatch.Slot;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.failure.ChildHealth;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.RetryTracker;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.spi.Cursors.Blocked;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Store;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Deals with the calls of a partition that have failed. Depending on the {@link FailurePolicy}, it pauses the partition,
 * lets the entity wait for a retry, or parks it.
 */
final class CursorFailures {

    private final PartitionDelivery<?> delivery;
    private final Window window;
    private final Dispatcher dispatcher;
    private final RetryTracker retryTracker;
    private final WindowReader reader;
    private final ParkedRedelivery redelivery;
    private final CursorCheckpointer<?> checkpointer;
    private final CursorPacer pacer;

    /** The version of the event that caused the last pause, by entity. At most one entry. */
    private Map<Long, Long> pausedBy = Map.of();

    private int pauses;
    private long seenSettled;

    CursorFailures(
            PartitionDelivery<?> delivery,
            WindowReader reader,
            ParkedRedelivery redelivery,
            CursorCheckpointer<?> checkpointer,
            CursorPacer pacer) {
        this.delivery = delivery;
        this.window = delivery.window;
        this.dispatcher = delivery.dispatcher;
        this.retryTracker = delivery.retryTracker;
        this.reader = reader;
        this.redelivery = redelivery;
        this.checkpointer = checkpointer;
        this.pacer = pacer;
    }

    /** Handles the calls that have failed since the last time, and returns whether there were any. */
    boolean handleCalls() {
        long settled = window.settledCount();
        boolean progressed = settled != seenSettled;
        seenSettled = settled;
        pauses = progressed ? 0 : pauses;
        boolean failed = false;
        for (Call.Failure call = dispatcher.takeFailed(); call != null; call = dispatcher.takeFailed()) {
            handle(call, call.outcome());
            failed = true;
        }
        if (progressed && !failed && retryTracker.size() == 0) {
            delivery.reporter.recovered();
        }
        return failed;
    }

    private void handle(Call.Failure call, Outcome failure) {
        Slot culprit = call.culprit();
        if (FailurePolicy.pausesPartition(failure)) {
            dispatcher.release(call, reader::unload);
            LogRecord record = culprit == null ? null : culprit.record();
            if (record != null && failure instanceof Outcome.Unknown && delivery.tombstoneRouter.decline(record)) {
                delivery.reporter.declined(record);
            } else if (pacer.remainingPause().isZero()) {
                pause(failure, record);
            } else {
                // Calls that overlap count as one attempt, and the pause that ends last applies.
                pacer.pause(failure, Math.max(1, pauses));
            }
        } else if (culprit == null) {
            // With several threads the call has one entity, whose events may have been erased meanwhile.
            long entity = call.call().slots().get(0).record().entityNo();
            dispatcher.release(call, delivery.threads == 1 ? () -> {} : () -> reader.evict(entity));
            delivery.reporter.failed(failure, null, delivery.cursorState.position(), Duration.ZERO);
        } else if (culprit.isRedelivery()) {
            long entity = culprit.record().entityNo();
            park(call, culprit, failure, 1, redelivery.executedRequest(entity));
        } else {
            retryOrPark(call, culprit, failure);
        }
    }

    private void retryOrPark(Call.Failure call, Slot culprit, Outcome failure) {
        LogRecord record = culprit.record();
        long entity = record.entityNo();
        long now = delivery.platform.nanoTime();
        int attempts = retryTracker.failed(record, failure, now, culprit.page()::hasSucceeded);
        boolean holdsBarrier = delivery.sealedSet >= 0 && window.ready() == 0;
        if (retryTracker.takeIfPoison(entity, now, hasTooLittleTraffic(now), holdsBarrier)) {
            park(call, culprit, failure, attempts, 0);
        } else {
            dispatcher.release(call, () -> reader.evict(entity));
            Duration pause = retryTracker.nextRetryIn(now).orElse(Duration.ZERO);
            delivery.reporter.failed(failure, record, delivery.cursorState.position(), pause, retryTracker.size() == 1);
        }
    }

    /**
     * Returns whether there is too little traffic to distinguish poison events from an outage. A rebuild cannot
     * look ahead for other entities. A new generation uses a limit of one entity: it can wait, and must not go live by
     * parking events that an outage rejected.
     */
    private boolean hasTooLittleTraffic(long now) {
        int maxEntities = delivery.attachment.isCopy() ? 1 : ChildHealth.MAX_POISON_ENTITIES;
        return retryTracker.size() + window.ready() <= maxEntities
                && (!delivery.store.source().canLookAhead() || retryTracker.rulesOutOutage(now));
    }

    /** Parks an entity, or keeps it parked. {@code request} is the number of the request that this completes, or 0. */
    private void park(Call.Failure call, Slot culprit, Outcome failure, int attempts, int request) {
        LogRecord record = culprit.record();
        Blocked blocked = new Blocked(
                record.entityNo(),
                record.event().version(),
                delivery.policy.explain(failure),
                attempts,
                request,
                !delivery.policy.isPermanent(failure),
                delivery.policy.isRetriedAutomatically(failure));
        dispatcher.release(call, () -> window.park(blocked));
        checkpointer.afterParking(() -> {
            delivery.crashGuard.parked(record);
            if (blocked.automatic()) {
                delivery.retryScheduler.parked(delivery.attachment, call.call().begun());
            }
            if (!culprit.isRedelivery()) {
                delivery.reporter.parked(record, blocked, failure);
            }
            Store<?> store = delivery.store.store();
            if (store != null) {
                delivery.reporter.gaveUpUnlessRetried(store, record, failure, culprit.isRedelivery());
            }
        });
    }

    /** Pauses the whole partition, because the projection has asked for that or the next record cannot be read. */
    NextStep pause(Outcome failure, @Nullable LogRecord record) {
        pausedBy = record == null || record.event().erased()
                ? Map.of()
                : Map.of(record.entityNo(), record.event().version());
        Duration length = pacer.pause(failure, ++pauses);
        delivery.reporter.failed(failure, record, delivery.cursorState.position(), length);
        return NextStep.after(length);
    }

    /** Returns whether an event has failed and waits for its retry, alone or with the whole partition. */
    boolean isRetrying(long entity, long version) {
        return retryTracker.hasFailed(entity, version) || pausedBy.equals(Map.of(entity, version));
    }

    /** Ends the retries and the pause that an event has caused, if any. */
    void endRetries(long entity, long version) {
        if (isRetrying(entity, version)) {
            endRetries(entity);
        }
    }

    private void endRetries(long entity) {
        retryTracker.drop(entity);
        if (pausedBy.containsKey(entity)) {
            pausedBy = Map.of();
            pacer.resume();
        }
    }

    /** Ends the retries and the pause that an erased event has caused, so that its tombstone does not wait. */
    void dropErased() {
        Map<Long, Long> failed = new HashMap<>(retryTracker.failedVersions());
        failed.putAll(pausedBy);
        if (failed.isEmpty()) {
            return;
        }
        delivery.store.erasureEvidence().erasedVersions(failed.keySet()).forEach((entity, erased) -> {
            if (failed.getOrDefault(entity, erased) < erased) {
                endRetries(entity);
            }
        });
    }
}
