// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal;

import dev.fanout.FanoutListener;
import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.internal.await.Waits;
import dev.fanout.internal.cursor.CursorWorker;
import dev.fanout.internal.cursor.Drive;
import dev.fanout.internal.cursor.Slabs;
import dev.fanout.internal.cursor.Sources;
import dev.fanout.internal.cursor.Surroundings;
import dev.fanout.internal.lag.Monitor;
import dev.fanout.internal.node.Membership;
import dev.fanout.internal.node.Reconciler;
import dev.fanout.internal.node.Reconciler.Job;
import dev.fanout.internal.relay.RelayWorker;
import dev.fanout.internal.retention.Janitor;
import dev.fanout.internal.step.Activity;
import dev.fanout.internal.step.Outages;
import dev.fanout.internal.step.SafeLogger;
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
 * The running half of an engine: this node's heartbeat, its reconciler, and the relays and cursors that it owns.
 *
 * @param <T> the transaction handle of the store
 */
final class LocalNode<T> implements Reconciler.Jobs, Wakes.Hearer {

    private static final SafeLogger LOG = SafeLogger.of(LocalNode.class);

    private static final int SWEPT_AT_ONCE = 10_000;

    private final Store<T> store;
    private final Sources<T> sources;
    private final RebuildWorkers<T> rebuilds;
    private final Drills<T> drills;
    private final Parts<T> parts;
    private final Outages outages;
    private final Platform platform;
    private final FanoutListener listener;
    private final Roster<T> roster;
    private final Strangers strangers;
    private volatile Slabs slabs;
    private final Membership membership;
    private final Activity heartbeat;
    private final Reconciler reconciler;
    private final Activity reconciling;
    private final Waits waits;
    private final Monitor monitor;
    private final Activity monitoring;
    private volatile Surroundings surroundings;

    private final Lives lives;
    private final Unowned unowned;
    private final Abilities abilities;
    private final Stopping stopping = new Stopping();
    private final Relays relays = new Relays();
    private final Map<String, CursorWorker<T>> cursors = new ConcurrentHashMap<>();
    private final Drives<T> drives;
    private volatile Resources<T> resources;
    private final AtomicBoolean stale = new AtomicBoolean();
    private final AtomicBoolean stopRequested = new AtomicBoolean();
    private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
    private volatile boolean cleans;
    private volatile boolean othersAlive = true;
    private volatile boolean listening;

    LocalNode(
            Store<T> store,
            Parts<T> parts,
            Roster<T> roster,
            Abilities abilities,
            Layout layout,
            Outages outages,
            Waits waits,
            Monitor monitor,
            Runnable onRestore) {
        this.store = store;
        this.sources = Sources.of(store);
        this.rebuilds = new RebuildWorkers<>(store, parts, roster);
        this.drills = new Drills<>(store, parts, roster);
        this.parts = parts;
        this.roster = roster;
        this.strangers = new Strangers(roster.names());
        this.abilities = abilities;
        this.outages = outages;
        this.platform = store.platform();
        this.listener = parts.listener();
        this.resources = new Resources<>(layout, roster.all(), 0);
        this.slabs = new Slabs(parts.settings());
        this.lives = new Lives(store.attachments(), listener, onRestore);
        this.unowned = new Unowned(parts.settings().leaseLength(), listener);
        this.membership =
                new Membership(store.leases(), parts.settings(), platform, parts.nodeName(), abilities::names);
        this.heartbeat = new Activity(platform, membership, outages);
        this.reconciler = new Reconciler(
                store.leases(), membership, this, parts.settings(), platform, listener, outages, this::reconcileSoon);
        this.reconciling = new Activity(platform, reconciler, outages);
        this.drives = new Drives<>(store, parts, roster, this::layout, this::appended, this::lookAtAbilities);
        this.waits = waits;
        this.monitor = monitor;
        this.monitoring = new Activity(platform, monitor, outages);
        this.surroundings = surroundings(slabs);
    }

    private Surroundings surroundings(Slabs memory) {
        return new Surroundings(
                memory,
                parts.budget(),
                parts.settings(),
                listener,
                reconciler,
                waits,
                monitor.failures(),
                this::leaveToOthers,
                platform);
    }

    void start() {
        membership.onJoined(this::reconcileSoon);
        heartbeat.signal();
        monitoring.signal();
    }

