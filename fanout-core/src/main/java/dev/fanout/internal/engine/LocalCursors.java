// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.internal.bridge.PeriodicWork;
import dev.fanout.internal.cluster.PromotionWitness;
import dev.fanout.internal.cluster.Resource;
import dev.fanout.internal.cursor.BarrierWorker;
import dev.fanout.internal.cursor.ChildRuntime;
import dev.fanout.internal.cursor.CursorContext;
import dev.fanout.internal.cursor.CursorWorker;
import dev.fanout.internal.cursor.PartitionDelivery;
import dev.fanout.internal.cursor.PeriodicWorker;
import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.rebuild.RebuildWorkerFactory;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.runtime.WorkerHandle;
import dev.fanout.internal.runtime.WorkerRunner;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases.Asked;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.StreamPartition;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Creates the cursor workers of the partitions that this node owns, and holds the caches that they share. */
final class LocalCursors<T> {

    private final NodeContext<T> node;
    private final CursorStoreAccess<T> cursorStoreAccess;
    private final ChildRuntimeCache<T> childRuntimeCache;
    private final RebuildWorkerFactory<T> rebuilds;
    private final PromotionWitness witness;
    private final Map<String, CursorWorker> cursors = new ConcurrentHashMap<>();
    private final Map<String, PeriodicWorker> periodicWorkers = new ConcurrentHashMap<>();
    private final CursorContext context;
    private volatile LogCache logCache;
    private volatile boolean listening;

    LocalCursors(
            NodeContext<T> node,
            ChildRuntimeCache<T> childRuntimeCache,
            RebuildWorkerFactory<T> rebuilds,
            CursorContext context) {
        this.node = node;
        this.cursorStoreAccess = CursorStoreAccess.of(node.store());
        this.childRuntimeCache = childRuntimeCache;
        this.rebuilds = rebuilds;
        this.witness = new PromotionWitness(node.store().promotions().orElse(null));
        this.context = context;
        this.logCache = new LogCache(context.settings());
    }

    WorkerRunner begin(Lease lease, Resource.PartitionResource<T> child) {
        if (child.isWaiting()) {
            // MUST NOT create a cursor: it would cache gates that the earlier partitions are still raising.
            return node.runner(new BarrierWorker(
                    child, node.store().repartitioning(), context.settings().reconcileInterval()));
        }
        ChildRuntime<T> childRuntime = childRuntimeCache.of(child);
        RunnerReference runnerReference = new RunnerReference();
        CursorWorker worker = new PartitionDelivery<>(
                        lease,
                        child.attachment(),
                        child.partition(),
                        cursorStoreAccess.observedBy(witness.begin(lease, child)),
                        childRuntime,
                        context)
                .createWorker(logCache, context.settings(), runnerReference);
        if (node.layout().get().filling(child.attachment()).isPresent()) {
            worker.expectBackfill();
        }
        Worker delivery = withPeriodicWork(worker, childRuntime.periodicWork(), lease, child);
        WorkerRunner workerRunner = node.runner(
                rebuilds.withBackfill(delivery, lease, child, childRuntime, context, runnerReference, node.layout()));
        runnerReference.workerRunner = workerRunner;
        // Register the worker before reading the flag, so that it cannot miss a change.
        cursors.put(lease.resource(), worker);
        worker.setTrusted(listening);
        if (!listening) {
            // The cache may hold records that a crash has undone. New reads MUST NOT be joined to those.
            worker.invalidate();
        }
        if (!child.isPassed()) {
            logCache().add(worker);
        }
        return workerRunner;
    }

    private Worker withPeriodicWork(
            CursorWorker cursor, PeriodicWork work, Lease lease, Resource.PartitionResource<T> child) {
        if (work.equals(PeriodicWork.NONE)
                || child.partition().partition() != child.reading().end() - 1) {
            return cursor;
        }
        PeriodicWorker worker = cursor.with(work);
        periodicWorkers.put(lease.resource(), worker);
        return worker;
    }

    void changesCommitted(String topic) {
        periodicWorkers.values().forEach(worker -> worker.notified(topic));
    }

    /** Breaks the construction cycle between a worker and the runner that it signals. */
    private static final class RunnerReference implements WorkerHandle {
        private volatile @Nullable WorkerRunner workerRunner;

        @Override
        public void execute(Runnable task) {
            Objects.requireNonNull(workerRunner).execute(task);
        }

        @Override
        public void signal() {
            WorkerRunner known = workerRunner;
            if (known != null) {
                known.signal();
            }
        }
    }

    /** Unregisters the lease's cursor worker, if it had one. */
    void ended(Lease lease) {
        witness.ended(lease);
        periodicWorkers.remove(lease.resource());
        CursorWorker worker = cursors.remove(lease.resource());
        if (worker != null) {
            logCache().remove(worker);
        }
    }

    boolean runs(String child, int partition) {
        return cursors.containsKey(Resource.PartitionResource.name(child, partition));
    }

    LogCache logCache() {
        return logCache;
    }

    /**
     * Gives later workers empty caches. After a restore this MUST precede starting any worker: the log reuses
     * positions, and the old cache holds the previous incarnation's records there.
     */
    void replaceCaches() {
        childRuntimeCache.clear();
        logCache = new LogCache(context.settings());
    }

    /** Makes the workers drop the events that they hold. MUST follow clearing the log cache, which they read again. */
    void onErasure() {
        context.erasures().incrementAndGet();
        cursors.values().forEach(CursorWorker::onErasure);
    }

    void abandonCalls() {
        cursors.values().forEach(CursorWorker::abandonCall);
    }

    void parkedRequestArrived() {
        cursors.values().forEach(CursorWorker::parkedRequestArrived);
    }

    void connected() {
        listening = true;
        periodicWorkers.values().forEach(PeriodicWorker::wake);
        for (CursorWorker worker : cursors.values()) {
            worker.invalidate();
            worker.setTrusted(true);
        }
    }

    void disconnected() {
        listening = false;
        for (CursorWorker worker : cursors.values()) {
            worker.setTrusted(false);
            worker.invalidate();
        }
    }

    /** Reports each cursor's lag, and passes on the requests and log heads whose notifications may have been lost. */
    void onSurvey(Survey survey, List<Node> alive, long self) {
        witness.onSurvey(survey, alive, self);
        for (CursorWorker worker : cursors.values()) {
            StreamPartition partition = worker.partition();
            long behind = survey.heads().getOrDefault(partition, 0L) - worker.position();
            node.config().listener().lag(worker.attachment().child(), partition.partition(), Math.max(0, behind));
            worker.setSealedSet(
                    survey.layout().barriers().getOrDefault(worker.attachment().no(), -1));
            if (survey.asked().contains(new Asked(worker.attachment().no(), partition.partition()))) {
                worker.parkedRequestArrived();
            }
        }
        survey.heads().forEach(logCache()::onLogAdvanced);
    }
}
