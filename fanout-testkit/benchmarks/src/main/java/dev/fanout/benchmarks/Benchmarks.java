// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Measures all figures on this machine and prints a line for each. */
public final class Benchmarks {

    private static final List<Figure> ALL = List.of(
            new AppendFigure(),
            new WriterFigure(),
            new PacedFigure(),
            new LatencyFigure(),
            new DrainFigure(),
            new ConsumersFigure(),
            new HandlersFigure(),
            new FlowFigure(),
            new AwaitFigure(),
            new SustainedFigure(),
            new CapacityFigure(),
            new IdleFigure(),
            new ManyChildrenFigure(),
            new MatchFigure(),
            new ConcurrencyFigure(),
            new ReplicasFigure(),
            new ServiceFigure(),
            new IsolationFigure(),
            new DelayFigure(),
            new QueueFigure(),
            new JobsFigure(),
            new DepthFigure(),
            new RecoveryFigure(),
            new RollupFigure(),
            new RebuildFigure(),
            new InclusionFigure(),
            new DiskFigure(),
            new DocumentsFigure(),
            new AuditFigure());

    private Benchmarks() {}

    /**
     * Runs the benchmarks.
     *
     * @param args the form (quick, full or toy), the file that the lines go to, and which groups to measure: {@code all},
     *     or names with commas between
     */
    public static void main(String[] args) {
        Set<String> groups = Set.of(args[2].split(","));
        boolean complete = run(Form.named(args[0]), new Figures(System.out, Path.of(args[1])), groups);
        System.exit(complete ? 0 : 1);
    }

    /** Measures; a group that fails says so and the others follow. */
    static boolean run(Form form, Figures figures, Set<String> groups) {
        checkGroups(groups);
        RoundCounts rounds = RoundCounts.parse(System.getProperty("bench.rounds", ""));
        checkGroups(rounds.groups());
        long begun = System.nanoTime();
        try (Bench bench = Bench.start(form, figures)) {
            describe(bench);
            for (Figure figure : available()) {
                if (groups.contains("all") || groups.contains(figure.name())) {
                    bench.use(rounds.applyTo(form, figure.name()));
                    bench.attempt("the group " + figure.name(), () -> {
                        settle(bench);
                        figure.measure(bench);
                    });
                }
            }
            figures.remark("all of it took " + secondsSince(begun) + " s; failures: " + bench.failures());
            return bench.failures().isEmpty();
        }
    }

    private static List<Figure> available() {
        return Stream.of(
                        ALL.stream(),
                        Peers.transactions().stream(),
                        Peers.tables().stream(),
                        Peers.features().stream(),
                        Peers.sinks().stream(),
                        Peers.startup().stream())
                .flatMap(figures -> figures)
                .toList();
    }

    private static void checkGroups(Set<String> groups) {
        List<String> names = available().stream().map(Figure::name).distinct().toList();
        for (String group : groups) {
            if (!group.equals("all") && !names.contains(group)) {
                throw new IllegalArgumentException(
                        "no group is called " + group + ": use all, or some of " + names
                                + ". The group sinks needs -Psinks, transactions, tables and features need -Ppeers, and startup needs -Pstartup");
            }
        }
    }

    /** What the figure before has left to be written is no business of this one. */
    private static void settle(Bench bench) {
        try (TestDatabase database = bench.server().createDatabase()) {
            database.execute(Sql.named("checkpoint"));
        }
    }

    private static long secondsSince(long begun) {
        return (System.nanoTime() - begun) / 1_000_000_000;
    }

    private static void describe(Bench bench) {
        Figures figures = bench.figures();
        Runtime runtime = Runtime.getRuntime();
        figures.remark(runtime.availableProcessors() + " processors, " + (runtime.maxMemory() >> 20) + " MiB of heap, "
                + System.getProperty("os.name") + " " + System.getProperty("os.version") + " "
                + System.getProperty("os.arch") + ", Java " + Runtime.version());
        try (TestDatabase database = bench.server().createDatabase()) {
            figures.remark("PostgreSQL " + database.text(Sql.named("read-setting"), "server_version"));
            for (String setting : List.of(
                    "fsync",
                    "synchronous_commit",
                    "full_page_writes",
                    "shared_buffers",
                    "max_wal_size",
                    "wal_level",
                    "jit",
                    "autovacuum")) {
                figures.remark(setting + " = " + database.text(Sql.named("read-setting"), setting));
            }
        }
    }
}
