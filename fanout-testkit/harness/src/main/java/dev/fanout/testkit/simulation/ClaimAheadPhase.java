// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.FlowSetup.pick;

import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.testkit.simulation.JobCluster.Replica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Lets up to three processes drain backlogs of quick jobs, so that they claim ahead. Meanwhile processes are killed or stopped,
 * responses are lost, some calls are slow or fail, and the application claims jobs itself. {@link JobCluster} checks the rules.
 */
final class ClaimAheadPhase {
    private static final int SEEDS_PER_PHASE = 8;
    private static final int FAULTS = 12;

    private final long seed;
    private final Random random;
    private final ViolationReporter violations;
    private final List<Replica> replicas = new ArrayList<>();
    private final int threads;
    private final int inFlight;
    private final int attempts;
    private final int entities;
    private final int callsPerSlowCall;
    private final int callsPerFailure;

    /** What a run has drawn. The kills and lost responses are those that hit a claim ahead. */
    record Drawn(int claimsAhead, int givenBack, int kills, int lostResponses, int repeats) {}

    ClaimAheadPhase(long seed, ViolationReporter violations) {
        this.seed = seed;
        this.random = new Random((seed + 1) * 0xa0761d6478bd642fL);
        this.violations = violations;
        this.threads = pick(random, List.of(1, 2, 4));
        this.inFlight = threads * pick(random, List.of(1, 2, 2, 3)) + random.nextInt(2);
        this.attempts = pick(random, List.of(2, 2, 5));
        this.entities = pick(random, List.of(30, 300, 1_000_000, 1_000_000));
        this.callsPerSlowCall = pick(random, List.of(40, 200, 1_000_000));
        this.callsPerFailure = pick(random, List.of(100, 1_000_000));
    }

    static void runIfSelected(long seed, ViolationReporter violations) {
        if (seed % SEEDS_PER_PHASE == 6) {
            Drawn _ = new ClaimAheadPhase(seed, violations).run();
        }
    }

    Drawn run() {
        try (JobCluster cluster =
                new JobCluster(seed, inFlight, Settings.defaults().attempts(attempts))) {
            cluster.callTime = _ ->
                    Duration.ofNanos(random.nextLong(random.nextInt(callsPerSlowCall) == 0 ? 400_000_000 : 2_000_000));
            cluster.outcome = _ -> switch (random.nextInt(2 * callsPerFailure)) {
                case 0 -> Outcome.failed(new IllegalStateException("simulated failure"));
                case 1 -> Outcome.retry(Duration.ofMillis(random.nextInt(5_000)));
                default -> Outcome.applied();
            };
            for (int i = random.nextInt(3); i >= 0; i--) {
                replicas.add(cluster.start(threads));
            }
            int appended = 0;
            for (int i = 0; i < FAULTS && cluster.violations.isEmpty(); i++) {
                if (appended - cluster.done() < 200) {
                    appended += 400;
                    cluster.append(400, _ -> "e" + random.nextInt(entities));
                }
                int calls = cluster.calls.size() + 1 + random.nextInt(150);
                cluster.passUntil(JobCluster.LEASE.multipliedBy(2), () -> cluster.calls.size() >= calls);
                injectFault(cluster);
            }
            cluster.drain();
            cluster.violations.stream()
                    .findFirst()
                    .ifPresent(first -> violations.violated(Invariant.CLAIMS_AHEAD, first + " (" + this + ")"));
            return new Drawn(
                    cluster.claimsAhead, cluster.givenBack, cluster.killsAhead, cluster.lostAhead, cluster.repeats);
        }
    }

    private void injectFault(JobCluster cluster) {
        int index = random.nextInt(replicas.size());
        Replica replica = replicas.get(index);
        switch (random.nextInt(6)) {
            case 0, 1, 2 -> {
                if (random.nextBoolean()) {
                    cluster.pass(Duration.ofMillis(random.nextInt(300)));
                }
                replica.kill();
                replicas.set(index, cluster.start(threads));
            }
            case 3 -> {
                replica.stop();
                replicas.set(index, cluster.start(threads));
            }
            case 4 -> replica.loseResponse(1 + random.nextInt(2));
            default -> cluster.claimManually(1 + random.nextInt(20), Duration.ofMillis(random.nextInt(50)));
        }
    }

    @Override
    public String toString() {
        return "%d processes with %d threads, inFlight %d, attempts %d, %d entities"
                .formatted(replicas.size(), threads, inFlight, attempts, entities);
    }
}
