// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.FlowWorkload.NEVER;
import static dev.fanout.testkit.simulation.FlowWorkload.SECOND;
import static dev.fanout.testkit.simulation.FlowWorkload.seconds;

import dev.fanout.testkit.simulation.FlowWorkload.Job;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Records the handler calls of a {@link FlowPhase}, and measures how they used the threads. */
final class FlowHistory {

    /** How long an event may take from its commit to a free thread: a poll interval, and some lingering. */
    static final long LATENCY = SECOND + SECOND / 10;

    private static final int TIMELINE_ROWS = 20;

    /** A call of the handler. */
    static final class Call {
        final List<Job> jobs;
        final long start;
        long end = NEVER;

        /** The number of leading events that the call acknowledged. */
        int acknowledged;

        /** The event at which the call failed. */
        @Nullable
        Job failed;

        /** Whether the engine can tell which event failed. */
        boolean blames;

        /** Whether an earlier call had blamed the event at which this one fails. A first failure is no retry. */
        boolean failsAgain;

        Call(List<Job> jobs, long start) {
            this.jobs = jobs;
            this.start = start;
        }

        int pool() {
            return jobs.get(0).pool();
        }

        boolean acknowledges(Job job) {
            return jobs.subList(0, acknowledged).contains(job);
        }

        /** Returns whether the engine saw this event fail, alone or with its batch. */
        boolean fails(Job job) {
            return failed != null && (!blames || failed.equals(job));
        }
    }

    /**
     * Thread time in nanoseconds.
     *
     * @param busy the time in calls
     * @param idle the time that free threads could have spent on entities that were ready
     * @param retrying the time in retries that failed again while an entity was ready
     */
    record Usage(long busy, long idle, long retrying) {}

    private final FlowSetup setup;
    private final FlowWorkload workload;
    private final List<Call> calls = new ArrayList<>();
    private final List<List<Call>> callsOfJob = new ArrayList<>();

    FlowHistory(FlowSetup setup, FlowWorkload workload) {
        this.setup = setup;
        this.workload = workload;
        workload.jobs().forEach(job -> callsOfJob.add(new ArrayList<>(1)));
    }

    Call start(List<Job> jobs, long now) {
        Call call = new Call(jobs, now);
        calls.add(call);
        jobs.forEach(job -> callsOf(job).add(call));
        return call;
    }

    List<Call> calls() {
        return calls;
    }

    List<Call> callsOf(Job job) {
        return callsOfJob.get(job.number());
    }

    /** Returns the calls in which the engine saw that this event, and no other, failed. */
    List<Call> blamesOf(Job job) {
        return callsOf(job).stream()
                .filter(call -> call.blames && call.fails(job))
                .toList();
    }

    /** Returns when the event succeeded. A rollback repeats events, so only the last call counts. */
    long doneAt(Job job) {
        List<Call> own = callsOf(job);
        return own.isEmpty() || !own.get(own.size() - 1).acknowledges(job) ? NEVER : own.get(own.size() - 1).end;
    }

    /**
     * Measures a pool between two times. An entity is ready if its next event is deliverable, has arrived, and is in no
     * running call.
     *
     * @param readyAfterFailure whether an event that has failed is ready, instead of waiting for its backoff
     */
    Usage usage(int pool, long from, long until, boolean readyAfterFailure) {
        Levels levels = new Levels(from, until);
        for (Call call : calls) {
            if (call.pool() == pool) {
                levels.raise(Levels.RUNNING, call.start, call.end);
                levels.raise(Levels.RETRYING, call.start, call.failsAgain ? call.end : call.start);
            }
        }
        Map<Integer, Long> entityFreeAt = new HashMap<>();
        for (Job job : workload.jobs()) {
            if (job.pool() != pool || !workload.isDeliverable(job)) {
                continue;
            }
            long ready = Math.max(job.arrival() + LATENCY, entityFreeAt.getOrDefault(job.entity(), 0L));
            for (Call call : callsOf(job)) {
                levels.raise(Levels.READY, ready, call.start);
                ready = call.fails(job) && !readyAfterFailure ? NEVER : Math.max(ready, call.end);
            }
            long done = doneAt(job);
            levels.raise(Levels.READY, ready, done);
            entityFreeAt.merge(job.entity(), done, Math::max);
        }
        return levels.integrate(setup.concurrency());
    }

    /** Describes the run in equal periods. */
    String timeline(long until) {
        StringBuilder text =
                new StringBuilder("     from  calls  failed  events done  busy threads  idle, though ready");
        long step = (until / TIMELINE_ROWS / SECOND + 1) * SECOND;
        for (long at = 0; at < until; at += step) {
            long from = at;
            long to = Math.min(until, at + step);
            Predicate<Long> within = time -> time >= from && time < from + step;
            double busy = 0;
            double idle = 0;
            for (int pool = 0; pool < setup.pools(); pool++) {
                Usage usage = usage(pool, from, to, from >= workload.outageUntil());
                busy += (double) usage.busy() / (to - from);
                idle += (double) usage.idle() / (to - from);
            }
            text.append(String.format(
                    Locale.ROOT,
                    "%n%9s %6d %7d %12d %13.1f %19.1f",
                    seconds(from),
                    calls.stream().filter(call -> within.test(call.start)).count(),
                    calls.stream()
                            .filter(call -> call.failed != null && within.test(call.start))
                            .count(),
                    workload.jobs().stream().map(this::doneAt).filter(within).count(),
                    busy,
                    idle));
        }
        return text.toString();
    }

    /** Describes an event and its first calls. */
    String describe(Job job) {
        return "event " + job.number() + " (" + job.role() + ", entity e" + job.entity() + ", pool " + job.pool()
                + ", arrived at " + seconds(job.arrival()) + ") with the calls "
                + callsOf(job).stream()
                        .limit(TIMELINE_ROWS)
                        .map(call -> seconds(call.start)
                                + (call.jobs.size() > 1 ? " in a batch of " + call.jobs.size() : "")
                                + (call.fails(job) ? " failed" : ""))
                        .toList();
    }

    /** Three step functions of time. */
    private static final class Levels {
        static final int RUNNING = 0;
        static final int RETRYING = 1;
        static final int READY = 2;

        private final long from;
        private final long until;
        private final Map<Long, int[]> changes = new TreeMap<>();

        Levels(long from, long until) {
            this.from = from;
            this.until = until;
        }

        void raise(int level, long start, long end) {
            if (Math.max(start, from) < Math.min(end, until)) {
                changes.computeIfAbsent(Math.max(start, from), time -> new int[3])[level]++;
                changes.computeIfAbsent(Math.min(end, until), time -> new int[3])[level]--;
            }
        }

        Usage integrate(int threads) {
            int[] levels = new int[3];
            long previous = from;
            long busy = 0;
            long idle = 0;
            long retrying = 0;
            for (Map.Entry<Long, int[]> change : changes.entrySet()) {
                long nanos = change.getKey() - previous;
                busy += nanos * levels[RUNNING];
                idle += nanos * Math.min(levels[READY], Math.max(0, threads - levels[RUNNING]));
                retrying += levels[READY] > 0 ? nanos * levels[RETRYING] : 0;
                previous = change.getKey();
                for (int level = 0; level < levels.length; level++) {
                    levels[level] += change.getValue()[level];
                }
            }
            return new Usage(busy, idle, retrying);
        }
    }
}
