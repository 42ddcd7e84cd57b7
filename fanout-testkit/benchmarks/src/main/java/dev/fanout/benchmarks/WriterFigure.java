// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import static java.util.Objects.requireNonNull;

import dev.fanout.benchmarks.WriterSession.Cost;
import dev.fanout.benchmarks.WriterSession.Kind;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Measures the CPU time that a transaction costs the writing thread and its backend. No engine runs, so the wake lock
 * is free and each of fanout's appends notifies.
 *
 * <p>A figure covers the whole transaction. Those named {@code net} omit the cost of a transaction that only updates the
 * application's row.
 */
final class WriterFigure implements Figure {

    private static final int TRANSACTIONS_PER_ROUND = 250;

    @Override
    public String name() {
        return "writer";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        Map<Kind, WriterSession> sessions = new EnumMap<>(Kind.class);
        try {
            for (Kind kind : Kind.values()) {
                sessions.put(kind, new WriterSession(bench, kind));
            }
            compare(bench, sessions);
        } finally {
            for (WriterSession session : sessions.values()) {
                session.close();
            }
        }
    }

    private static void compare(Bench bench, Map<Kind, WriterSession> sessions) throws SQLException {
        int rounds = bench.form().comparison().writerRounds();
        Rounds<Kind> jvm = new Rounds<>();
        Rounds<Kind> server = new Rounds<>();
        Rounds<Kind> total = new Rounds<>();
        Rounds<Kind> net = new Rounds<>();
        // The first half is not counted: it creates the entities, and the JVM compiles the code.
        for (int round = -rounds; round < rounds; round++) {
            Map<Kind, Cost> costs = new EnumMap<>(Kind.class);
            for (Kind kind : Bench.inTurn(round, List.of(Kind.values()))) {
                costs.put(kind, requireNonNull(sessions.get(kind)).run(TRANSACTIONS_PER_ROUND));
            }
            if (round >= 0) {
                double update = requireNonNull(costs.get(Kind.UPDATE)).server();
                costs.forEach((kind, cost) -> {
                    jvm.add(kind, cost.jvm());
                    server.add(kind, cost.server());
                    total.add(kind, cost.jvm() + cost.server());
                    net.add(kind, cost.server() - update);
                });
            }
        }
        checkAppended(sessions, 2L * rounds * TRANSACTIONS_PER_ROUND);
        Figures figures = bench.figures();
        report(figures, "writer.jvm", jvm);
        report(figures, "writer.server", server);
        report(figures, "writer.total", total);
        figures.add("writer.emit.ratio", server.medianRatio(Kind.EMIT, Kind.FANOUT), "x");
        figures.add("writer.trigger.ratio", server.medianRatio(Kind.TRIGGER, Kind.FANOUT), "x");
        figures.add("writer.emit.net.ratio", net.medianRatio(Kind.EMIT, Kind.FANOUT), "x");
        figures.add("writer.trigger.net.ratio", net.medianRatio(Kind.TRIGGER, Kind.FANOUT), "x");
    }

    private static void checkAppended(Map<Kind, WriterSession> sessions, long transactions) {
        for (Kind kind : List.of(Kind.FANOUT, Kind.EMIT, Kind.TRIGGER)) {
            long appended = requireNonNull(sessions.get(kind)).appended();
            if (appended != transactions) {
                throw new IllegalStateException(
                        kind + " appended " + appended + " events in " + transactions + " transactions");
            }
        }
    }

    private static void report(Figures figures, String name, Rounds<Kind> rounds) {
        for (Kind kind : Kind.values()) {
            figures.add(name + "." + kind.name().toLowerCase(Locale.ROOT), rounds.median(kind), "us");
        }
        figures.add(name + ".ratio", rounds.medianRatio(Kind.FANOUT, Kind.ROWS), "x");
    }
}
