// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.DeliveryContext;
import dev.fanout.StoreUnavailableException;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.runtime.ContextCalls;
import dev.fanout.spi.Cursors;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.ForgottenException;
import dev.fanout.spi.internal.engine.SerialDelivery;
import dev.fanout.spi.internal.engine.SharedTransaction;
import dev.fanout.spi.internal.engine.TimedDelivery;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Delivers events atomically, in the transaction that writes the checkpoint or their gate.
 *
 * <p>If the {@link TimeSlice} ends between two events, or a {@link SharedTransaction} takes no further event, the
 * transaction commits those that were applied. A lock conflict is no failure: the events are delivered again, singly.
 *
 * <p>A failure may surface only after the projection has returned: a deferred constraint fails at commit, or the
 * projection aborted the transaction, made it read-only or ended it. That counts as a failure of the whole call. A
 * checkpoint that cannot be written at all has the same symptom, so this class first writes a checkpoint without the
 * events. If that fails too, the failure belongs to the worker and not to the events.
 *
 * <p>A lost connection is not attributed to the events either, unless the store reports that the delivery caused it.
 *
 * @param <T> the transaction handle of the store
 * @param context opened around the transaction; all events of a batch then have one tenant
 * @param serial whether each transaction is a {@link SerialDelivery}
 */
public record TransactionalDelivery<T>(
        String child,
        TransactionalProjection<T> projection,
        ProjectionInvoker invoker,
        Cursors<T> cursors,
        @Nullable DeliveryContext context,
        boolean serial)
        implements BatchDelivery {

    @Override
    public DeliveryResult deliver(Batch batch) throws Exception {
        if (context == null) {
            return new Attempt(batch).run();
        }
        AutoCloseable opened;
        try {
            opened = ContextCalls.open(
                    context, batch.records().get(0).event().entity().tenant());
        } catch (Throwable failure) {
            return DeliveryResult.failed(failure);
        }
        return ContextCalls.callAndClose(opened, new Attempt(batch)::run);
    }

    /** One transaction. */
    private final class Attempt {
        private final Batch batch;
        private DeliveryResult result = DeliveryResult.NOT_CALLED;
        private @Nullable Advance checkpoint;

        Attempt(Batch batch) {
            this.batch = batch;
        }

        DeliveryResult run() throws Exception {
            batch.prepareCheckpoint();
            boolean committed;
            try {
                Cursors.Delivery<T> work =
                        serial ? new SerialDelivery<T>(this::apply, batch.slice()::mayStart) : this::apply;
                committed = cursors.advance(child, new TimedDelivery<>(work, invoker.timeout));
            } catch (StoreUnavailableException | FencedException | ForgottenException known) {
                throw known;
            } catch (RuntimeException failure) {
                if (checkpoint == null) {
                    throw failure;
                }
                verifyCheckpointWritable(failure);
                return DeliveryResult.failed(failure);
            }
            if (committed && checkpoint != null) {
                batch.committed(checkpoint);
            } else if (checkpoint != null) {
                batch.conflicted();
            }
            return committed || result.failure() != null ? result : DeliveryResult.NOT_CALLED;
        }

        private @Nullable Advance apply(T tx) throws Exception {
            // The wait for the connection may have been long.
            if (!batch.slice().mayStart()) {
                return null;
            }
            ProjectionInvoker.ProjectionCall call = some -> projection.apply(some, tx);
            ProjectionInvoker.Scope scope = new ProjectionInvoker.Scope(batch::attempt, (event, stored) -> {});
            result = batch.isPerEvent()
                    ? new EventLoop(invoker, call, null, batch).runIn(tx, scope)
                    : invoker.call(batch.events(), call, scope, batch::elapsedNanos);
            if (tx instanceof SharedTransaction shared && shared.hasConflict()) {
                result = DeliveryResult.NOT_CALLED;
                batch.conflicted();
            } else if (result.failure() == null) {
                checkpoint = batch.checkpoint(result.outcomes());
            }
            return checkpoint;
        }

        /** Writes a checkpoint without the events. Throws if that fails too, since the events are then not the cause. */
        private void verifyCheckpointWritable(RuntimeException lateFailure) {
            try {
                Advance withoutEvents = batch.checkpoint(List.of());
                cursors.advance(withoutEvents);
                batch.committed(withoutEvents);
            } catch (StoreUnavailableException | FencedException | ForgottenException known) {
                throw known;
            } catch (RuntimeException checkpointFailure) {
                lateFailure.addSuppressed(checkpointFailure);
                throw lateFailure;
            }
        }
    }
}
