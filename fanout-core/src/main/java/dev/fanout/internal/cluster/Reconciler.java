// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.FanoutListener;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.OutageTracker;
import dev.fanout.internal.runtime.SafeLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.runtime.WorkerRunner;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Leases;
import dev.fanout.spi.Leases.Held;
import dev.fanout.spi.Leases.Node;
import dev.fanout.spi.Leases.Survey;
import dev.fanout.spi.Platform;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares what this node should run with what it runs, and carries out the differences one after another.
 *
 * <p>Each pass reads nodes, leases and heads in one statement. Every node places every resource by the same rule over the
 * same list ({@link Placement}), so they agree without talking. A resource placed here is taken when it is free or its
 * owner is dead; one placed elsewhere is stopped, then released, which is at once told to the others. A lease that the
 * survey shows under a higher token is lost: its worker is stopped and nothing is released. So is a worker whose resource is
 * no more (its child was detached, or paused) or has become another (its child was attached again, under another epoch): the
 * new one is begun by a later pass, when the old one has ended.
 *
 * <p>What runs here is a map from resource to running worker. A worker is stopped in two beats, so that a pass never waits
 * for a projection: it is asked to end, and a later pass, signalled by the end, releases its lease.
 */
public final class Reconciler implements Worker, LeaseGuard {

    private static final SafeLogger LOG = SafeLogger.of(Reconciler.class);

    /** What this node could run. */
    public interface Jobs {

        /**
         * Returns the resources that exist, as of what {@link #saw} handed on last.
         *
         * @return what each is about, by resource
         */
        Map<String, Job> all();

        /**
         * Makes the worker of a resource and its activity, not yet begun.
         *
         * @param lease the lease just taken
         * @return the activity
         */
        WorkerRunner begin(Lease lease);

        /**
         * Tells that a worker has ended.
         *
         * @param lease its lease
         */
        void ended(Lease lease);

        /**
         * Hands on what a pass has seen of the log and of the other nodes.
         *
         * @param survey what was seen
         * @param alive the nodes that are alive, this one too
         */
        void saw(Survey survey, List<Node> alive);

        /** Removes what belongs to nothing any more. Called every 30th pass. */
        void sweep();
    }

    /**
     * What there is to run under a resource.
     *
     * @param needs what a node must be able to run for it; nothing, for what any node can run
     * @param prefers what it must be able to run besides, as long as any live node can
     * @param of the attachment and whatever else a worker begins with: one that began with another is stopped
     */
    public record Job(Set<String> needs, Set<String> prefers, Object of) {

        /** Makes a job that prefers nobody. */
        public Job(Set<String> needs, Object of) {
            this(needs, Set.of(), of);
        }

        /** Those of some nodes that it is for. */
        List<Long> among(List<Node> nodes) {
            List<Node> able = able(nodes, needs);
            List<Node> better = able(able, prefers);
            return (better.isEmpty() ? able : better).stream().map(Node::no).toList();
        }

        private static List<Node> able(List<Node> nodes, Set<String> to) {
            return nodes.stream().filter(one -> one.children().containsAll(to)).toList();
        }
    }

    private static final int PASSES_PER_SWEEP = 30;

    private final Leases leases;
    private final Membership membership;
    private final Jobs jobs;
    private final Settings settings;
    private final Platform platform;
    private final FanoutListener listener;
    private final OutageTracker outageTracker;
    private final Runnable passSoon;
    private final FailureDetector failureDetector = new FailureDetector();
    private final Map<String, Running> running = new ConcurrentHashMap<>();
    private int passes;
    /** Leases that were lost with no outage to explain it, and not told of yet. */
    private int lost;

    private static final class Running {
        private final Lease lease;
        private final Job job;
        private final WorkerRunner workerRunner;
        private @Nullable CompletableFuture<Void> ending;
        private volatile boolean over;
        private volatile boolean lost;
        /** Whether it was lost before the last survey was made: then that one tells whether there is anybody to blame. */
        private boolean lostBefore;

        /** How many outages were over when it was last seen to be held. */
        private long outagesOver;

