// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.DeliveryContext;
import dev.fanout.Status.Problem;
import dev.fanout.StoreUnavailableException;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.handler.SharedTransaction;
import dev.fanout.internal.runtime.ContextCalls;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.DeliveryTransaction;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.StaleStateException;
import java.util.List;
import java.util.function.Supplier;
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
 * @param serial whether each transaction waits for the child's others, in all processes
 * @param onConflict records that events could not share a transaction
 * @param warning supplies the problem that the next transaction stores, if any
 */
public record TransactionalDelivery<T>(
        String child,
        TransactionalProjection<T> projection,
        ProjectionInvoker invoker,
        Cursors<T> cursors,
        @Nullable DeliveryContext context,
        boolean serial,
        Runnable onConflict,
        Supplier<@Nullable Problem> warning)
        implements BatchDelivery {

    @Override
    public DeliveryResult deliver(Batch batch) throws Exception {
        String tenant = batch.records().getFirst().event().entity().tenant();
        AutoCloseable opened;
        try {
            opened = context == null ? () -> {} : ContextCalls.open(context, tenant);
        } catch (Throwable failure) {
            return DeliveryResult.failed(failure);
        }
        return ContextCalls.callAndClose(opened, new Attempt(batch)::run);
    }

    /** One transaction. */
    private final class Attempt {
        private final Batch batch;
        private DeliveryResult result = DeliveryResult.NOT_CALLED;
        private @Nullable Commit commit;

        Attempt(Batch batch) {
            this.batch = batch;
        }

        DeliveryResult run() throws Exception {
            CommitBuilder commits = batch.prepareCommit().get();
            boolean committed;
            try {
                Cursors.Delivery<T> work = tx -> apply(tx, commits);
                committed = cursors.advance(
                        child,
                        new DeliveryTransaction<>(
                                work, invoker.timeout, serial, batch.slice()::mayStart, warning.get()));
            } catch (StoreUnavailableException | FencedException | StaleStateException known) {
                throw known;
            } catch (RuntimeException failure) {
                if (commit == null) {
                    throw failure;
                }
                verifyCheckpointWritable(commits, failure);
                return DeliveryResult.failed(failure);
            }
            if (committed && commit != null) {
                commit.onCommit().accept(commit.advance());
            } else if (commit != null) {
                onConflict.run();
            }
            return committed || result.failure() != null ? result : DeliveryResult.NOT_CALLED;
        }

        private @Nullable Checkpoint apply(T tx, CommitBuilder commits) throws Exception {
            // The wait for the connection may have been long.
            if (!batch.slice().mayStart()) {
                return null;
            }
            ProjectionInvoker.ProjectionCall call = some -> projection.apply(some, tx);
            ProjectionInvoker.Scope scope = new ProjectionInvoker.Scope(batch.attempts(), (event, stored) -> {});
            result = batch.isPerEvent()
                    ? new EventLoop(invoker, call, null, batch).runIn(tx, scope)
                    : invoker.call(batch.events(), call, scope, batch.clock());
            if (tx instanceof SharedTransaction shared && shared.hasConflict()) {
                result = DeliveryResult.NOT_CALLED;
                onConflict.run();
            } else if (result.failure() == null) {
                commit = commits.build(result.outcomes());
            }
            return commit == null ? null : commit.advance();
        }

        /** Writes a checkpoint without the events. Throws if that fails too, since the events are then not the cause. */
        private void verifyCheckpointWritable(CommitBuilder commits, RuntimeException lateFailure) {
            try {
                Commit withoutEvents = commits.build(List.of());
                cursors.advance(withoutEvents.advance());
                withoutEvents.onCommit().accept(withoutEvents.advance());
            } catch (StoreUnavailableException | FencedException | StaleStateException known) {
                throw known;
            } catch (RuntimeException checkpointFailure) {
                lateFailure.addSuppressed(checkpointFailure);
                throw lateFailure;
            }
        }
    }
}
