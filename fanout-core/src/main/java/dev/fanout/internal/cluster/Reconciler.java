// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.FanoutListener;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.runtime.DatabaseOutageTracker;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.runtime.WorkerRunner;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Leases.Held;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.topology.Announcements;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the resources that this node should run with those that it runs, and starts or stops workers to match.
 * <p>Each pass reads nodes, leases and log heads in one statement. All nodes apply the same rule ({@link Placement}) to
 * the same list, so they agree without communicating.
 * <ul>
 * <li>A resource placed here is taken when it is free or its owner is dead.
 * <li>A resource placed elsewhere is stopped and then released, which notifies the other nodes at once.
 * <li>A lease that the survey shows under a higher token is lost: its worker is stopped and nothing is released.
 * <li>A worker also stops when its resource disappears (the child was detached or paused) or changes (the child was
 * reattached under another epoch). A later pass starts the new worker once the old one has ended.
 * </ul>
 * <p>A worker stops in two phases, so that a pass never waits for a projection: one pass requests the stop, and the
 * worker's end triggers another pass, which releases the lease.
 */
public final class Reconciler implements Worker, LeaseGuard {

    private static final SanitizingLogger LOG = SanitizingLogger.of(Reconciler.class);

    /** Supplies the resources that this node could run, and their workers. */
    public interface Jobs {

        /** Returns the jobs by resource, as of the last call of {@link #onSurvey}. A child's partitions MUST ascend. */
        Map<String, Job> all();

        /** Creates the worker for a newly taken lease, and returns its runner without starting it. */
        WorkerRunner begin(Lease lease);

        /** Called when the worker of a lease has ended. */
        void ended(Lease lease);

        /**
         * Called with the survey of each pass.
         *
         * @param alive the live nodes, including this one
         */
        void onSurvey(Survey survey, List<Node> alive);

        /** Runs housekeeping. Called every 30th pass. */
        void sweep();
    }

    /**
     * The work behind a resource.
     *
     * @param needs the capabilities that the owner must have; empty if any node can run the job
     * @param prefers further capabilities that the owner must have if any eligible live node has them
     * @param of the worker's inputs, such as the attachment; a worker that started with different inputs is stopped
     * @param after the names that the resource had before its child was renamed; the job does not start while a live
     *     node holds any of them
     */
    public record Job(Set<String> needs, Set<String> prefers, Object of, Set<String> after) {

        /** Returns the nodes that are eligible for this job. */
        List<Node> eligibleNodes(List<Node> nodes) {
            List<Node> able = capable(nodes, needs);
            List<Node> better = capable(able, prefers);
            return better.isEmpty() ? able : better;
        }

        private static List<Node> capable(List<Node> nodes, Set<String> to) {
            return to.isEmpty()
                    ? nodes
                    : nodes.stream()
                            .filter(one -> Announcements.hasAll(one, to))
                            .toList();
        }
    }

    private static final int PASSES_PER_SWEEP = 30;

    private final Leases leases;
    private final Membership membership;
    private final Jobs jobs;
    private final Settings settings;
    private final Platform platform;
    private final FanoutListener listener;
    private final DatabaseOutageTracker databaseOutageTracker;
    private final Runnable passSoon;
    private final FailureDetector failureDetector = new FailureDetector();
    private final Map<String, RunningJob> running = new ConcurrentHashMap<>();
    private final Set<Long> loggedSilentNodes = new HashSet<>();
    /** Set at shutdown. Also covers a worker that a pass starts after the others were stopped. */
    private volatile boolean draining;

    private int passes;
    /** The number of leases lost without an outage to explain it, and not yet logged. */
    private int lost;

    private static final class RunningJob {
        private final Lease lease;
        private final long term;
        private final Job job;
        private final WorkerRunner workerRunner;
        private @Nullable CompletableFuture<Void> ending;
        private volatile boolean over;
        private volatile boolean lost;
        /**
         * Whether the lease was lost before the last survey, which then shows whether the loss had an ordinary cause.
         */
        private boolean lostBefore;

