// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.ChildSpec;
import dev.fanout.FanoutListener;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.internal.await.WaiterRegistry;
import dev.fanout.internal.bridge.PeriodicWork;
import dev.fanout.internal.failure.ChildHealth;
import dev.fanout.internal.failure.RetryScheduler;
import dev.fanout.internal.lag.HandlerTimes;
import dev.fanout.internal.lag.PartitionFailureBuffer;
import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.runtime.PoolLimiter;
import dev.fanout.internal.runtime.TestPlatform;
import dev.fanout.internal.runtime.WarningThrottle;
import dev.fanout.internal.runtime.WorkerHandle;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.topology.EntityOrder;
import dev.fanout.internal.topology.RejectionGuard;
import dev.fanout.internal.upcast.Upcasters;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicLong;

/** Creates the worker of one partition on a {@link ListedStore}, and acts as the owner of its lease. */
final class CursorWorkerFixture implements LeaseGuard, RetryScheduler {

    static final StreamPartition PARTITION = new StreamPartition(1, 0);

    final TestPlatform platform = new TestPlatform();
    final ListedStore store = new ListedStore(platform);
    final LogCache logCache;
    final MemoryBudget memoryBudget;

    boolean holdsLease = true;
    boolean leaseLost;

    CursorWorkerFixture(Settings settings) {
        logCache = new LogCache(settings);
        memoryBudget = new MemoryBudget(settings);
    }

    CursorWorker worker(
            Settings settings, Duration delay, Projection projection, FanoutListener listener, Runnable signal) {
        ChildSpec<Object> spec = ChildSpec.<Object>named("search").of("assets").projection(projection);
        return new PartitionDelivery<>(
                        new Lease("child/search/0", 1, 1),
                        new Attachment(1, "search", "PLAIN", 1, "e", false, delay, OptionalInt.empty(), 0),
                        PARTITION,
                        CursorStoreAccess.of(store.storage()),
                        new ChildRuntime<>(
                                spec,
                                ChildFilter.ALL,
                                () -> ChildFilter.ALL,
                                RejectionGuard.NONE,
                                Upcasters.NONE,
                                new ChildHealth(),
                                null,
                                null,
                                0,
                                spec,
                                spec,
                                null,
                                PeriodicWork.NONE,
                                false,
                                true,
                                true,
                                () -> EntityOrder.NONE),
                        new CursorContext(
                                memoryBudget,
                                settings,
                                listener,
                                this,
                                new WaiterRegistry(),
                                new PartitionFailureBuffer(new WarningThrottle(platform::nanoTime)),
                                (child, why) -> {},
                                platform,
                                new AtomicLong(),
                                null,
                                new HandlerTimes(new PoolLimiter(null, platform)),
                                this,
                                null))
                .createWorker(logCache, settings, new WorkerHandle() {
                    @Override
                    public void signal() {
                        signal.run();
                    }

                    @Override
                    public void execute(Runnable task) {
                        platform.execute(task);
                    }
                });
    }

    @Override
    public void parked(Attachment attachment, long callBegun) {}

    @Override
    public void recovered(Attachment attachment, int scheduledRetries) {}

    @Override
    public boolean holds(Lease lease) {
        return holdsLease;
    }

    @Override
    public void lost(Lease lease) {
        leaseLost = true;
    }
}
