// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.ChildSpec;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.delivery.BatchDelivery;
import dev.fanout.internal.delivery.ChildFilterRunner;
import dev.fanout.internal.delivery.ChildTombstoneRouter;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.ExternalDelivery;
import dev.fanout.internal.delivery.ForeignVersionDetector;
import dev.fanout.internal.delivery.ProjectionInvoker;
import dev.fanout.internal.delivery.TimeSlice;
import dev.fanout.internal.delivery.TransactionalDelivery;
import dev.fanout.internal.dispatch.CallSizePolicy;
import dev.fanout.internal.dispatch.Dispatcher;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.failure.CallBudget;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.RetryScheduler;
import dev.fanout.internal.failure.RetryTracker;
import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.log.RecordSourceKind;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.topology.DeliveryGaps;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Platform;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.GateCommits;
import dev.fanout.spi.internal.engine.SerialProjection;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The parts that filter, hold, apply and report the records of one partition. Events from the log and parked events share
 * them, so that an event meets the same rules on both paths.
 *
 * @param <T> the transaction handle of the store
 */
final class PartitionDelivery<T> {

    final Lease lease;
    final Attachment attachment;
    final ChildRuntime<T> childRuntime;
    final CursorStoreAccess<T> store;
    final Settings settings;
    final Platform platform;
    final MemoryBudget memoryBudget;
    final CursorState<T> cursorState;
    final CursorReporter reporter;
    final TimeSlice slice;
    final ProjectionInvoker invoker;
    final ChildTombstoneRouter tombstoneRouter;
    final ChildFilterRunner childFilterRunner;
    final BatchDelivery batchDelivery;
    final Backoff backoff;
    final FailurePolicy policy;
    final RetryTracker retryTracker;
    final RetryScheduler retryScheduler;
    final Window window;
    final CallSizePolicy callSizer;
    final Dispatcher dispatcher;
    final CrashGuard crashGuard;
    final DiscardedEvents discarded;
    final boolean isProjection;
    final int threads;
    final Duration timeout;

    /** Whether each transaction stores only its gate, and the cursor follows. See {@link GateCommits}. */
    final boolean commitsGates;

    /** The index of the partition set that the child reads, if a repartition has sealed it; otherwise -1. */
    volatile int sealedSet = -1;

    PartitionDelivery(
            Lease lease,
            Attachment attachment,
            int partition,
            CursorStoreAccess<T> store,
            ChildRuntime<T> child,
            CursorContext context) {
        ChildSpec<T> spec = child.spec();
        this.lease = lease;
        this.attachment = attachment;
        this.childRuntime = child;
        this.store = store;
        this.settings = context.settings();
        this.platform = context.platform();
        this.memoryBudget = context.memoryBudget();
        this.cursorState = new CursorState<>(lease, attachment, partition, store.cursors(), settings.slabRecords());
        this.policy = FailurePolicy.of(spec, settings);
        this.reporter = new CursorReporter(attachment, partition, spec, context);

        BooleanSupplier owned = () -> context.leaseGuard().holds(lease);
        BooleanSupplier mayCall = () -> context.leaseGuard().mayCall(lease);
        this.slice = new TimeSlice(platform, mayCall, TimeSlice.LENGTH);
        this.timeout =
                Objects.requireNonNullElse(spec.timeout(), child.periodicWork().callTimeout(settings));
        String childWithGaps = DeliveryGaps.isMarked(attachment) ? attachment.declared() : null;
        this.invoker = new ProjectionInvoker(platform, timeout, reporter, child.incarnation(), childWithGaps);
        invoker.sendWhile(owned, mayCall);
        Store<T> whole = store.store();
        ForeignVersionDetector detector =
                whole == null ? null : new ForeignVersionDetector(whole, store.source(), attachment, lease, owned);
        this.batchDelivery = batchDelivery(detector);
        this.tombstoneRouter =
                new ChildTombstoneRouter(lease, attachment, spec, store, cursorState, child.upcasters(), platform);
        this.childFilterRunner = new ChildFilterRunner(
                child.childFilter(),
                child.pathFilter(),
                invoker,
                store.source() == RecordSourceKind.HISTORY,
                child.upcasters(),
                child.forwardingTarget() != null,
                tombstoneRouter,
                child.rejectionGuard(),
                slice);

        this.backoff = new Backoff(platform, settings.retryBackoff(), settings.retryBackoffCap());
        this.retryTracker = new RetryTracker(child.childHealth(), settings, backoff, policy);
        this.retryScheduler = context.retryScheduler();
        boolean isIndependent =
                spec.transactional() != null && (spec.isTransactionPerEvent() || spec.concurrency() > 1);
        this.commitsGates = isIndependent
                && whole != null
                && whole.extension(GateCommits.class).isPresent();
        // In any other store, each transaction's checkpoint must follow the previous one.
        this.threads = isIndependent && !commitsGates ? 1 : spec.concurrency();
        this.window = new Window(memoryBudget, threads, child.latestOnly());
        this.discarded = new DiscardedEvents(lease, attachment, store, cursorState, window);
        this.isProjection = spec.projection() != null || spec.transactional() != null;
        long now = platform.nanoTime();
        this.callSizer = new CallSizePolicy(
                memoryBudget, isProjection && !child.periodicWork().limitsItsCalls(), now);
        Dispatcher.Target target = new Dispatcher.Target(
                threads,
                isProjection && child.deliveryContext() != null,
                spec.transactional() != null,
                spec.isTransactionPerEvent());
        this.crashGuard = new CrashGuard(lease, this, context);
        this.dispatcher = new Dispatcher(
                window,
                target,
                callSizer,
                new CallBudget(threads, settings, now),
                retryTracker,
                platform,
                crashGuard::isIsolated);
    }

    private BatchDelivery batchDelivery(@Nullable ForeignVersionDetector detector) {
        BatchDelivery.Factory queue = childRuntime.queueDeliveryFactory();
        if (queue != null) {
            return queue.create(childRuntime.childFilter(), cursorState, store, slice, platform);
        }
        if (childRuntime.forwardingTarget() != null) {
            return BatchDelivery.forward();
        }
        Projection external = childRuntime.intercepted().projection();
        if (external != null) {
            return new ExternalDelivery(external, invoker, childRuntime.deliveryContext(), detector);
        }
        // Transactions are limited per name, and a new generation must catch up while the child's own wait for the
        // switch.
        TransactionalProjection<T> projection =
                Objects.requireNonNull(childRuntime.intercepted().transactional());
        return new TransactionalDelivery<>(
                attachment.child(),
                projection,
                invoker,
                store.cursors(),
                childRuntime.deliveryContext(),
                SerialProjection.isDeclaredBy(childRuntime.spec()));
    }
}