        /** The number of ended outages when the lease was last seen to be held. */
        private long outagesOver;

        RunningJob(Lease lease, long term, Job job, WorkerRunner workerRunner, long outagesOver) {
            this.lease = lease;
            this.term = term;
            this.job = job;
            this.workerRunner = workerRunner;
            this.outagesOver = outagesOver;
        }
    }

    /**
     * Creates the reconciler of a node.
     *
     * @param passSoon requests another pass
     */
    public Reconciler(
            Leases leases,
            Membership membership,
            Jobs jobs,
            Settings settings,
            Platform platform,
            FanoutListener listener,
            DatabaseOutageTracker databaseOutageTracker,
            Runnable passSoon) {
        this.leases = leases;
        this.membership = membership;
        this.jobs = jobs;
        this.settings = settings;
        this.platform = platform;
        this.listener = listener;
        this.databaseOutageTracker = databaseOutageTracker;
        this.passSoon = passSoon;
    }

    @Override
    public String name() {
        return "reconciler";
    }

    @Override
    public boolean holds(Lease lease) {
        RunningJob mine = running.get(lease.resource());
        return mine != null && holds(mine, lease);
    }

    @Override
    public boolean mayCall(Lease lease) {
        RunningJob mine = running.get(lease.resource());
        return mine != null && !draining && !mine.workerRunner.isStopping() && holds(mine, lease);
    }

    @Override
    public boolean isShuttingDown() {
        return draining;
    }

    private boolean holds(RunningJob mine, Lease lease) {
        return mine.lease.equals(lease) && !mine.lost && !mine.over && membership.isSafe(lease.node(), mine.term);
    }

    @Override
    public void lost(Lease lease) {
        RunningJob mine = running.get(lease.resource());
        if (mine != null && mine.lease.equals(lease)) {
            mine.lost = true;
        }
    }

    @Override
    public NextStep step() {
        OptionalLong node = membership.node();
        if (node.isEmpty()) {
            return NextStep.idleFor(settings.reconcileInterval());
        }
        pass(node.getAsLong());
        return NextStep.after(settings.reconcileInterval());
    }

    /** Stops every worker. The future completes when all have ended. */
    public CompletableFuture<Void> stopAll() {
        return stopEach(running.values().stream());
    }

    /** Stops the workers that call a child's code. The future completes when they have ended. */
    public CompletableFuture<Void> stopChildren() {
        draining = true;
        return stopEach(running.values().stream().filter(one -> !one.job.needs().isEmpty()));
    }

    private static CompletableFuture<Void> stopEach(Stream<RunningJob> some) {
        return CompletableFuture.allOf(some.map(one -> one.workerRunner.stop()).toArray(CompletableFuture[]::new));
    }

    /** Stops every running worker without counting its lease as lost. Later passes start new ones. */
    public void replaceWorkers() {
        running.values().forEach(one -> one.over = true);
    }

    /** Releases every lease whose worker has ended, so that other nodes need not wait. Called at shutdown. */
    public void releaseAll() {
        for (RunningJob one : List.copyOf(running.values())) {
            if (one.workerRunner.stop().isDone()) {
                finish(one);
            }
        }
        logLostLeases();
    }

