// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.schedule.Schedule;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.SteppingClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs one schedule on up to three replicas, which race to set its timer. They are killed, stopped, stalled and replaced by a release
 * with other due times.
 *
 * <ul>
 *   <li>A run is never early, and runs neither overlap nor go back in time.
 *   <li>Only a kill or a failure repeats a due time.
 *   <li>After each fault, every due time of the current release runs. A rolling restart loses none.
 *   <li>After downtime, one late run replaces the missed ones.
 * </ul>
 */
final class SchedulePhase {

    private static final int SEEDS_PER_PHASE = 16;
    private static final int STEPS = 6;
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final Duration LEASE = Duration.ofSeconds(5);

    /** Covers a takeover, an expired lease, and a run that an old replica has scheduled. */
    private static final long SETTLES_IN = 45;

    /** A due time runs within so many seconds while nothing fails. */
    private static final long RUNS_IN = 4;

    enum Step {
        KILL,
        ROLLING_RESTART,
        DEPLOY,
        DOWNTIME,
        STALLS,
        FAILING_RUN
    }

    /** The due times in seconds. No two releases share one. */
    private enum Release {
        EVERY_10(10, 0),
        EVERY_20(20, 5),
        OFF(0, 0);

        private final long period;
        private final long offset;

        Release(long period, long offset) {
            this.period = period;
            this.offset = offset;
        }

        Optional<Instant> next(Instant after) {
            return this == OFF
                    ? Optional.empty()
                    : Optional.of(Instant.ofEpochSecond(
                            Math.floorDiv(after.getEpochSecond() - offset, period) * period + period + offset));
        }

        /** Returns the due times after one second, up to and including another. */
        List<Long> between(long from, long to) {
            return LongStream.rangeClosed(from + 1, to)
                    .filter(second -> this != OFF && second % period == offset)
                    .boxed()
                    .toList();
        }
    }

    private record Run(long due, CoroutineProcess process, boolean fails) {}

    /** What a run has drawn. The repeats are those after a kill. */
    record Drawn(Map<Step, Integer> steps, int runs, int repeats) {}

    private final Random random;
    private final ViolationReporter violations;
    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final List<ScheduleReplica> replicas = new ArrayList<>();
    private final List<Run> runs = new ArrayList<>();
    private final List<Step> steps = new ArrayList<>();
    private Release release = Release.EVERY_10;
    private @Nullable CoroutineProcess running;
    private boolean stalls;
    private long failingDue = -1;
    private int repeats;
    private boolean isViolated;

    SchedulePhase(long seed, ViolationReporter violations) {
        this.random = new Random((seed + 7) * 0xd6e8feb86659fd93L);
        this.violations = violations;
        this.scheduler = new CoroutineScheduler(random);
        this.world = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
    }

    static void runIfSelected(long seed, ViolationReporter violations) {
        if (seed % SEEDS_PER_PHASE == 3) {
            Drawn _ = new SchedulePhase(seed, violations).run();
        }
    }

    Drawn run() {
        try (scheduler) {
            // At the first start, each replica finds no timer, and a stalled one sets it after it has fired.
            stalls = random.nextBoolean();
            startSome();
            pass(30 * SECOND);
            stalls = false;
            pass(SETTLES_IN * SECOND);
            while (steps.size() < STEPS && !isViolated) {
                Step step = Step.values()[random.nextInt(Step.values().length)];
                steps.add(step);
                take(step);
                pass(SETTLES_IN * SECOND);
                expectEachRun(() -> pass(25 * SECOND));
            }
            expect(scheduler.failure() == null, "a task threw " + scheduler.failure());
        }
        Map<Step, Integer> counts = new EnumMap<>(Step.class);
        steps.forEach(step -> counts.merge(step, 1, Integer::sum));
        return new Drawn(counts, runs.size(), repeats);
    }

