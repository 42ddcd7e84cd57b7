// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.FanoutListener;
import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.internal.await.WaiterRegistry;
import dev.fanout.internal.cluster.DeclarationDriftMonitor;
import dev.fanout.internal.cluster.DrainingLeases;
import dev.fanout.internal.cluster.LeaseResources;
import dev.fanout.internal.cluster.Membership;
import dev.fanout.internal.cluster.NodeCapabilities;
import dev.fanout.internal.cluster.Reconciler;
import dev.fanout.internal.cluster.Reconciler.Job;
import dev.fanout.internal.cluster.RestoreDetector;
import dev.fanout.internal.cluster.UnownedChildMonitor;
import dev.fanout.internal.cursor.ChildRuntime;
import dev.fanout.internal.cursor.CursorContext;
import dev.fanout.internal.cursor.CursorWorker;
import dev.fanout.internal.lag.LagMonitor;
import dev.fanout.internal.log.CursorStores;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.rebuild.DrillScheduler;
import dev.fanout.internal.rebuild.RebuildWorkerFactory;
import dev.fanout.internal.relay.RelayWorker;
import dev.fanout.internal.retention.RetentionWorker;
import dev.fanout.internal.runtime.OutageTracker;
import dev.fanout.internal.runtime.SafeLogger;
import dev.fanout.internal.runtime.WorkerRunner;
import dev.fanout.internal.topology.ChildRegistry;
import dev.fanout.internal.topology.EngineConfig;
import dev.fanout.spi.Attachments.Swept;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Leases.Asked;
import dev.fanout.spi.Leases.Node;
import dev.fanout.spi.Leases.Survey;
import dev.fanout.spi.Platform;
import dev.fanout.spi.Store;
import dev.fanout.spi.StreamPartition;
import dev.fanout.spi.Wakes;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Runs this process's part of the cluster: the heartbeat, the reconciler, and the workers whose leases the node holds.
 */
final class LocalNode<T> implements Reconciler.Jobs, Wakes.Hearer {

    private static final SafeLogger LOG = SafeLogger.of(LocalNode.class);

    private static final int SWEEP_BATCH_SIZE = 10_000;

    private final Store<T> store;
    private final CursorStores<T> cursorStores;
    private final RebuildWorkerFactory<T> rebuilds;
    private final DrillScheduler<T> drillScheduler;
    private final EngineConfig<T> engineConfig;
    private final OutageTracker outageTracker;
    private final Platform platform;
    private final FanoutListener listener;
    private final ChildRegistry<T> childRegistry;
    private final DeclarationDriftMonitor declarationDriftMonitor;
    private volatile LogCache logCache;
    private final Membership membership;
    private final WorkerRunner heartbeat;
    private final Reconciler reconciler;
    private final WorkerRunner reconciling;
    private final WaiterRegistry waiterRegistry;
    private final LagMonitor lagMonitor;
    private final WorkerRunner monitoring;
    private volatile CursorContext cursorContext;

    private final RestoreDetector restoreDetector;
    private final UnownedChildMonitor unownedChildMonitor;
    private final NodeCapabilities nodeCapabilities;
    private final DrainingLeases drainingLeases = new DrainingLeases();
    private final LocalRelays localRelays = new LocalRelays();
    private final Map<String, CursorWorker<T>> cursors = new ConcurrentHashMap<>();
    private final ChildRuntimes<T> childRuntimes;
    private volatile LeaseResources<T> leaseResources;
    private final AtomicBoolean stale = new AtomicBoolean();
    private final AtomicBoolean stopRequested = new AtomicBoolean();
    private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
    private volatile boolean ownsRetention;
    private volatile boolean othersAlive = true;
    private volatile boolean listening;

    LocalNode(
            Store<T> store,
            EngineConfig<T> engineConfig,
            ChildRegistry<T> childRegistry,
            NodeCapabilities nodeCapabilities,
            Layout layout,
            OutageTracker outageTracker,
            WaiterRegistry waiterRegistry,
            LagMonitor lagMonitor,
            Runnable onRestore) {
        this.store = store;
        this.cursorStores = CursorStores.of(store);
        this.rebuilds = new RebuildWorkerFactory<>(store, engineConfig, childRegistry);
        this.drillScheduler = new DrillScheduler<>(store, engineConfig, childRegistry);
        this.engineConfig = engineConfig;
        this.childRegistry = childRegistry;
        this.declarationDriftMonitor = new DeclarationDriftMonitor(childRegistry.names());
        this.nodeCapabilities = nodeCapabilities;
        this.outageTracker = outageTracker;
        this.platform = store.platform();
        this.listener = engineConfig.listener();
        this.leaseResources = new LeaseResources<>(layout, childRegistry.all(), 0);
        this.logCache = new LogCache(engineConfig.settings());
        this.restoreDetector = new RestoreDetector(store.attachments(), listener, onRestore);
        this.unownedChildMonitor =
                new UnownedChildMonitor(engineConfig.settings().leaseLength(), listener);
        this.membership = new Membership(
                store.leases(), engineConfig.settings(), platform, engineConfig.nodeName(), nodeCapabilities::names);
        this.heartbeat = new WorkerRunner(platform, membership, outageTracker);
        this.reconciler = new Reconciler(
                store.leases(),
                membership,
                this,
                engineConfig.settings(),
                platform,
                listener,
                outageTracker,
                this::reconcileSoon);
        this.reconciling = new WorkerRunner(platform, reconciler, outageTracker);
        this.childRuntimes = new ChildRuntimes<>(
                store, engineConfig, childRegistry, this::layout, this::appended, this::refreshCapabilities);
        this.waiterRegistry = waiterRegistry;
        this.lagMonitor = lagMonitor;
        this.monitoring = new WorkerRunner(platform, lagMonitor, outageTracker);
        this.cursorContext = cursorContext(logCache);
    }

