// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Measures the time from a commit to the broker's acknowledgement at 50 events a second, beside a plain send. */
final class SinkLatency {

    private static final Duration INTERVAL = Duration.ofMillis(20);

    private record Delivery(Event event, long called, long acknowledged) {}

    private SinkLatency() {}

    static void measure(Bench bench, String prefix, SinkTarget target) throws Exception {
        round(bench, target, new Rounds<>());
        Rounds<String> millis = new Rounds<>();
        for (int round = 0; round < bench.form().rounds(); round++) {
            round(bench, target, millis);
        }
        for (String name : List.of("called", "acknowledged", "plain")) {
            bench.figures().add(prefix + ".p50." + name, millis.median(name), "ms");
        }
    }

    private static void round(Bench bench, SinkTarget target, Rounds<String> millis) throws Exception {
        List<SinkTarget.Row> rows = throughEngine(bench, target, millis);
        target.verifyAndClear(rows.size());
        SinkTarget.Client client = target.openClient();
        for (SinkTarget.Row row : rows) {
            long start = System.nanoTime();
            client.send(List.of(row));
            millis.add("plain", (System.nanoTime() - start) / 1e6);
            Bench.pause(INTERVAL.minusNanos(System.nanoTime() - start));
        }
        target.verifyAndClear(rows.size());
    }

    /** Returns the events that the sink has sent. */
    private static List<SinkTarget.Row> throughEngine(Bench bench, SinkTarget target, Rounds<String> millis)
            throws Exception {
        BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
        Projection sink = target.openSink();
        Projection timed = event -> {
            long called = System.nanoTime();
            Outcome outcome = sink.apply(event);
            deliveries.add(new Delivery(event, called, System.nanoTime()));
            return outcome;
        };
        List<SinkTarget.Row> rows = new ArrayList<>();
        try (SinkDatabase database = new SinkDatabase(bench);
                Fanout<Connection> fanout = database.engine("sink", timed)) {
            fanout.start();
            while (rows.size() < bench.form().samples()) {
                long start = System.nanoTime();
                fanout.inTransaction(tx -> fanout.append(tx, SinkDatabase.append(target.workload(), rows.size())));
                long committed = System.nanoTime();
                Delivery delivery = Objects.requireNonNull(
                        deliveries.poll(SinkTarget.TIMEOUT.toSeconds(), TimeUnit.SECONDS),
                        "the event was not delivered");
                millis.add("called", (delivery.called() - committed) / 1e6);
                millis.add("acknowledged", (delivery.acknowledged() - committed) / 1e6);
                rows.add(SinkDatabase.row(delivery.event()));
                Bench.pause(INTERVAL.minusNanos(System.nanoTime() - start));
            }
        }
        return rows;
    }
}
