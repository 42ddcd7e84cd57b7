// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.FanoutListener;
import dev.fanout.Settings;
import dev.fanout.internal.cluster.Reconciler.Job;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.DatabaseOutageTracker;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.TestPlatform;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.runtime.WorkerRunner;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Leases.Survey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** What a process runs, with workers that do nothing, or never end. */
final class ListedNode implements Reconciler.Jobs, FanoutListener {

    final TestPlatform platform;
    Map<String, Job> all;
    int sweeps;
    final Map<String, Lease> running = new TreeMap<>();
    final List<WorkerRunner> activities = new ArrayList<>();
    final List<String> events = new ArrayList<>();
    final Membership membership;
    final DatabaseOutageTracker databaseOutageTracker;
    final Reconciler reconciler;
    final WorkerRunner heartbeat;
    final WorkerRunner reconciling;
    final HandPlatform steps;
    boolean blocked;

    ListedNode(TestPlatform platform, ListedLeases leases, String name, Set<String> children, Map<String, String> all) {
        Settings settings = Settings.defaults();
        this.platform = platform;
        this.steps = new HandPlatform(platform);
        this.all = jobs(all);
        membership = new Membership(leases, settings, platform, name, () -> children);
        databaseOutageTracker = databaseOutageTracker();
        reconciler =
                new Reconciler(leases, membership, this, settings, platform, this, databaseOutageTracker, this::soon);

        heartbeat = new WorkerRunner(platform, membership, databaseOutageTracker);
        reconciling = new WorkerRunner(platform, reconciler, databaseOutageTracker);
    }

    DatabaseOutageTracker databaseOutageTracker() {
        return new DatabaseOutageTracker(
                platform, new Backoff(platform, Duration.ofMillis(200), Duration.ofSeconds(5)), this);
    }

    void start() {
        membership.onJoined(this::soon);
        membership.onVerdict(heartbeat::signal);
        heartbeat.signal();
    }

    void reconcile() {
        reconciler.step();
    }

    /** As a killed process: nothing is given back. */
    void die() {
        assertThat(heartbeat.stop()).isCompleted();
        assertThat(reconciling.stop()).isCompleted();
        running.clear();
    }

    void signalAll() {
        activities.forEach(WorkerRunner::signal);
    }

    void endSteps() {
        steps.runHeld();
    }

    void soon() {
        reconciling.signal();
    }

    @Override
    public Map<String, Job> all() {
        return all;
    }

    @Override
    public WorkerRunner begin(Lease lease) {
        running.put(lease.resource(), lease);
        steps.held = () -> blocked;
        WorkerRunner workerRunner = new WorkerRunner(steps, new Still(lease.resource()), databaseOutageTracker());
        activities.add(workerRunner);
        return workerRunner;
    }

    @Override
    public void ended(Lease lease) {
        running.remove(lease.resource());
    }

    @Override
    public void onSurvey(Survey survey, List<Leases.Node> alive) {}

    @Override
    public void sweep() {
        sweeps++;
    }

    @Override
    public void leaseTaken(String resource, long token) {
        events.add("taken " + resource + " " + token);
    }

    @Override
    public void leaseReleased(String resource) {
        events.add("released " + resource);
    }

    @Override
    public void leaseLost(String resource) {
        events.add("lost " + resource);
    }

    static Map<String, Job> jobs(Map<String, String> children) {
        Map<String, Job> jobs = new HashMap<>();
        children.forEach((resource, child) ->
                jobs.put(resource, new Job(child.isEmpty() ? Set.of() : Set.of(child), Set.of(), "first", Set.of())));
        return jobs;
    }

    private record Still(String name) implements Worker {

        @Override
        public NextStep step() {
            return NextStep.ON_SIGNAL;
        }
    }
}
