// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.FanoutListener;
import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The same with real threads: signals and ends that come from everywhere at once. */
@Timeout(60)
class WorkerRunnerThreadsTest {

    @Test
    void steps_never_overlap_no_signal_is_lost_and_none_runs_after_the_end() throws Exception {
        try (Threads threads = new Threads()) {
            for (int round = 0; round < 200; round++) {
                Exclusive exclusive = new Exclusive();
                WorkerRunner busy = new WorkerRunner(threads, exclusive, databaseOutageTracker(threads));
                signalFromManyThreads(threads, busy, exclusive);
                busy.stop().get(10, TimeUnit.SECONDS);
                exclusive.ended = true;
                busy.signal();
                assertThat(exclusive.faults).hasValue(0);
                assertThat(exclusive.seen).isEqualTo(exclusive.written.get());
            }
            assertThat(threads.faults).hasValue(0);
        }
    }

    private static void signalFromManyThreads(Threads threads, WorkerRunner busy, Exclusive exclusive)
            throws Exception {
        CountDownLatch all = new CountDownLatch(4);
        for (int thread = 0; thread < 4; thread++) {
            threads.execute(() -> {
                for (int i = 0; i < 20; i++) {
                    exclusive.written.incrementAndGet();
                    busy.signal();
                }
                all.countDown();
            });
        }
        assertThat(all.await(10, TimeUnit.SECONDS)).isTrue();
        assertThat(exclusive.sawAll.get(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void hundreds_that_are_signalled_and_stopped_at_once_all_end_with_no_step_behind() throws Exception {
        try (Threads threads = new Threads()) {
            List<Exclusive> workers = new ArrayList<>();
            List<CompletableFuture<Void>> ends = new ArrayList<>();
            for (int i = 0; i < 300; i++) {
                Exclusive one = new Exclusive();
                one.restless = true;
                WorkerRunner restless = new WorkerRunner(threads, one, databaseOutageTracker(threads));
                CompletableFuture<Void> end = new CompletableFuture<>();
                threads.execute(restless::signal);
                threads.execute(() -> {
                    CompletableFuture<Void> unused = restless.stop().thenRun(() -> {
                        one.ended = true;
                        end.complete(null);
                    });
                });
                threads.execute(restless::signal);
                workers.add(one);
                ends.add(end);
            }
            CompletableFuture.allOf(ends.toArray(CompletableFuture[]::new)).get(30, TimeUnit.SECONDS);
            assertThat(workers).allMatch(one -> one.faults.get() == 0);
        }
    }

    private static DatabaseOutageTracker databaseOutageTracker(Platform platform) {
        return new DatabaseOutageTracker(
                platform,
                new Backoff(platform, Duration.ofMillis(200), Duration.ofSeconds(5)),
                new FanoutListener() {});
    }

    /** Counts a fault when a step overlaps another, or runs after the end. */
    private static final class Exclusive implements Worker {

        private final AtomicInteger written = new AtomicInteger();
        private final AtomicInteger inside = new AtomicInteger();
        private final AtomicInteger faults = new AtomicInteger();
        private final CompletableFuture<Boolean> sawAll = new CompletableFuture<>();
        private volatile boolean ended;
        private volatile boolean restless;
        private int seen;

        @Override
        public NextStep step() {
            if (inside.incrementAndGet() > 1 || ended) {
                faults.incrementAndGet();
            }
            seen = written.get();
            if (seen == 80) {
                sawAll.complete(true);
            }
            inside.decrementAndGet();
            return restless ? NextStep.after(Duration.ofNanos(1)) : NextStep.ON_SIGNAL;
        }

        @Override
        public String name() {
            return "exclusive";
        }
    }

    /** Real threads. */
    private static final class Threads implements Platform, AutoCloseable {

        private final ScheduledExecutorService pool = Executors.newScheduledThreadPool(8);
        private final AtomicInteger faults = new AtomicInteger();

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public void execute(Runnable task) {
            pool.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException | Error fault) {
                    faults.incrementAndGet();
                    throw fault;
                }
            });
        }

        @Override
        public void executeAll(List<Runnable> tasks, int atOnce) {
            tasks.forEach(Runnable::run);
        }

        @Override
        public Timer schedule(Duration delay, Runnable task) {
            var scheduled = pool.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
            return () -> scheduled.cancel(false);
        }

        @Override
        public long random() {
            return 0;
        }

        @Override
        public boolean shutdown(Duration timeout) {
            pool.shutdownNow();
            return true;
        }

        @Override
        public void close() {
            pool.shutdown();
            try {
                assertThat(pool.awaitTermination(10, TimeUnit.SECONDS)).isTrue();
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
