// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.JobCluster.Job;
import dev.fanout.testkit.simulation.JobCluster.Replica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;

/**
 * Kills and stops processes that run a mix of plain, transactional and long jobs. Beside the rules of {@link JobCluster}, a transactional
 * job commits once, no job follows a committed successor, and a long job resumes within two seconds of its last report.
 */
final class JobPhase {
    private static final int SEEDS_PER_PHASE = 8;
    private static final int FAULTS = 10;
    private static final int PAGES = 60;
    private static final Duration PAGE_TIME = Duration.ofMillis(100);
    private static final int PAGES_IN_TWO_SECONDS = 20;

    private final long seed;
    private final Random random;
    private final Map<String, Long> committedVersions = new HashMap<>();
    private final Map<Job, Long> reported = new HashMap<>();
    private int commits;
    private int resumes;

    record Drawn(int commits, int resumes, List<String> violations) {}

    JobPhase(long seed) {
        this.seed = seed;
        this.random = new Random((seed + 1) * 0xe7037ed1a0b428dbL);
    }

    static void runIfSelected(long seed, ViolationReporter violations) {
        if (seed % SEEDS_PER_PHASE == 2) {
            new JobPhase(seed)
                    .run().violations().stream()
                            .findFirst()
                            .ifPresent(first -> violations.violated(Invariant.CLAIMS_AHEAD, first));
        }
    }

    Drawn run() {
        int threads = 1 + random.nextInt(4);
        int entities = random.nextBoolean() ? 20 : 1_000_000;
        try (JobCluster cluster = new JobCluster(seed, 100, Settings.defaults().attempts(50))) {
            cluster.hasLongJobs = true;
            cluster.work = (item, sleep) -> work(cluster, item, sleep);
            cluster.outcome = item -> kind(item) % 2 == 0 ? commit(cluster, item) : Outcome.applied();
            List<Replica> replicas = new ArrayList<>(List.of(cluster.start(threads), cluster.start(threads)));
            for (int i = 0; i < FAULTS && cluster.violations.isEmpty(); i++) {
                cluster.append(40, _ -> "e" + random.nextInt(entities));
                int calls = cluster.calls.size() + 1 + random.nextInt(30);
                cluster.passUntil(JobCluster.LEASE.multipliedBy(2), () -> cluster.calls.size() >= calls);
                cluster.pass(Duration.ofMillis(random.nextInt(random.nextBoolean() ? 5 : 5_000)));
                int index = random.nextInt(replicas.size());
                if (random.nextInt(4) == 0) {
                    replicas.get(index).stop();
                } else {
                    replicas.get(index).kill();
                }
                replicas.set(index, cluster.start(threads));
            }
            cluster.drain();
            return new Drawn(commits, resumes, List.copyOf(cluster.violations));
        }
    }

    private static int kind(Queue.Item item) {
        return Math.floorMod(
                item.event().entity().id().hashCode() + 7 * item.event().version(), 30);
    }

    private void work(JobCluster cluster, Queue.Item item, Predicate<Duration> sleep) {
        Job job = Job.of(item.event());
        cluster.expect(
                committedVersions.getOrDefault(job.entity(), 0L) < job.version(),
                job + " runs after it or a successor has committed");
        if (kind(item) != 1) {
            boolean _ = sleep.test(Duration.ofNanos(random.nextLong(2_000_000)));
            return;
        }
        long page = item.progress().done();
        long last = reported.getOrDefault(job, 0L);
        cluster.expect(
                page <= last && page >= last - PAGES_IN_TWO_SECONDS,
                job + " resumes at " + page + " after it has reported " + last);
        resumes += page > 0 ? 1 : 0;
        reported.put(job, page);
        while (page < PAGES && sleep.test(PAGE_TIME)) {
            item.progress(++page, PAGES);
            reported.put(job, page);
        }
    }

    private Outcome commit(JobCluster cluster, Queue.Item item) {
        try (MemoryTransaction tx = cluster.begin()) {
            cluster.api.acknowledge(tx, item);
            tx.commit();
        }
        commits++;
        committedVersions.put(item.event().entity().id(), item.event().version());
        return Outcome.applied();
    }
}