        Running(Lease lease, Job job, WorkerRunner workerRunner, long outagesOver) {
            this.lease = lease;
            this.job = job;
            this.workerRunner = workerRunner;
            this.outagesOver = outagesOver;
        }
    }

    /**
     * Makes the reconciler of a node.
     *
     * @param leases where ownership is kept
     * @param membership this node
     * @param jobs what it could run
     * @param settings the numbers
     * @param platform the clock
     * @param listener who hears of leases
     * @param outageTracker whether the store was missed
     * @param passSoon asks for a pass
     */
    public Reconciler(
            Leases leases,
            Membership membership,
            Jobs jobs,
            Settings settings,
            Platform platform,
            FanoutListener listener,
            OutageTracker outageTracker,
            Runnable passSoon) {
        this.leases = leases;
        this.membership = membership;
        this.jobs = jobs;
        this.settings = settings;
        this.platform = platform;
        this.listener = listener;
        this.outageTracker = outageTracker;
        this.passSoon = passSoon;
    }

    @Override
    public String name() {
        return "reconciler";
    }

    @Override
    public boolean holds(Lease lease) {
        Running mine = running.get(lease.resource());
        return mine != null && mine.lease.equals(lease) && !mine.lost && !mine.over && membership.isSafe(lease.node());
    }

