// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Fanout;
import java.sql.Connection;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/** Drains one backlog through the engine and a sink, and through plain loops, in alternating rounds. */
final class SinkDrain {

    /** The rounds of one sink take this long, after a warm-up of the same length. */
    private static final Duration MEASURED = Duration.ofSeconds(Integer.getInteger("bench.sinks.seconds", 18));

    private final SinkTarget target;
    private final SinkTarget.Workload workload;
    private final SinkDatabase database;
    private final List<SinkTarget.Row> rows;

    /** Each returns the nanoseconds of one drain. */
    private final Map<String, Callable<Long>> contenders = new LinkedHashMap<>();

    private Rounds<String> rounds = new Rounds<>();
    private int children;

    private SinkDrain(SinkTarget target, SinkDatabase database) throws Exception {
        this.target = target;
        this.workload = target.workload();
        this.database = database;
        this.rows = database.fill(workload);
        contenders.put("fanout", this::throughEngine);
        contenders.put("table", () -> fromTable(target.openClient()));
        contenders.put("memory", () -> fromMemory(target.openClient()));
        target.otherClients().forEach((name, client) -> contenders.put(name, () -> fromTable(client.call())));
    }

    static void measure(Bench bench, String prefix, SinkTarget target) throws Exception {
        try (SinkDatabase database = new SinkDatabase(bench)) {
            SinkDrain drain = new SinkDrain(target, database);
            int warmUps = drain.alternate(1);
            int counted = drain.alternate(bench.form().rounds());
            bench.figures().remark(prefix + ": " + counted + " rounds after a warm-up of " + warmUps);
            drain.report(bench.figures(), prefix);
        }
    }

    /** Replaces the earlier rounds, and returns the number of new ones. */
    private int alternate(int minimum) throws Exception {
        rounds = new Rounds<>();
        long start = System.nanoTime();
        int round = 0;
        for (; round < minimum || System.nanoTime() - start < MEASURED.toNanos(); round++) {
            for (String name : Bench.inTurn(round, List.copyOf(contenders.keySet()))) {
                rounds.add(name, workload.events() * 1e9 / contenders.get(name).call());
                target.verifyAndClear(workload.events());
            }
        }
        return round;
    }

    private void report(Figures figures, String prefix) {
        for (String name : contenders.keySet()) {
            figures.add(prefix + "." + name, rounds.median(name), "events/s");
            if (!name.equals("fanout")) {
                figures.add(prefix + "." + name + ".ratio", rounds.medianRatio("fanout", name), "x");
            }
        }
        for (String part : List.of("startup", "sink", "engine")) {
            figures.add(prefix + ".time." + part, rounds.median(part), "ms");
        }
    }

    /** Times from the return of {@code start()}, or the sink's first call if that is earlier, to the last acknowledgement. */
    private long throughEngine() throws Exception {
        TimedSink sink = new TimedSink(target.openSink(), workload.events());
        try (Fanout<Connection> fanout = database.engine("sink-" + children++, sink)) {
            fanout.start();
            long started = System.nanoTime();
            long end = sink.awaitEnd();
            long start = Math.min(started, sink.firstCall());
            // These parts add up only with one partition, where the sink's calls do not overlap.
            rounds.add("startup", (sink.firstCall() - start) / 1e6);
            rounds.add("sink", sink.busyNanos() / 1e6);
            rounds.add("engine", Math.max(0, end - sink.firstCall() - sink.busyNanos()) / 1e6);
            return end - start;
        }
    }

    private long fromTable(SinkTarget.Client client) throws Exception {
        long start = System.nanoTime();
        database.sendTable(workload, client);
        return System.nanoTime() - start;
    }

    private long fromMemory(SinkTarget.Client client) throws Exception {
        long start = System.nanoTime();
        for (int from = 0; from < rows.size(); from += workload.batchSize()) {
            client.send(rows.subList(from, Math.min(from + workload.batchSize(), rows.size())));
        }
        return System.nanoTime() - start;
    }
}
