// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Records when a sink is first called, how long its calls take, and when it has acknowledged a backlog. */
final class TimedSink implements Projection {

    private final Projection sink;
    private final AtomicInteger remaining;
    private final AtomicLong busyNanos = new AtomicLong();
    private final CompletableFuture<Long> firstCall = new CompletableFuture<>();
    private final CompletableFuture<Long> end = new CompletableFuture<>();

    TimedSink(Projection sink, int events) {
        this.sink = sink;
        this.remaining = new AtomicInteger(events);
    }

    @Override
    public Outcome apply(Event event) throws Exception {
        return apply(List.of(event)).get(0);
    }

    @Override
    public List<Outcome> apply(List<Event> batch) throws Exception {
        long start = System.nanoTime();
        firstCall.complete(start);
        List<Outcome> outcomes = sink.apply(batch);
        busyNanos.addAndGet(System.nanoTime() - start);
        int acknowledged = (int) outcomes.stream().filter(Outcome::acknowledged).count();
        if (remaining.addAndGet(-acknowledged) <= 0) {
            end.complete(System.nanoTime());
        }
        return outcomes;
    }

    @Override
    public Optional<String> storeId() throws Exception {
        return sink.storeId();
    }

    @Override
    public List<Status.Problem> storeProblems() {
        return sink.storeProblems();
    }

    /** Waits for the last acknowledgement, and returns its {@link System#nanoTime()}. */
    long awaitEnd() throws Exception {
        return end.get(SinkTarget.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    long firstCall() {
        return firstCall.join();
    }

    long busyNanos() {
        return busyNanos.get();
    }
}
