// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.ChildSpec;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.internal.delivery.BatchDelivery;
import dev.fanout.internal.delivery.ChildFilterRunner;
import dev.fanout.internal.delivery.ChildTombstoneRouter;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.ExternalDelivery;
import dev.fanout.internal.delivery.ForeignVersionDetector;
import dev.fanout.internal.delivery.OwnedPartition;
import dev.fanout.internal.delivery.ProjectionInvoker;
import dev.fanout.internal.delivery.TimeSlice;
import dev.fanout.internal.delivery.TransactionalDelivery;
import dev.fanout.internal.dispatch.CallSizePolicy;
import dev.fanout.internal.dispatch.Dispatcher;
import dev.fanout.internal.dispatch.SkippedRecords;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.failure.CallBudget;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.RetryTracker;
import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.log.PendingCacheInvalidation;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.WorkerHandle;
import dev.fanout.internal.topology.DeliveryGaps;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Store;
import dev.fanout.spi.StreamPartition;
import dev.fanout.spi.internal.GateCommits;
import java.time.Duration;
import java.util.Objects;

/**
 * The factory of a partition's {@link CursorWorker}. It gives each part the collaborators that it uses, and no part refers to it.
 *
 * @param <T> the transaction handle of the store
 */
public final class PartitionDelivery<T> {

    private final OwnedPartition partition;
    private final CursorStoreAccess<T> store;
    private final ChildRuntime<T> child;
    private final CursorContext node;
    private final CommitMode mode;
    private final CursorState cursor;
    private final PartitionReader log;
    private final CursorReporter reporter;

    public PartitionDelivery(
            Lease lease,
            Attachment attachment,
            StreamPartition source,
            CursorStoreAccess<T> store,
            ChildRuntime<T> child,
            CursorContext node) {
        int number = source.partition();
        Settings settings = node.settings();
        this.partition = new OwnedPartition(
                lease, attachment, number, store, node.leaseGuard(), node.platform(), settings, node.memoryBudget());
        this.store = store;
        this.child = child;
        this.node = node;
        this.mode = CommitMode.of(child, partition.extension(GateCommits.class) != null);
        this.cursor = new CursorState(lease, attachment, number, store.cursors(), settings.slabRecords());
        this.log = new PartitionReader(source, attachment, store, node.logCache());
        this.reporter =
                new CursorReporter(attachment, number, mode.callsProjection() ? child : null, node, cursor::position);
    }

