// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.storecheck;

import dev.fanout.Status.Problem;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.internal.ownership.StoreOwnership;
import dev.fanout.internal.ownership.StoreOwnership.Verdict;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.runtime.ForwardingWorker;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a partition's worker only while its database may write to the child's {@link ManagedStore}.
 *
 * <p>If the first check fails, the worker runs, but the sink refuses every write. The outage then shows as any other does. If a
 * later check fails, the last verdict stays.
 */
public final class StoreOwnerWorker extends ForwardingWorker {

    private static final Duration INTERVAL = StoreOwnership.INTERVAL;
    private static final Duration WITHOUT_VERDICT = Duration.ofSeconds(1);
    private static final Duration SHARED_FOR = Duration.ofMillis(500);
    private static final Duration WHILE_EMPTYING = Duration.ofMillis(50);

    private final String child;
    private final Supplier<Optional<ManagedStore>> managed;
    private final BooleanSupplier emptying;
    private final Storage<?> store;
    private final Duration timeout;

    private boolean isUnmanaged;
    private @Nullable StoreOwnership ownership;
    private @Nullable Verdict verdict;
    private long dueAt;

    /**
     * Wraps the worker of a partition.
     *
     * @param managed binds and returns the child's store, which may create the projection's bean
     * @param emptying whether a rebuild has yet to reset the store, which may remove the marker for a moment
     */
    public StoreOwnerWorker(
            Worker delivery,
            String child,
            Supplier<Optional<ManagedStore>> managed,
            BooleanSupplier emptying,
            Storage<?> store,
            Duration timeout) {
        super(delivery);
        this.child = child;
        this.managed = managed;
        this.emptying = emptying;
        this.store = store;
        this.timeout = timeout;
        this.dueAt = store.platform().nanoTime();
    }

    @Override
    public NextStep step() throws Exception {
        if (isUnmanaged) {
            return delivery.step();
        }
        if (emptying.getAsBoolean()) {
            return NextStep.idleFor(WHILE_EMPTYING);
        }
        if (store.platform().nanoTime() - dueAt >= 0) {
            Verdict before = verdict;
            check();
            if (ownership == null) {
                return delivery.step(); // reports a bean that cannot be created
            }
            report(before);
            Duration pause = verdict == null || verdict.isWaiting() ? WITHOUT_VERDICT : INTERVAL;
            dueAt = store.platform().nanoTime() + pause.toNanos();
        }
        NextStep next = verdict == null || verdict.mayWrite() ? delivery.step() : NextStep.idleFor(INTERVAL);
        return next.orSooner(new NextStep(Math.max(0, dueAt - store.platform().nanoTime()), true));
    }

    private void check() {
        try (CallWatchdog watchdog = CallWatchdog.unreported(store.platform(), timeout)) {
            watchdog.begin();
            try {
                ownership = managed.get().map(ManagedStore::ownership).orElse(null);
                isUnmanaged = ownership == null;
                if (ownership != null) {
                    verdict = ownership.check(store, child, verdict == null ? Duration.ZERO : SHARED_FOR);
                    // A refusal keeps the block, because calls that began without a verdict may still run.
                    if (verdict.mayWrite()) {
                        ownership.unblock(this);
                    }
                }
            } finally {
                watchdog.end();
            }
        } catch (StoreUnavailableException down) {
            throw down;
        } catch (Throwable failure) {
            if (ownership != null && verdict == null) {
                ownership.block(this, failure);
            }
        }
    }

    private void report(@Nullable Verdict before) {
        Optional<Problem> problem = verdict == null ? Optional.empty() : verdict.problem();
        if (problem.isPresent()) {
            store.lag().report(problem.get(), INTERVAL.multipliedBy(3).plus(timeout));
        } else if (verdict != null && (before == null || before.problem().isPresent())) {
            // A previous owner of the partition may have reported it.
            store.lag().resolve(ProblemKind.FOREIGN_STORE.id(), child);
        }
    }

    @Override
    public void finish() {
        try {
            delivery.finish();
        } finally {
            if (ownership != null) {
                ownership.unblock(this);
            }
        }
    }
}