    /** Returns whether everything has ended by that moment. The first caller stops the node, and later callers wait for it. */
    boolean stop(long deadline, Runnable stopListening) {
        if (stopRequested.getAndSet(true)) {
            return platform.await(stopped, Math.max(0, deadline - platform.nanoTime())) && stopped.getNow(false);
        }
        boolean inTime = false;
        try {
            inTime = new Departure(platform, stopListening, membership, heartbeat, reconciler, reconciling, monitoring)
                    .by(deadline);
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

    /** What was seen last of streams and children. */
    Layout layout() {
        return resources.layout();
    }

    /** Children were attached or detached, or this process can run more of them. */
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
        relays.notified(source);
    }

    void hinted() {
        relays.hinted();
    }

    /** Whether a child's partition is this node's. */
    boolean runs(String child, int partition) {
        return cursors.containsKey(Resources.child(child, partition));
    }

    @Override
    public void appended(int lane) {
        relays.notified(lane, WakeSource.NOTIFICATION);
    }

    @Override
    public void published() {
        slabs.allGrown();
    }

    @Override
    public void asked() {
        cursors.values().forEach(CursorWorker::asked);
    }

    @Override
    public void released() {
        reconcileSoon();
    }

    @Override
    public void connected() {
        listening = true;
        for (CursorWorker<T> worker : cursors.values()) {
            worker.doubt();
            worker.trust(true);
        }
        // nobody notified: whatever was missed meanwhile is looked for
        appended(WakeSource.POLL);
        slabs.allGrown();
        reconcileSoon();
    }

    @Override
    public void disconnected() {
        listening = false;
        for (CursorWorker<T> worker : cursors.values()) {
            worker.trust(false);
            worker.doubt();
        }
    }

    @Override
    public Map<String, Job> all() {
        return resources.all();
    }

    @Override
    public Activity begin(Lease lease) {
        if (lease.resource().equals(Resources.RETENTION)) {
            return beginJanitor(lease);
        }
        return resources
                .rebuild(lease.resource())
                .map(rebuild -> new Activity(
                        platform, rebuilds.worker(lease, rebuild, reconciler, layout(), stopping), outages))
                .orElseGet(() -> resources.isLane(lease.resource()) ? beginRelay(lease) : beginCursor(lease));
    }

    private Activity beginJanitor(Lease lease) {
        cleans = true;
        Janitor janitor = new Janitor(lease, store.retention(), this::layout, parts.settings(), platform, reconciler);
        return new Activity(platform, janitor, outages);
    }

    private Activity beginRelay(Lease lease) {
        RelayWorker worker = new RelayWorker(
                lease,
                Resources.laneOf(lease.resource()),
                store.outbox(),
                store.wakes(),
                slabs,
                parts.settings(),
                platform,
                listener,
                reconciler,
                () -> othersAlive);
        Activity activity = new Activity(platform, worker, outages);
        relays.add(lease.resource(), worker, activity);
        return activity;
    }

    private Activity beginCursor(Lease lease) {
        Resources.Child<T> child = resources.child(lease.resource());
        Drive<T> drive = drives.of(child);
        Handle handle = new Handle();
        CursorWorker<T> worker = new CursorWorker<>(
                lease, child.attachment(), child.partition(), sources, drive, surroundings, handle::signal);
        Activity activity = new Activity(
                platform, rebuilds.before(worker, lease, child, drive, surroundings, this::layout), outages);
        handle.activity = activity;
        // after it can be found: it must not miss a change
        cursors.put(lease.resource(), worker);
        worker.trust(listening);
        if (!listening) {
            // it may stand behind records in memory that a crash has undone: what it reads MUST NOT be joined to those
            worker.doubt();
        }
        slabs.add(worker);
        return activity;
    }

    /** Ties the knot between a worker that asks for steps and the activity that runs it. */
    private static final class Handle {
        private volatile @Nullable Activity activity;

        void signal() {
            Activity known = activity;
            if (known != null) {
                known.signal();
            }
        }
    }

    private void leaveToOthers(String child, String why) {
        if (abilities.giveUp(child, why)) {
            changed();
        }
    }

    private void lookAtAbilities() {
        if (abilities.look()) {
            changed();
        }
    }

    @Override
    public void ended(Lease lease) {
        if (lease.resource().equals(Resources.RETENTION)) {
            cleans = false;
        }
        if (relays.remove(lease.resource())) {
            // the next relay of the lane can't hold it, and so never sleeps, while this node still does
            store.wakes().letGo(Resources.laneOf(lease.resource()));
        }
        CursorWorker<T> worker = cursors.remove(lease.resource());
        if (worker != null) {
            slabs.remove(worker);
        }
    }

    @Override
    public void saw(Survey survey, List<Node> alive) {
        othersAlive = alive.size() > 1;
        stopping.saw(survey, alive);
        lives.saw(survey.incarnation());
        if (stale.getAndSet(false)) {
            reconciler.replaceWorkers();
            drives.clear();
            // MUST be before anything begins: at a place that the log gives anew, memory has what was there in the life
            // before
            slabs = new Slabs(parts.settings());
            surroundings = surroundings(slabs);
        }
        resources =
                resources.of(survey.layout(), roster.all(), survey.incarnation().no());
        if (abilities.replaced(resources.replaced())) {
            changed();
        }
        parts.budget().divideAmong(resources.cursors());
        strangers.compare(survey.layout(), roster.names());
        if (!membership.isWithdrawn()) { // or it would wake somebody for its own closing
            unowned.compare(survey.layout(), alive, platform.nanoTime());
        }
        if (abilities.lacksAny()) { // perhaps the whole queue waits until an instance is changed
            lookAtAbilities();
        }
        for (CursorWorker<T> worker : cursors.values()) {
            StreamPartition partition = worker.partition();
            long behind = survey.heads().getOrDefault(partition, 0L) - worker.position();
            listener.lag(worker.child(), partition.partition(), Math.max(0, behind));
            if (survey.asked().contains(new Asked(worker.attachment().no(), partition.partition()))) {
                worker.asked();
            }
        }
        survey.heads().forEach(slabs::grown);
    }

    /** Most of it on the node that also removes old records, so that not all of them look for the same. */
    @Override
    public void sweep() {
        lookAtAbilities();
        drills.run();
        if (!cleans) {
            return;
        }
        lives.sweep();
        Swept swept = store.attachments().sweep(SWEPT_AT_ONCE);
        if (swept.rows() > 0) {
            LOG.info("swept rows={} that belonged to no attachment any more", swept.rows());
        }
        if (swept.records() > 0) {
            LOG.warn(
                    "removed records={} that were published to a deleted stream: some process still appends to it; what it"
                            + " appended is in the history and reached no child",
                    swept.records());
        }
    }
}
