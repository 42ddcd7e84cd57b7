// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.testkit.simulation.JobCluster.Call;
import dev.fanout.testkit.simulation.JobCluster.Job;
import dev.fanout.testkit.simulation.JobCluster.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the calls and claims of consumers that claim ahead, in virtual time. {@link JobCluster} also checks each call. */
class ClaimAheadTest {

    private static final int THREADS = 4;

    @ParameterizedTest(name = "after {0} quick jobs")
    @ValueSource(ints = {0, 300})
    void a_second_process_gets_its_share_of_slow_jobs_within_a_second(int quick) {
        try (JobCluster cluster = cluster(2 * THREADS)) {
            cluster.callTime = job -> ofMillis(job.entity().startsWith("slow") ? 200 : 1);
            cluster.enqueue(quick + 80, i -> (i < quick ? "e" : "slow") + i);
            cluster.start(THREADS);
            passCalls(cluster, quick + THREADS);

            Replica second = cluster.start(THREADS);
            cluster.pass(ofSeconds(1));

            assertThat(second.calls()).isGreaterThanOrEqualTo(4 * THREADS);
            drain(cluster);
            assertThat(second.calls()).isBetween(30L, 50L);
            assertThat(cluster.peak).isEqualTo(2 * THREADS);
        }
    }

    @ParameterizedTest(name = "the waiting job: {0}")
    @ValueSource(strings = {"none", "deferred", "failed"})
    void a_backlog_takes_a_round_trip_per_25_jobs_also_beside_a_waiting_retry(String waiting) {
        try (JobCluster cluster = cluster(THREADS)) {
            cluster.outcome = item -> switch (item.event().entity().id()) {
                case "deferred" -> Outcome.retry(ofHours(1));
                case "failed" -> Outcome.failed(new IllegalStateException("simulated failure"));
                default -> Outcome.applied();
            };
            cluster.enqueue(1_501, i -> i == 0 ? waiting : "e" + i);

            cluster.start(THREADS);

            assertThat(cluster.passUntil(ofMinutes(1), () -> cluster.done() >= 1_500))
                    .isTrue();
            assertThat(cluster.roundTrips).isLessThan(1_500 / 25);
            assertThat(cluster.violations).isEmpty();
        }
    }

    @ParameterizedTest(name = "inFlight {0}, {1} entities")
    @CsvSource({"4, 100000", "6, 100000", "8, 100000", "6, 20", "8, 200"})
    void three_processes_keep_the_limit_and_each_entitys_order(int inFlight, int entities) {
        Random random = new Random(1);
        try (JobCluster cluster = cluster(inFlight)) {
            cluster.callTime = _ -> ofMillis(random.nextInt(100) == 0 ? 150 : 1);
            cluster.enqueue(800, _ -> "e" + random.nextInt(entities));

            for (int i = 0; i < 3; i++) {
                cluster.start(THREADS);
            }

            drain(cluster);
            assertThat(cluster.calls).hasSize(800);
            assertThat(cluster.claimsAhead).isPositive();
            assertThat(cluster.peak).isBetween(THREADS, inFlight);
        }
    }

    @ParameterizedTest(name = "attempts = {0}, {1} kills")
    @CsvSource({"1, 1", "2, 1", "2, 4", "5, 8"})
    void a_job_that_was_only_claimed_ahead_survives_the_kills_of_its_processes(int attempts, int kills) {
        try (JobCluster cluster = new JobCluster(1, THREADS, Settings.defaults().attempts(attempts))) {
            cluster.enqueue(1_500, ClaimAheadTest::distinct);

            killRepeatedly(cluster, kills);
            List<Job> called = cluster.calls.stream().map(Call::job).toList();
            cluster.start(THREADS);

            drain(cluster);
            assertThat(cluster.dead())
                    .filteredOn(job -> !called.contains(job))
                    .hasSizeLessThanOrEqualTo(attempts == 1 ? THREADS : 0);
            assertThat(cluster.killsAhead).isGreaterThanOrEqualTo(attempts == 1 ? 0 : 1);
        }
    }

    @Test
    void with_two_attempts_a_job_survives_one_crash_before_its_call_and_one_during_it() {
        try (JobCluster cluster = new JobCluster(1, THREADS, Settings.defaults().attempts(2))) {
            cluster.enqueue(300, ClaimAheadTest::distinct);
            Replica first = cluster.start(THREADS);
            assertThat(cluster.passUntil(ofSeconds(1), () -> first.ahead() > 20))
                    .isTrue();
            Job waiting = new Job("e" + (cluster.calls.size() + 15), 1);
            first.kill();
            Replica second = cluster.start(THREADS);
            assertThat(cluster.passUntil(
                            ofMinutes(1), () -> cluster.calls.getLast().job().equals(waiting)))
                    .isTrue();

            second.kill();
            cluster.start(THREADS);

            drain(cluster);
            assertThat(cluster.dead()).doesNotContain(waiting);
        }
    }