    @Override
    public void lost(Lease lease) {
        Running mine = running.get(lease.resource());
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

    /**
     * Asks every worker to end.
     *
     * @return completed when all have
     */
    public CompletableFuture<Void> stopAll() {
        return stopEach(running.values().stream());
    }

    /**
     * Asks the workers to end that call a child's code.
     *
     * @return completed when they have
     */
    public CompletableFuture<Void> stopChildren() {
        return stopEach(running.values().stream().filter(one -> !one.job.needs().isEmpty()));
    }

    private static CompletableFuture<Void> stopEach(Stream<Running> some) {
        return CompletableFuture.allOf(some.map(one -> one.workerRunner.stop()).toArray(CompletableFuture[]::new));
    }

    /** Ends every running worker without counting its lease as lost. Later passes begin new ones. */
    public void replaceWorkers() {
        running.values().forEach(one -> one.over = true);
    }

    /** Gives back every lease whose worker has ended, so that others need not wait. The last thing a node does. */
    public void releaseAll() {
        for (Running one : List.copyOf(running.values())) {
            if (one.workerRunner.stop().isDone()) {
                finish(one);
            }
        }
        tellLost();
    }

    private void pass(long node) {
        int lostBefore = lost;
        // MUST be from before the survey: a slow one proves nothing of the time after it was asked for
        long asked = platform.nanoTime();
        running.values().forEach(one -> one.lostBefore = one.lost);
        Survey survey = leases.survey();
        survey.nodes().forEach(membership::check);
        failureDetector.saw(survey.nodes(), platform.nanoTime());
        List<Node> alive = survey.nodes().stream()
                .filter(one -> failureDetector.isAlive(one.no(), asked))
                .toList();
        jobs.saw(survey, alive);
        Map<String, Held> held = survey.leases().stream().collect(Collectors.toMap(Held::resource, h -> h));
        Map<String, Job> jobs = this.jobs.all();
        Set<String> desired = desired(jobs, alive, node);
        for (Running one : List.copyOf(running.values())) {
            reconcile(one, held.get(one.lease.resource()), jobs, desired);
        }
        // A worker that began now would deliver under the gate versions of the incarnation that is over.
        boolean current = !survey.incarnation().over();
        for (String resource : desired) {
            Job job = jobs.get(resource);
            // a node that others may take for dead would lose it in the next pass, and take it again, and again
            if (job != null && current && !running.containsKey(resource) && membership.isSafe(node)) {
                takeIfFree(resource, job, held.get(resource), node, asked);
            }
        }
        releaseStrays(held.values(), desired, node);
        failureDetector.longDead(asked).forEach(leases::remove);
        if (++passes % PASSES_PER_SWEEP == 0) {
            this.jobs.sweep();
        }
        if (lost == lostBefore) {
            tellLost();
        }
    }

    /** A long pause costs all of them, whose workers end one after another: one line for all, when a pass has met no more. */
    private void tellLost() {
        if (lost > 0) {
            LOG.warn("leases lost={}: this node could not renew them in time, or others took them", lost);
            lost = 0;
        }
    }

    private static Set<String> desired(Map<String, Job> jobs, List<Node> alive, long node) {
        Set<String> desired = new TreeSet<>();
        jobs.forEach((resource, job) -> {
            if (Placement.owner(resource, job.among(alive)).equals(OptionalLong.of(node))) {
                desired.add(resource);
            }
        });
        return desired;
    }

    private void reconcile(Running one, @Nullable Held held, Map<String, Job> jobs, Set<String> desired) {
        Job now = jobs.get(one.lease.resource());
        boolean over = now == null || !now.of().equals(one.job.of());
        // a child that was attached anew, or whose copy took over, fences its worker before a survey shows why
        boolean unexplained = one.lost && !one.lostBefore;
        boolean taken = held == null
                || held.token() != one.lease.token()
                || !held.node().equals(OptionalLong.of(one.lease.node()));
        if (over) {
            one.over = true;
        } else if (taken || !membership.isSafe(one.lease.node())) {
            one.lost = true;
        } else if (!one.lost) {
            one.outagesOver = outageTracker.over();
        }
        if (one.over || one.lost || !desired.contains(one.lease.resource())) {
            stop(one);
        }
        if (one.ending != null && !unexplained && one.workerRunner.stop().isDone()) {
            finish(one);
        }
    }

    private void stop(Running one) {
        if (one.ending == null) {
            one.ending = one.workerRunner.stop().thenRun(passSoon);
        }
    }

    /**
     * MUST come after the worker's last step: a lease that is free while its worker still acts has two owners. What can't be
     * released now is still known as running, and released by a later pass.
     */
    private void finish(Running one) {
        try {
            one.workerRunner.finish();
        } catch (StoreUnavailableException down) {
            LOG.debug("resource={} is kept until the database answers", one.lease.resource(), down);
            return;
        } catch (RuntimeException notYet) {
            LOG.warn(
                    "resource={} is kept: what its worker has left to do failed, and is tried again",
                    one.lease.resource(),
                    notYet);
            return;
        }
        jobs.ended(one.lease);
        if (!one.lost || one.over) {
            // whoever ended the attachment may have freed it already; then nothing happens
            leases.release(one.lease);
        }
        running.remove(one.lease.resource());
        if (one.lost && !one.over) {
            if (!outageTracker.anySince(one.outagesOver)) {
                lost++;
            }
            LOG.debug("lease lost resource={} token={}", one.lease.resource(), one.lease.token());
            listener.leaseLost(one.lease.resource());
        } else {
            listener.leaseReleased(one.lease.resource());
        }
    }

    /** A lease that was taken though the answer never arrived, and is placed elsewhere by now: nobody else could take it. */
    private void releaseStrays(Collection<Held> all, Set<String> desired, long node) {
        for (Held held : all) {
            boolean mine = held.node().equals(OptionalLong.of(node));
            if (mine && !running.containsKey(held.resource()) && !desired.contains(held.resource())) {
                leases.release(new Lease(held.resource(), node, held.token()));
            }
        }
    }

    private void takeIfFree(String resource, Job job, @Nullable Held held, long node, long now) {
        boolean free = held == null
                || held.node().isEmpty()
                || held.node().getAsLong() == node
                || !failureDetector.isAlive(held.node().getAsLong(), now);
        if (free) {
            leases.take(resource, held == null ? 0 : held.token(), node).ifPresent(lease -> begin(lease, job));
        }
    }

    private void begin(Lease lease, Job job) {
        WorkerRunner workerRunner = jobs.begin(lease);
        running.put(lease.resource(), new Running(lease, job, workerRunner, outageTracker.over()));
        listener.leaseTaken(lease.resource(), lease.token());
        workerRunner.signal();
    }
}