    /** Creates the worker. Call this once. */
    public CursorWorker createWorker(WorkerHandle handle) {
        ChildSpec<T> spec = child.spec();
        Settings settings = node.settings();
        String name = partition.attachment().child();
        Duration timeout =
                Objects.requireNonNullElse(spec.timeout(), child.periodicWork().callTimeout(settings));
        ProjectionInvoker invoker = invoker(timeout);

        var backoff = new Backoff(node.platform(), settings.retryBackoff(), settings.retryBackoffCap());
        var tracker = new RetryTracker(child.childHealth(), settings, backoff, FailurePolicy.of(spec, settings));
        var retries = new PendingRetries(partition, tracker, backoff, reporter);
        var window = new Window(node.memoryBudget(), mode.target().threads(), spec.isLatestOnly());
        var crashGuard = new CrashGuard(partition, mode, window, timeout, node.runningSuspect());
        Dispatcher dispatcher = dispatcher(window, tracker, crashGuard);
        BatchDelivery delivery = delivery(invoker, dispatcher);

        var invalidation = new PendingCacheInvalidation(node.logCache());
        var scheduler = new CheckpointScheduler(name, node, handle::signal);
        var checkpointer = new CursorCheckpointer(
                partition,
                mode,
                window,
                cursor,
                log,
                scheduler,
                reporter,
                delivery::beforeCheckpoint,
                invalidation::request);

        // Events from the log and parked events share these, so that an event meets the same rules on both paths.
        var tombstones = new ChildTombstoneRouter(partition, spec, cursor, child.upcasters());
        var discarded = new DiscardedEvents(partition, cursor, window, retries);
        ChildFilterRunner filter = filter(invoker, tombstones);
        var admission = new PageAdmission(partition, window, cursor, filter, discarded, tracker, new SkippedRecords());
        var reader =
                new WindowReader(partition, log, cursor, window, dispatcher, tracker, admission, checkpointer::flush);
        var redelivery = new ParkedRedelivery(partition, cursor, window, dispatcher, filter, discarded);

        var pool = node.handlerTimes().poolLimiter().caller(name, handle::signal);
        var rates = spec.kind() == ChildSpec.Kind.QUEUE ? null : node.rateLimiter();
        var limits = new CallLimits(partition, dispatcher, rates, pool, crashGuard, invalidation);
        var executor = new CallExecutor(
                partition, spec, delivery, invoker, dispatcher, checkpointer, crashGuard, pool, reporter);
        var runner = new CallRunner(partition, mode, window, dispatcher, limits, executor, reader, scheduler, handle);
        var parking =
                new EntityParking(partition, window, dispatcher, checkpointer, crashGuard, tracker.policy(), reporter);
        var failures =
                new CursorFailures(window, dispatcher, retries, parking, reader, redelivery, tombstones, reporter);
        var loop = new DeliveryLoop(
                window,
                reader,
                redelivery,
                limits,
                runner,
                delivery,
                failures,
                retries,
                checkpointer,
                crashGuard,
                invalidation);
        return new CursorWorker(partition, node, handle, log, cursor, reporter, loop);
    }

    private ProjectionInvoker invoker(Duration timeout) {
        Attachment attachment = partition.attachment();
        String childWithGaps = DeliveryGaps.isMarked(attachment) ? attachment.declared() : null;
        var invoker = new ProjectionInvoker(node.platform(), timeout, reporter, child.incarnation(), childWithGaps);
        invoker.sendWhile(partition::isHeld, partition::mayCall);
        return invoker;
    }

    private Dispatcher dispatcher(Window window, RetryTracker tracker, CrashGuard crashGuard) {
        boolean startsSlowly = mode.callsProjection() && !child.periodicWork().limitsItsCalls();
        var sizes = new CallSizePolicy(node.memoryBudget(), startsSlowly, partition.now());
        var budget = new CallBudget(mode.target().threads(), node.settings(), partition.now());
        return new Dispatcher(window, mode.target(), sizes, budget, tracker, node.platform(), crashGuard::isIsolated);
    }

    private ChildFilterRunner filter(ProjectionInvoker invoker, ChildTombstoneRouter tombstones) {
        return new ChildFilterRunner(
                child.childFilter(),
                child.pathFilter(),
                invoker,
                partition.readsHistory(),
                child.upcasters(),
                child.forwardingTarget() != null,
                tombstones,
                child.rejectionGuard(),
                partition.slice(TimeSlice.LENGTH));
    }

    private BatchDelivery delivery(ProjectionInvoker invoker, Dispatcher dispatcher) {
        if (!mode.callsProjection()) {
            BatchDelivery.Factory queue = child.queueDeliveryFactory();
            return queue == null ? BatchDelivery.forward() : queue.create(partition, child.childFilter(), cursor);
        }
        Projection external = child.intercepted().projection();
        if (external != null) {
            Store<T> whole = store.store();
            var detector = whole == null ? null : new ForeignVersionDetector(whole, partition);
            return new ExternalDelivery(external, invoker, child.deliveryContext(), detector);
        }
        // Transactions are limited per name. A new generation has its own, so it catches up while the child's wait.
        String name = partition.attachment().child();
        var projection = Objects.requireNonNull(child.intercepted().transactional());
        Runnable onConflict = () -> {
            dispatcher.conflicted();
            reporter.conflicted();
        };
        return new TransactionalDelivery<>(
                name, projection, invoker, store.cursors(), child.deliveryContext(), child.serial(), onConflict);
    }
}
