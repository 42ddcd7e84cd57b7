// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.FanoutListener;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Platform;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WorkerRunnerTest {

    private final TestPlatform platform = new TestPlatform();
    private final DatabaseOutageTracker databaseOutageTracker = databaseOutageTracker(platform);
    private final Counting worker = new Counting();
    private final WorkerRunner workerRunner = new WorkerRunner(platform, worker, databaseOutageTracker);

    @Test
    void nothing_runs_before_the_first_signal() {
        platform.pass(Duration.ofHours(1));

        assertThat(worker.steps).isZero();
    }

    @Test
    void a_step_at_once_follows_without_a_signal() {
        worker.answers.addAll(List.of(NextStep.NOW, NextStep.NOW));

        workerRunner.signal();
        platform.settle();

        assertThat(worker.steps).isEqualTo(3);
    }

    @Test
    void a_step_after_a_while_comes_then_and_once() {
        worker.answers.add(NextStep.after(Duration.ofSeconds(5)));

        workerRunner.signal();
        platform.pass(Duration.ofMillis(4_999));
        assertThat(worker.steps).isEqualTo(1);
        platform.pass(Duration.ofHours(1));
        assertThat(worker.steps).isEqualTo(2);
    }

    /** An append hints at the relay, and has nothing to do with the engine's end. */
    @Test
    void whoever_asks_for_a_step_after_the_end_is_not_told_off() {
        platform.refuse();
        workerRunner.signalAfter(Duration.ofMillis(1));
        assertThat(worker.steps).isZero();
    }

    @Test
    void a_signal_brings_the_step_earlier_and_calls_the_timer_off() {
        worker.answers.add(NextStep.after(Duration.ofSeconds(5)));

        workerRunner.signal();
        platform.settle();
        workerRunner.signal();
        platform.pass(Duration.ofHours(1));

        assertThat(worker.steps).isEqualTo(2);
    }

    @Test
    void a_signal_during_a_step_is_remembered() {
        worker.during = () -> {
            worker.during = () -> {};
            workerRunner.signal();
            workerRunner.signal();
        };

        workerRunner.signal();
        platform.settle();

        assertThat(worker.steps).isEqualTo(2);
    }

    @Test
    void a_step_that_fails_comes_again_after_a_pause() {
        worker.during = () -> {
            worker.during = () -> {};
            throw new IllegalStateException("once");
        };

        workerRunner.signal();
        platform.settle();
        assertThat(worker.steps).isEqualTo(1);
        platform.pass(Duration.ofSeconds(1));
        assertThat(worker.steps).isEqualTo(2);
    }

    @Test
    void an_error_does_not_end_the_worker_either() {
        worker.during = () -> {
            worker.during = () -> {};
            throw new AssertionError("once");
        };

        workerRunner.signal();
        platform.pass(Duration.ofSeconds(1));

        assertThat(worker.steps).isEqualTo(2);
    }

    @Test
    void stopping_before_the_start_ends_it_for_good() {
        assertThat(workerRunner.stop()).isCompleted();

        workerRunner.signal();
        workerRunner.signalAfter(Duration.ofSeconds(1));
        platform.pass(Duration.ofHours(1));

        assertThat(worker.steps).isZero();
    }

    @Test
    void stopping_waits_for_the_step_that_runs_and_no_other_follows() {
        List<Boolean> doneDuringTheStep = new ArrayList<>();
        worker.answers.add(NextStep.NOW);
        worker.during = () -> doneDuringTheStep.add(workerRunner.stop().isDone());

        workerRunner.signal();
        platform.settle();

        assertThat(doneDuringTheStep).containsExactly(false);
        assertThat(workerRunner.stop()).isCompleted();
        workerRunner.signal();
        platform.settle();
        assertThat(worker.steps).isEqualTo(1);
    }

    @Test
    void a_step_that_was_queued_when_it_was_stopped_does_not_run() {
        workerRunner.signal();
        CompletableFuture<Void> stopped = workerRunner.stop();
        assertThat(stopped).isNotCompleted();

        platform.settle();

        assertThat(stopped).isCompleted();
        assertThat(worker.steps).isZero();
    }

    @Test
    void a_platform_that_is_shut_down_ends_it() {
        platform.refuse();

        workerRunner.signal();

        assertThat(workerRunner.stop()).isCompleted();
    }

    @Test
    void a_step_that_a_platform_cuts_short_which_is_shut_down_has_not_failed() {
        worker.during = () -> {
            CompletableFuture<Void> unused = workerRunner.stop();
            throw new RejectedExecutionException("shut down");
        };
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            workerRunner.signal();
            platform.settle();
        } finally {
            System.setErr(before);
        }
        assertThat(workerRunner.stop()).isCompleted();
        assertThat(log.toString(StandardCharsets.UTF_8)).doesNotContain("will be tried again");
    }

    @Test
    void a_step_that_may_not_act_says_nothing_of_the_store() {
        List<String> heard = new ArrayList<>();
        DatabaseOutageTracker told = new DatabaseOutageTracker(
                platform, new Backoff(platform, Duration.ofMillis(200), Duration.ofSeconds(5)), new FanoutListener() {
                    @Override
                    public void storeUnavailable(Throwable cause) {
                        heard.add("unavailable");
                    }

                    @Override
                    public void storeAvailable() {
                        heard.add("available");
                    }
                });
        worker.during = () -> {
            worker.during = () -> {};
            throw new StoreUnavailableException("down", null);
        };
        worker.answers.add(NextStep.idleFor(Duration.ofSeconds(1)));

        new WorkerRunner(platform, worker, told).signal();
        platform.pass(Duration.ofSeconds(1));
        assertThat(worker.steps).isEqualTo(2);
        assertThat(heard).containsExactly("unavailable");
        platform.pass(Duration.ofSeconds(1));
        assertThat(heard).containsExactly("unavailable", "available");
    }

    @Test
    void a_worker_whose_activity_has_stopped_does_not_keep_an_outage_up() {
        List<String> heard = new ArrayList<>();
        DatabaseOutageTracker told = new DatabaseOutageTracker(
                platform, new Backoff(platform, Duration.ofMillis(200), Duration.ofSeconds(5)), new FanoutListener() {
                    @Override
                    public void storeAvailable() {
                        heard.add("available");
                    }
                });
        worker.during = () -> {
            throw new StoreUnavailableException("down", null);
        };
        WorkerRunner stopped = new WorkerRunner(platform, worker, told);
        stopped.signal();
        platform.pass(Duration.ZERO);
        told.failed("another", told.endedOutages(), new StoreUnavailableException("down", null));

        assertThat(stopped.stop()).isDone();
        assertThat(heard).isEmpty();
        told.succeeded("another");

        assertThat(heard).containsExactly("available");
    }

    private static DatabaseOutageTracker databaseOutageTracker(Platform platform) {
        return new DatabaseOutageTracker(
                platform,
                new Backoff(platform, Duration.ofMillis(200), Duration.ofSeconds(5)),
                new FanoutListener() {});
    }

    private static final class Counting implements Worker {

        private final List<NextStep> answers = new ArrayList<>();
        private Runnable during = () -> {};
        private int steps;

        @Override
        public NextStep step() {
            steps++;
            during.run();
            return answers.isEmpty() ? NextStep.ON_SIGNAL : answers.remove(0);
        }

        @Override
        public String name() {
            return "counting";
        }
    }
}
