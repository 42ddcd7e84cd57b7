// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.storecheck;

import dev.fanout.Projection;
import dev.fanout.internal.bridge.PeriodicWork;
import dev.fanout.internal.cluster.Resource.PartitionResource;
import dev.fanout.internal.cursor.CursorContext;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.runtime.ForwardingWorker;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.ProjectionCapabilities;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@link PeriodicWork#check()} and checks {@link Projection#storeId()} between the steps of a partition's worker.
 *
 * <p>Every partition checks before its first step, so that the id is recorded before any write that could be lost. The
 * child's first partition also repeats the check, which queries the database only if the id has changed.
 */
public final class StoreCheckWorker extends ForwardingWorker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(StoreCheckWorker.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Duration WHILE_EMPTYING = Duration.ofMillis(50);

    private final Projection projection;
    private final Runnable preparation;
    private final Lease lease;
    private final Attachment attachment;
    private final boolean repeats;
    private final BooleanSupplier emptying;
    private final Storage<?> store;
    private final CursorContext context;

    private @Nullable String compared;
    private long dueAt;
    private boolean finished;
    private boolean failing;

    /**
     * Wraps the worker of a partition.
     *
     * @param projection the projection of the attachment's generation
     * @param preparation runs before each check
     * @param emptying whether a rebuild has yet to reset the store, which may change its id
     */
    public StoreCheckWorker(
            Worker delivery,
            Projection projection,
            Runnable preparation,
            Lease lease,
            PartitionResource<?> partition,
            BooleanSupplier emptying,
            Storage<?> store,
            CursorContext context) {
        super(delivery);
        this.projection = projection;
        this.preparation = preparation;
        this.lease = lease;
        this.attachment = partition.attachment();
        this.repeats = partition.partition().partition() == partition.reading().first();
        this.emptying = emptying;
        this.store = store;
        this.context = context;
        this.dueAt = context.platform().nanoTime();
    }

    /** Returns whether a declared projection overrides the method. No generation is opened for one that does not. */
    public static boolean identifiesStore(@Nullable Projection declared) {
        return declared != null && ProjectionCapabilities.overrides(declared, "storeId");
    }

    @Override
    public NextStep step() throws Exception {
        if (finished) {
            return delivery.step();
        }
        if (emptying.getAsBoolean()) {
            return NextStep.idleFor(WHILE_EMPTYING);
        }
        if (context.platform().nanoTime() - dueAt >= 0) {
            if (!context.leaseGuard().holds(lease)) {
                return NextStep.idleFor(context.settings().reconcileInterval());
            }
            check();
            dueAt = context.platform().nanoTime() + INTERVAL.toNanos();
        }
        NextStep next = delivery.step();
        long left = Math.max(0, dueAt - context.platform().nanoTime());
        return finished ? next : next.orSooner(new NextStep(left, true));
    }

    private void check() {
        Optional<String> id;
        try {
            id = readId();
        } catch (Throwable failure) {
            reportFailure(failure);
            return;
        }
        // A previous owner may have reported the failure.
        if (repeats && id.isPresent() && (failing || compared == null)) {
            store.lag().resolve(ProblemKind.STORE_UNCHECKED.id(), attachment.child());
        }
        failing = false;
        if (id.isPresent() && !id.get().equals(compared)) {
            store.rebuilds().checkStoreId(attachment, id.get());
            compared = id.get();
        }
        finished = !repeats || (id.isEmpty() && compared == null);
    }

    private Optional<String> readId() throws Exception {
        try (CallWatchdog watchdog =
                CallWatchdog.unreported(context.platform(), context.settings().handlerTimeout())) {
            watchdog.begin();
            try {
                preparation.run();
                return Objects.requireNonNull(projection.storeId(), "storeId() returned null")
                        .map(Causes::storable);
            } finally {
                watchdog.end();
            }
        }
    }

    private void reportFailure(Throwable failure) {
        if (!repeats) {
            finished = true; // the first partition keeps trying
            return;
        }
        if (!failing) {
            LOG.debug("child={} cannot check whether its store was emptied", attachment.child(), failure);
        }
        failing = true;
        var problem = ProblemKind.STORE_UNCHECKED.problem(
                attachment.child(),
                "cannot check whether the handler's target was emptied: " + FailureText.summary(failure),
                "Check the connection to the target, and the account's permissions.");
        store.lag()
                .report(
                        problem,
                        INTERVAL.multipliedBy(3).plus(context.settings().handlerTimeout()));
    }
}