    private void pass(long node) {
        int lostBefore = lost;
        // MUST be read before the survey: a slow survey proves nothing about the time after it was sent.
        long surveyStart = platform.nanoTime();
        running.values().forEach(one -> one.lostBefore = one.lost);
        Survey survey = leases.survey();
        survey.nodes().forEach(membership::check);
        failureDetector.update(survey.nodes(), platform.nanoTime());
        membership.advertise(failureDetector.verdicts(node, surveyStart));
        List<Node> alive = survey.nodes().stream()
                .filter(one -> failureDetector.isAlive(one.no(), surveyStart))
                .toList();
        jobs.onSurvey(survey, alive);
        Map<String, Held> held = survey.leases().stream().collect(Collectors.toMap(Held::resource, h -> h));
        Map<String, Job> jobs = this.jobs.all();
        Set<String> desired = desired(jobs, alive, node);
        for (RunningJob one : List.copyOf(running.values())) {
            reconcile(one, held.get(one.lease.resource()), jobs, desired);
        }
        // A worker that began now would deliver under the gate versions of the incarnation that is over.
        boolean current = !survey.incarnation().over();
        for (String resource : desired) {
            Job job = jobs.get(resource);
            // A node that may be considered dead would lose the lease in the next pass, and retake it in a loop.
            if (job != null
                    && current
                    && !running.containsKey(resource)
                    && membership.isSafe(node, membership.term())
                    && job.after().stream().noneMatch(former -> hasLiveOwner(held.get(former), surveyStart))) {
                takeIfFree(resource, job, held.get(resource), node, surveyStart);
            }
        }
        releaseOrphans(held.values(), desired, node);
        logLeaseWaits(alive, held.values(), node, surveyStart);
        failureDetector.longDead(surveyStart).forEach(leases::remove);
        if (++passes % PASSES_PER_SWEEP == 0) {
            this.jobs.sweep();
        }
        if (lost == lostBefore) {
            logLostLeases();
        }
    }

    /**
     * Logs all losses at once, after a pass that found no more: a long pause loses every lease, but the workers end one
     * by one.
     */
    private void logLostLeases() {
        if (lost > 0) {
            LOG.warn("leases lost={}: this node could not renew them in time, or other nodes took them", lost);
            lost = 0;
        }
    }

    /** Logs once for each owner of leases that has missed a heartbeat, but does not count as dead yet. */
    private void logLeaseWaits(List<Node> alive, Collection<Held> held, long node, long now) {
        loggedSilentNodes.removeIf(other -> !failureDetector.isAlive(other, now));
        for (Node other : alive) {
            Duration silence = failureDetector.silence(other.no(), now);
            if (other.no() != node
                    && hasMissedHeartbeat(other, silence)
                    && held.stream().anyMatch(lease -> lease.node().equals(OptionalLong.of(other.no())))
                    && loggedSilentNodes.add(other.no())) {
                LOG.info(
                        "waiting for the leases of node={}, which sends no heartbeat and may have been killed:"
                                + " they expire in {} s, and its work then resumes",
                        other.name(),
                        other.leaseLength().minus(silence).plusMillis(999).toSeconds());
            }
        }
    }

    /**
     * A node's heartbeat interval is not stored. It is at most a third of its lease, and probably equals this node's if
     * the leases are equal. The 3 seconds allow for jitter in a short interval.
     */
    private boolean hasMissedHeartbeat(Node other, Duration silence) {
        return silence.compareTo(other.leaseLength().dividedBy(2)) >= 0
                || (other.leaseLength().equals(settings.leaseLength())
                        && silence.toMillis()
                                >= Math.max(3_000, settings.heartbeatInterval().toMillis() * 3 / 2));
    }

    private static Set<String> desired(Map<String, Job> jobs, List<Node> alive, long node) {
        // Only the partitions that a child reads now have work to spread. They have the same eligible nodes.
        Map<Object, List<String>> groups = new HashMap<>();
        jobs.forEach((resource, job) -> {
            Object group = job.of() instanceof Resource.PartitionResource<?> one && !one.isPassed() && !one.isWaiting()
                    ? one.attachment().no()
                    : resource;
            groups.computeIfAbsent(group, any -> new ArrayList<>()).add(resource);
        });
        Set<String> desired = new TreeSet<>();
        for (List<String> group : groups.values()) {
            Job first = Objects.requireNonNull(jobs.get(group.getFirst()));
            desired.addAll(Placement.share(group, first.eligibleNodes(alive), node));
        }
        return desired;
    }

