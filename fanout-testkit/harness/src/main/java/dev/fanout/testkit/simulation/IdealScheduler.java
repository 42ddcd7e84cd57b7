// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.testkit.simulation.FlowWorkload.Job;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.ToLongFunction;

/**
 * A list scheduler without overhead: each free thread starts the oldest event whose entity has no running call. Like the
 * engine, it knows no call time in advance and preempts no call.
 */
final class IdealScheduler {

    private IdealScheduler() {}

    /** Returns when the last call ends. The jobs are in the order of their arrival, and none starts before {@code from}. */
    static long finish(List<Job> jobs, ToLongFunction<Job> nanos, int threads, long from) {
        List<Job> waiting = new ArrayList<>(jobs);
        PriorityQueue<Long> freeAt = new PriorityQueue<>(Collections.nCopies(threads, from));
        Map<Integer, Long> busyUntil = new HashMap<>();
        long finish = from;
        while (!waiting.isEmpty()) {
            long now = freeAt.remove();
            int next = 0;
            long start = Long.MAX_VALUE;
            for (int i = 0; i < waiting.size() && start > now; i++) {
                Job job = waiting.get(i);
                long ready = Math.max(now, Math.max(job.arrival(), busyUntil.getOrDefault(job.entity(), from)));
                if (ready < start) {
                    next = i;
                    start = ready;
                }
            }
            Job job = waiting.remove(next);
            long end = start + nanos.applyAsLong(job);
            busyUntil.put(job.entity(), end);
            freeAt.add(end);
            finish = Math.max(finish, end);
        }
        return finish;
    }

    /**
     * Returns the time that the busiest entity needs. A scheduler that leaves no thread idle, but chooses another order,
     * can finish that much later (Graham's bound).
     */
    static long longestChain(List<Job> jobs, ToLongFunction<Job> nanos) {
        Map<Integer, Long> chains = new HashMap<>();
        jobs.forEach(job -> chains.merge(job.entity(), nanos.applyAsLong(job), Long::sum));
        return chains.values().stream().mapToLong(Long::longValue).max().orElse(0);
    }
}