    private CursorContext cursorContext(LogCache memory) {
        return new CursorContext(
                memory,
                engineConfig.memoryBudget(),
                engineConfig.settings(),
                listener,
                reconciler,
                waiterRegistry,
                lagMonitor.recentFailures(),
                this::leaveToOthers,
                platform);
    }

    void start() {
        membership.onJoined(this::reconcileSoon);
        heartbeat.signal();
        monitoring.signal();
    }

    /**
     * Returns whether all workers ended by the deadline. The first caller stops the node, and later callers wait for
     * it.
     */
    boolean stop(long deadline, Runnable stopListening) {
        if (stopRequested.getAndSet(true)) {
            return platform.await(stopped, Math.max(0, deadline - platform.nanoTime())) && stopped.getNow(false);
        }
        boolean inTime = false;
        try {
            inTime = new ShutdownSequence(
                            platform, stopListening, membership, heartbeat, reconciler, reconciling, monitoring)
                    .run(deadline);
        } finally {
            stopped.complete(inTime);
        }
        return inTime;
    }

    boolean isStopped() {
        return stopped.isDone();
    }

    private void reconcileSoon() {
        reconciling.signal();
    }

    /** Returns the layout as of the last survey. */
    Layout layout() {
        return leaseResources.layout();
    }

    /** Triggers a heartbeat and a reconciliation after the children or this node's capabilities have changed. */
    void changed() {
        heartbeat.signal();
        reconcileSoon();
    }

    /** Makes the next pass replace all workers, and the log batches, gates and subscriptions that they have cached. */
    void invalidateCaches() {
        stale.set(true);
        reconcileSoon();
    }

    void appended(WakeSource source) {
        localRelays.notified(source);
    }

    void hinted() {
        localRelays.hinted();
    }

    /** Returns whether this node owns a child's partition. */
    boolean runs(String child, int partition) {
        return cursors.containsKey(LeaseResources.child(child, partition));
    }

    @Override
    public void appended(int lane) {
        localRelays.notified(lane, WakeSource.NOTIFICATION);
    }

    @Override
    public void published() {
        logCache.allGrown();
    }

    @Override
    public void asked() {
        cursors.values().forEach(CursorWorker::parkedRequestArrived);
    }

    @Override
    public void released() {
        reconcileSoon();
    }

    @Override
    public void connected() {
        listening = true;
        for (CursorWorker<T> worker : cursors.values()) {
            worker.invalidate();
            worker.setTrusted(true);
        }
        // Poll for whatever was missed while the LISTEN connection was down.
        appended(WakeSource.POLL);
        logCache.allGrown();
        reconcileSoon();
    }

    @Override
    public void disconnected() {
        listening = false;
        for (CursorWorker<T> worker : cursors.values()) {
            worker.setTrusted(false);
            worker.invalidate();
        }
    }

    @Override
    public Map<String, Job> all() {
        return leaseResources.all();
    }

    @Override
    public WorkerRunner begin(Lease lease) {
        if (lease.resource().equals(LeaseResources.RETENTION)) {
            return beginRetention(lease);
        }
        return leaseResources
                .rebuild(lease.resource())
                .map(rebuild -> new WorkerRunner(
                        platform,
                        rebuilds.coordinator(lease, rebuild, reconciler, layout(), drainingLeases),
                        outageTracker))
                .orElseGet(() -> leaseResources.isLane(lease.resource()) ? beginRelay(lease) : beginCursor(lease));
    }

    private WorkerRunner beginRetention(Lease lease) {
        ownsRetention = true;
        RetentionWorker retentionWorker = new RetentionWorker(
                lease, store.retention(), this::layout, engineConfig.settings(), platform, reconciler);
        return new WorkerRunner(platform, retentionWorker, outageTracker);
    }