    @ParameterizedTest(name = "attempts = {0}")
    @ValueSource(ints = {2, 5})
    void a_job_that_kills_its_process_becomes_dead_and_the_jobs_behind_it_do_not(int attempts) {
        Job killer = new Job("e200", 1);
        try (JobCluster cluster = new JobCluster(1, 1, Settings.defaults().attempts(attempts))) {
            cluster.enqueue(400, ClaimAheadTest::distinct);

            int kills = 0;
            while (kills <= 2 * attempts) {
                Replica replica = cluster.start(1);
                int before = cluster.calls.size();
                if (!cluster.passUntil(
                        ofMinutes(1),
                        () -> cluster.calls.size() > before
                                && cluster.calls.getLast().job().equals(killer))) {
                    break;
                }
                replica.kill();
                kills++;
            }

            assertThat(kills).isBetween(attempts, attempts + 1);
            assertThat(cluster.killsAhead).isPositive();
            drain(cluster);
            assertThat(cluster.dead()).containsExactly(killer);
        }
    }

    @Test
    void graceful_stops_repeat_no_call_and_use_up_no_attempt() {
        try (JobCluster cluster = new JobCluster(1, THREADS, Settings.defaults().attempts(2))) {
            cluster.enqueue(800, i -> "e" + i % 300);

            for (int i = 0; i < 5; i++) {
                Replica replica = cluster.start(THREADS);
                assertThat(cluster.passUntil(ofSeconds(1), () -> replica.ahead() > 20))
                        .isTrue();
                replica.stop();
            }
            cluster.start(THREADS);

            drain(cluster);
            assertThat(cluster.calls).hasSize(800).allMatch(call -> call.attempt() == 1);
        }
    }

    @ParameterizedTest(name = "calls of {0} ms, killed {1} ms after a slow call began")
    @CsvSource({"1, 0", "1, 30", "1, 90", "1, 150", "10, 0", "10, 60", "10, 150"})
    void a_crash_repeats_the_running_calls_and_at_most_100_ms_of_finished_ones(int millis, int killedAfter) {
        try (JobCluster cluster = cluster(THREADS)) {
            cluster.callTime = job -> ofMillis(job.entity().startsWith("slow") ? 500 : millis);
            cluster.enqueue(500, i -> (i >= 300 && i < 300 + THREADS ? "slow" : "e") + i);
            Replica replica = cluster.start(THREADS);
            passCalls(cluster, 301);
            cluster.pass(ofMillis(killedAfter));

            replica.kill();
            cluster.start(THREADS);

            drain(cluster);
            int finished = killedAfter > 120 ? 0 : THREADS * 100 / millis;
            assertThat(cluster.calls.size() - 500).isBetween(1, THREADS + finished);
        }
    }

    @ParameterizedTest(name = "{0} kills")
    @ValueSource(ints = {0, 4})
    void the_documented_check_of_attempt_gives_up_only_the_failing_job(int kills) {
        List<String> givenUp = new ArrayList<>();
        try (JobCluster cluster = cluster(THREADS)) {
            cluster.callTime = job -> ofMillis(job.entity().endsWith("50") ? 150 : 1);
            cluster.outcome = item -> {
                String id = item.event().entity().id();
                if (item.attempt() > JobCluster.DOCUMENTED_ATTEMPTS) {
                    givenUp.add(id);
                    return Outcome.applied();
                }
                return id.equals("e900") ? Outcome.failed(new IllegalStateException("declined")) : Outcome.applied();
            };
            cluster.enqueue(1_000, ClaimAheadTest::distinct);

            killRepeatedly(cluster, kills);
            cluster.start(THREADS);

            drain(cluster);
            assertThat(givenUp).containsExactly("e900");
            assertThat(cluster.calls)
                    .filteredOn(call -> call.job().entity().equals("e900"))
                    .extracting(Call::attempt)
                    .containsExactly(1, 2, 3, 4);
        }
    }

    @Test
    void jobs_that_slow_calls_keep_from_starting_return_without_an_attempt() {
        try (JobCluster cluster = cluster(1)) {
            cluster.callTime = job -> ofMillis(job.entity().endsWith("0") ? 150 : 1);
            cluster.enqueue(200, ClaimAheadTest::distinct);

            cluster.start(1);

            drain(cluster);
            assertThat(cluster.givenBack).isPositive();
            assertThat(cluster.calls).hasSize(200).allMatch(call -> call.attempt() == 1);
        }
    }