    private void take(Step step) {
        switch (step) {
            case KILL -> {
                scheduler.await(world, random.nextLong(20 * SECOND), () -> running != null);
                replicas.remove(random.nextInt(replicas.size())).kill();
                start();
            }
            case ROLLING_RESTART -> expectEachRun(this::replaceAll);
            case DEPLOY -> {
                release = List.copyOf(EnumSet.complementOf(EnumSet.of(release))).get(random.nextInt(2));
                replaceAll();
            }
            case DOWNTIME -> downtime();
            case STALLS -> {
                stalls = true;
                replaceAll();
                pass(30 * SECOND);
                stalls = false;
            }
            case FAILING_RUN ->
                release.next(Instant.ofEpochSecond(now())).ifPresent(due -> failingDue = due.getEpochSecond());
        }
    }

    private void replaceAll() {
        for (ScheduleReplica old : List.copyOf(replicas)) {
            start();
            pass(SECOND + random.nextLong(12 * SECOND));
            scheduler.await(world, Long.MAX_VALUE, old::isStarted);
            replicas.remove(old);
            old.stop();
        }
    }

    private void downtime() {
        replicas.forEach(ScheduleReplica::stop);
        replicas.clear();
        long from = now();
        int before = runs.size();
        // The next due time must not come so soon that it replaces the late run.
        do {
            pass((20 + random.nextInt(40)) * SECOND);
        } while (!release.between(now(), now() + RUNS_IN + 1).isEmpty());
        long to = now();
        startSome();
        pass(RUNS_IN * SECOND);
        // A run that was due just before the stop may still wait.
        List<Long> late =
                runs.subList(before, runs.size()).stream().map(Run::due).toList();
        expect(
                late.size() == (release == Release.OFF ? 0 : 1),
                "after downtime from " + from + " to " + to + ", the runs are " + late);
    }

    private void expectEachRun(Runnable meanwhile) {
        long from = now();
        meanwhile.run();
        long to = now();
        pass(RUNS_IN * SECOND);
        List<Long> ran = runs.stream()
                .map(Run::due)
                .filter(due -> due > from && due <= to)
                .toList();
        expect(ran.equals(release.between(from, to)), release + " ran " + ran + " from " + from + " to " + to);
    }

    private void startSome() {
        for (int i = random.nextInt(3); i >= 0; i--) {
            start();
        }
    }

    private void start() {
        CoroutineProcess process = scheduler.newProcess();
        Schedule schedule =
                new Schedule("report", release != Release.OFF, release::next, LEASE, due -> call(process, due));
        ScheduleReplica replica = new ScheduleReplica(
                process,
                database,
                schedule,
                () -> random.nextLong(stalls && random.nextBoolean() ? 14 * SECOND : SECOND / 50));
        replicas.add(replica);
        replica.start();
    }

    private void call(CoroutineProcess process, Instant dueAt) {
        if (process.isKilled()) {
            return;
        }
        long due = dueAt.getEpochSecond();
        expect(due <= now(), "the run of " + due + " starts at " + now());
        expect(running == null || running.isKilled(), "the run of " + due + " starts beside another");
        if (!runs.isEmpty() && runs.getLast().due() >= due) {
            Run last = runs.getLast();
            expect(last.due() == due, "the run of " + due + " follows that of " + last.due());
            expect(last.fails() || last.process().isKilled(), "the run of " + due + " is repeated");
            repeats += last.fails() ? 0 : 1;
        }
        Run run = new Run(due, process, due == failingDue);
        runs.add(run);
        running = process;
        var _ = process.sleep(random.nextLong(SECOND));
        running = process.isKilled() && running != process ? running : null;
        if (run.fails()) {
            throw new IllegalStateException("simulated failure");
        }
    }

    private long now() {
        return scheduler.now() / SECOND;
    }

    private void pass(long nanos) {
        scheduler.await(world, nanos, () -> false);
    }

    private void expect(boolean holds, String observation) {
        if (!holds && !isViolated) {
            isViolated = true;
            violations.violated(Invariant.SCHEDULES, observation + " (after " + steps + ")");
        }
    }
}