    private WorkerRunner beginRelay(Lease lease) {
        RelayWorker worker = new RelayWorker(
                lease,
                LeaseResources.laneOf(lease.resource()),
                store.outbox(),
                store.wakes(),
                logCache,
                engineConfig.settings(),
                platform,
                listener,
                reconciler,
                () -> othersAlive);
        WorkerRunner workerRunner = new WorkerRunner(platform, worker, outageTracker);
        localRelays.add(lease.resource(), worker, workerRunner);
        return workerRunner;
    }

    private WorkerRunner beginCursor(Lease lease) {
        LeaseResources.Child<T> child = leaseResources.child(lease.resource());
        ChildRuntime<T> childRuntime = childRuntimes.of(child);
        RunnerReference runnerReference = new RunnerReference();
        CursorWorker<T> worker = new CursorWorker<>(
                lease,
                child.attachment(),
                child.partition(),
                cursorStores,
                childRuntime,
                cursorContext,
                runnerReference::signal);
        WorkerRunner workerRunner = new WorkerRunner(
                platform,
                rebuilds.withBackfill(worker, lease, child, childRuntime, cursorContext, this::layout),
                outageTracker);
        runnerReference.workerRunner = workerRunner;
        // Register the worker before reading the flag, so that it cannot miss a change.
        cursors.put(lease.resource(), worker);
        worker.setTrusted(listening);
        if (!listening) {
            // The cache may hold records that a crash has undone. New reads MUST NOT be joined to those.
            worker.invalidate();
        }
        logCache.add(worker);
        return workerRunner;
    }

    /** Breaks the construction cycle between a worker and the runner that it signals. */
    private static final class RunnerReference {
        private volatile @Nullable WorkerRunner workerRunner;

        void signal() {
            WorkerRunner known = workerRunner;
            if (known != null) {
                known.signal();
            }
        }
    }

    private void leaveToOthers(String child, String why) {
        if (nodeCapabilities.giveUp(child, why)) {
            changed();
        }
    }

    private void refreshCapabilities() {
        if (nodeCapabilities.refresh()) {
            changed();
        }
    }

    @Override
    public void ended(Lease lease) {
        if (lease.resource().equals(LeaseResources.RETENTION)) {
            ownsRetention = false;
        }
        if (localRelays.remove(lease.resource())) {
            // While this node holds the lane's wake lock, the next relay cannot take it and never sleeps.
            store.wakes().letGo(LeaseResources.laneOf(lease.resource()));
        }
        CursorWorker<T> worker = cursors.remove(lease.resource());
        if (worker != null) {
            logCache.remove(worker);
        }
    }

    @Override
    public void onSurvey(Survey survey, List<Node> alive) {
        othersAlive = alive.size() > 1;
        drainingLeases.update(survey, alive);
        restoreDetector.onSurvey(survey.incarnation());
        if (stale.getAndSet(false)) {
            reconciler.replaceWorkers();
            childRuntimes.clear();
            // MUST precede starting any worker: the log reuses positions after a restore, and the old cache holds the
            // previous incarnation's records there.
            logCache = new LogCache(engineConfig.settings());
            cursorContext = cursorContext(logCache);
        }
        leaseResources = leaseResources.of(
                survey.layout(), childRegistry.all(), survey.incarnation().no());
        if (nodeCapabilities.replaced(leaseResources.replaced())) {
            changed();
        }
        engineConfig.memoryBudget().divideAmong(leaseResources.cursors());
        declarationDriftMonitor.compare(survey.layout(), childRegistry.names());
        if (!membership.isWithdrawn()) { // a node must not raise an alert for its own shutdown
            unownedChildMonitor.compare(survey.layout(), alive, platform.nanoTime());
        }
        if (nodeCapabilities.hasUnknownFilters()) { // the whole queue may be waiting for an instance to change
            refreshCapabilities();
        }
        for (CursorWorker<T> worker : cursors.values()) {
            StreamPartition partition = worker.partition();
            long behind = survey.heads().getOrDefault(partition, 0L) - worker.position();
            listener.lag(worker.child(), partition.partition(), Math.max(0, behind));
            if (survey.asked().contains(new Asked(worker.attachment().no(), partition.partition()))) {
                worker.parkedRequestArrived();
            }
        }
        survey.heads().forEach(logCache::grown);
    }

    /**
     * Runs periodic housekeeping. Only the owner of the retention lease cleans up, so that nodes do not repeat the
     * work.
     */
    @Override
    public void sweep() {
        refreshCapabilities();
        drillScheduler.run();
        if (!ownsRetention) {
            return;
        }
        restoreDetector.sweep();
        Swept swept = store.attachments().sweep(SWEEP_BATCH_SIZE);
        if (swept.rows() > 0) {
            LOG.info("swept rows={} that no longer belonged to any attachment", swept.rows());
        }
        if (swept.records() > 0) {
            LOG.warn(
                    "removed records={} that were published to a deleted stream: some process still appends to it; those"
                            + " events are in the history and reached no child",
                    swept.records());
        }
    }
}