    @Test
    void in_flight_limits_manual_claims_alone_and_beside_a_consumer_that_is_ahead() {
        try (JobCluster cluster = cluster(THREADS + 2)) {
            cluster.enqueue(600, ClaimAheadTest::distinct);
            for (int i = 0; i < 5; i++) {
                assertThat(cluster.claimManually(100, ofMillis(1))).isEqualTo(THREADS + 2);
            }

            Replica replica = cluster.start(THREADS);
            assertThat(cluster.passUntil(ofSeconds(1), () -> replica.ahead() > 20))
                    .isTrue();

            assertThat(cluster.claimManually(100, ofMillis(50))).isLessThanOrEqualTo(2);
            drain(cluster);
        }
    }

    @Test
    void no_job_that_was_claimed_ahead_starts_once_its_process_has_removed_the_instance() {
        try (JobCluster cluster = cluster(THREADS)) {
            cluster.enqueue(1_500, ClaimAheadTest::distinct);
            Replica replica = cluster.start(THREADS);
            assertThat(cluster.passUntil(ofMinutes(1), () -> replica.ahead() > 100))
                    .isTrue();

            assertThat(replica.fanout.queue(JobCluster.QUEUE).remove(JobCluster.INSTANCE))
                    .isTrue();
            int calls = cluster.calls.size();
            cluster.pass(ofSeconds(1));

            assertThat(cluster.calls).hasSizeLessThanOrEqualTo(calls + THREADS);
        }
    }

    @Test
    void an_erasure_makes_its_process_read_the_jobs_again_that_it_had_claimed_ahead() {
        try (JobCluster cluster = cluster(THREADS)) {
            List<String> unerased = new ArrayList<>();
            cluster.outcome = item -> {
                if (!item.event().erased()) {
                    unerased.add(item.event().entity().id());
                }
                return Outcome.applied();
            };
            cluster.enqueue(1_500, ClaimAheadTest::distinct);
            Replica replica = cluster.start(THREADS);
            assertThat(cluster.passUntil(ofMinutes(1), () -> replica.ahead() > 100))
                    .isTrue();
            String claimed = "e" + (cluster.calls.size() + 90);

            assertThat(replica.fanout.erase(EntityRef.of("asset", claimed))).isTrue();

            assertThat(cluster.passUntil(ofMinutes(1), () -> unerased.contains("e1499")))
                    .isTrue();
            assertThat(unerased).doesNotContain(claimed);
        }
    }

    @Test
    void a_tombstone_follows_a_job_that_was_claimed_ahead_before_another_process_erased_it() {
        try (JobCluster cluster = cluster(THREADS)) {
            List<Event> handled = new ArrayList<>();
            cluster.outcome = item -> {
                handled.add(item.event());
                return Outcome.applied();
            };
            cluster.enqueue(1_500, ClaimAheadTest::distinct);
            Replica replica = cluster.start(THREADS);
            assertThat(cluster.passUntil(ofMinutes(1), () -> replica.ahead() > 100))
                    .isTrue();
            EntityRef claimed = EntityRef.of("asset", "e" + (cluster.calls.size() + 90));

            assertThat(cluster.api.erase(claimed)).isTrue();

            cluster.pass(ofSeconds(10));
            assertThat(handled)
                    .filteredOn(event -> event.entity().equals(claimed))
                    .map(Event::erased)
                    .containsExactly(false, true);
        }
    }

    private static String distinct(int job) {
        return "e" + job;
    }

    private static JobCluster cluster(int inFlight) {
        return new JobCluster(1, inFlight, Settings.defaults());
    }

    /** Kills a process that is far ahead, and each successor within its first calls, once the leases have expired. */
    private static void killRepeatedly(JobCluster cluster, int kills) {
        for (int i = 0; i < kills; i++) {
            Replica replica = cluster.start(THREADS);
            int calls = cluster.calls.size() + (i == 0 ? 300 : 3 * THREADS + i);
            cluster.passUntil(ofMinutes(1), () -> replica.ahead() > 100 || cluster.calls.size() >= calls);
            replica.kill();
            cluster.pass(JobCluster.LEASE.plusSeconds(1));
        }
    }

    private static void passCalls(JobCluster cluster, int calls) {
        assertThat(cluster.passUntil(ofMinutes(1), () -> cluster.calls.size() >= calls))
                .isTrue();
    }

    private static void drain(JobCluster cluster) {
        cluster.drain();
        assertThat(cluster.violations.stream().limit(5)).isEmpty();
    }
}