    private void reconcile(RunningJob one, @Nullable Held held, Map<String, Job> jobs, Set<String> desired) {
        Job now = jobs.get(one.lease.resource());
        boolean over = now == null || !now.of().equals(one.job.of());
        // A reattachment or a generation switch fences the worker before a survey shows why.
        boolean unexplained = one.lost && !one.lostBefore;
        boolean taken = held == null
                || held.token() != one.lease.token()
                || !held.node().equals(OptionalLong.of(one.lease.node()));
        if (over) {
            one.over = true;
        } else if (taken || !membership.isSafe(one.lease.node(), one.term)) {
            one.lost = true;
        } else if (!one.lost) {
            one.outagesOver = databaseOutageTracker.endedOutages();
        }
        if (one.over || one.lost || !desired.contains(one.lease.resource())) {
            stop(one);
        }
        if (one.ending != null && !unexplained && one.workerRunner.stop().isDone()) {
            finish(one);
        }
    }

    private void stop(RunningJob one) {
        if (one.ending == null) {
            one.ending = one.workerRunner.stop().thenRun(passSoon);
        }
    }

    /**
     * Releases a lease. MUST follow the worker's last step, or the resource would have two owners. If the release
     * fails, the entry stays in {@code running} and a later pass retries.
     */
    private void finish(RunningJob one) {
        try {
            one.workerRunner.finish();
        } catch (StoreUnavailableException down) {
            LOG.debug("resource={} is kept until the database answers", one.lease.resource(), down);
            return;
        } catch (RuntimeException notYet) {
            LOG.warn(
                    "resource={} is kept: its worker's final action failed and will be retried",
                    one.lease.resource(),
                    notYet);
            return;
        }
        jobs.ended(one.lease);
        if (!one.lost || one.over) {
            // A no-op if ending the attachment has already freed the lease.
            leases.release(one.lease);
        }
        running.remove(one.lease.resource());
        if (one.lost && !one.over) {
            // A new inclusion or tenant stream frees its lane on purpose, to restart the relay.
            boolean freed =
                    one.job.of() instanceof Resource.LaneResource<?> && membership.isSafe(one.lease.node(), one.term);
            if (!freed && !databaseOutageTracker.anySince(one.outagesOver)) {
                lost++;
            }
            LOG.debug("lease lost resource={} token={}", one.lease.resource(), one.lease.token());
            listener.leaseLost(one.lease.resource());
        } else {
            listener.leaseReleased(one.lease.resource());
        }
    }

    /**
     * Releases leases whose acquisition succeeded without a response and that are now placed elsewhere. No other node
     * could take them.
     */
    private void releaseOrphans(Collection<Held> all, Set<String> desired, long node) {
        for (Held held : all) {
            boolean mine = held.node().equals(OptionalLong.of(node));
            if (mine && !running.containsKey(held.resource()) && !desired.contains(held.resource())) {
                leases.release(new Lease(held.resource(), node, held.token()));
            }
        }
    }

    private boolean hasLiveOwner(@Nullable Held held, long now) {
        return held != null
                && held.node().isPresent()
                && failureDetector.isAlive(held.node().getAsLong(), now);
    }

    private void takeIfFree(String resource, Job job, @Nullable Held held, long node, long now) {
        if (held == null || held.node().equals(OptionalLong.of(node)) || !hasLiveOwner(held, now)) {
            // MUST be read first: the lease can expire before the response arrives.
            long term = membership.term();
            leases.take(resource, held == null ? 0 : held.token(), node).ifPresent(lease -> begin(lease, term, job));
        }
    }

    private void begin(Lease lease, long term, Job job) {
        WorkerRunner workerRunner = jobs.begin(lease);
        running.put(
                lease.resource(), new RunningJob(lease, term, job, workerRunner, databaseOutageTracker.endedOutages()));
        listener.leaseTaken(lease.resource(), lease.token());
        workerRunner.signal();
    }
}
