// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Rebuild;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Rebuilds a handler that names its table, alternately in copies and in place, beside a reader and a writer. {@code
 * -Dbench.tables.sizes=100000,1000000} replaces the sizes of the group {@code documents}.
 */
final class TablesFigure implements Figure {

    private static final List<Rebuild.Form> FORMS = List.of(Rebuild.Form.BESIDE, Rebuild.Form.IN_PLACE);

    /** Also the resolution of the switch's time. */
    private static final Duration READ_PAUSE = Duration.ofMillis(5);

    private static final Duration WRITE_PAUSE = Duration.ofMillis(100);

    /** A transaction per event is several times slower, so it gets this fraction of the first size. */
    private static final int PER_EVENT_DIVISOR = 5;

    /**
     * What the reader saw during one rebuild, with times in milliseconds.
     *
     * @param missed the share of the reads that did not find their row
     * @param longest the longest read outside the switch
     * @param longestInSwitch the longest read that saw the switch's lock, or followed one that did
     * @param switching the time from the first read that saw the lock to the end of the read after the last one
     */
    private record Reads(double missed, double longest, double longestInSwitch, double switching) {}

    /** One rebuild. {@code pause} is the longest time for which a new event waited, in milliseconds. */
    private record Run(double rate, Reads reads, double pause) {}

    @Override
    public String name() {
        return "tables";
    }

    @Override
    public void measure(Bench bench) throws SQLException {
        String property = System.getProperty("bench.tables.sizes", "");
        List<Integer> sizes = property.isBlank()
                ? bench.form().documents().sizes()
                : Arrays.stream(property.split(",", -1)).map(Integer::valueOf).toList();
        // The smallest comparison comes first, and also warms the JVM up for the others.
        compare(bench, "tables.each.", TablesApplication.PerEvent.class, sizes.get(0) / PER_EVENT_DIVISOR, 1);
        for (int rows : sizes) {
            int warmUps = rows == sizes.get(0) ? 1 : 0;
            compare(bench, "tables." + Form.sizeName(rows) + ".", TablesApplication.Shared.class, rows, warmUps);
        }
    }

    private static void compare(Bench bench, String prefix, Class<?> handler, int rows, int warmUps)
            throws SQLException {
        Rounds<Rebuild.Form> rates = new Rounds<>();
        Rounds<Rebuild.Form> missed = new Rounds<>();
        Rounds<Rebuild.Form> longest = new Rounds<>();
        Rounds<Rebuild.Form> longestInSwitch = new Rounds<>();
        Rounds<Rebuild.Form> switching = new Rounds<>();
        Rounds<Rebuild.Form> pauses = new Rounds<>();
        double byHand;
        try (TestDatabase database = bench.migratedDatabase()) {
            database.execute(Sql.named("tables-create"));
            try (TablesApplication application = new TablesApplication(Address.of(database), handler, rows)) {
                for (int round = -warmUps; round < bench.form().drainRounds(); round++) {
                    for (Rebuild.Form form : Bench.inTurn(round, FORMS)) {
                        Run run = rebuild(database, application, form, rows);
                        if (round >= 0) {
                            rates.add(form, run.rate());
                            missed.add(form, run.reads().missed());
                            longest.add(form, run.reads().longest());
                            longestInSwitch.add(form, run.reads().longestInSwitch());
                            switching.add(form, run.reads().switching());
                            pauses.add(form, run.pause());
                        }
                    }
                }
            }
            byHand = switchByHand(database, bench.form().drainRounds());
        }
        Figures figures = bench.figures();
        figures.add(prefix + "fill.ratio", rates.medianRatio(Rebuild.Form.BESIDE, Rebuild.Form.IN_PLACE), "x");
        figures.add(prefix + "switch", switching.median(Rebuild.Form.BESIDE), "ms");
        figures.add(prefix + "switch.hand", byHand, "ms");
        figures.add(prefix + "switch.read.max", longestInSwitch.worst(Rebuild.Form.BESIDE), "ms");
        for (Rebuild.Form form : FORMS) {
            String key = form == Rebuild.Form.BESIDE ? "beside" : "inplace";
            figures.add(prefix + "fill." + key, rates.median(form), "events/s");
            figures.add(prefix + "read.max." + key, longest.worst(form), "ms");
            figures.add(prefix + "missed." + key, missed.worst(form), "x");
            figures.add(prefix + "pause." + key, pauses.worst(form), "ms");
        }
        if (missed.worst(Rebuild.Form.BESIDE) > 0) {
            throw new IllegalStateException("a reader missed a row during a rebuild in copies");
        }
    }

    /** Returns the median milliseconds of a transaction that replaces the table's rows with those of a copy. */
    private static double switchByHand(TestDatabase database, int rounds) throws SQLException {
        database.execute(Sql.named("tables-hand-copy"));
        List<Double> millis = new ArrayList<>();
        try (Connection connection = database.connect();
                PreparedStatement replace = connection.prepareStatement(Sql.named("tables-hand-switch"))) {
            connection.setAutoCommit(false);
            for (int round = 0; round < rounds; round++) {
                database.execute(Sql.named("vacuum-analyze"));
                database.execute(Sql.named("checkpoint"));
                long begun = System.nanoTime();
                replace.execute();
                connection.commit();
                millis.add((System.nanoTime() - begun) / 1e6);
            }
        }
        return Statistics.median(millis);
    }

    private static Run rebuild(TestDatabase database, TablesApplication application, Rebuild.Form form, int rows) {
        // The dead rows and dirty pages of the previous rebuild must not slow this one.
        database.execute(Sql.named("vacuum-analyze"));
        database.execute(Sql.named("checkpoint"));
        AtomicBoolean ended = new AtomicBoolean();
        Future<Reads> reads = inBackground("reader", () -> read(database, rows, ended));
        Future<Double> pause = inBackground("writer", () -> write(application, ended));
        try {
            double rate = application.rebuild(form);
            ended.set(true);
            return new Run(rate, reads.get(), pause.get());
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException("the reader or the writer failed", e);
        } finally {
            ended.set(true);
        }
    }

    private static <R> Future<R> inBackground(String name, Callable<R> work) {
        FutureTask<R> task = new FutureTask<>(work);
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
        return task;
    }

    private static double write(TablesApplication application, AtomicBoolean ended) {
        double longest = 0;
        do {
            longest = Math.max(longest, application.deliverOne());
            Bench.pause(WRITE_PAUSE);
        } while (!ended.get());
        return longest;
    }

    private static Reads read(TestDatabase database, int rows, AtomicBoolean ended) throws SQLException {
        SplittableRandom random = new SplittableRandom(rows);
        long reads = 0;
        long missed = 0;
        long longest = 0;
        long longestInSwitch = 0;
        long switching = 0;
        long previousEnd = 0;
        boolean wasLocked = false;
        try (Connection connection = database.connect();
                PreparedStatement query = connection.prepareStatement(Sql.named("tables-read"))) {
            // The first statement of a connection loads the catalog.
            query.setLong(1, 0);
            query.execute();
            do {
                query.setLong(1, random.nextInt(rows));
                long begun = System.nanoTime();
                try (ResultSet row = query.executeQuery()) {
                    long end = System.nanoTime();
                    row.next();
                    reads++;
                    missed += row.getBoolean(1) ? 0 : 1;
                    boolean locked = row.getBoolean(2);
                    if (locked || wasLocked) {
                        longestInSwitch = Math.max(longestInSwitch, end - begun);
                    } else {
                        longest = Math.max(longest, end - begun);
                    }
                    switching += wasLocked ? end - previousEnd : 0;
                    wasLocked = locked;
                    previousEnd = end;
                }
                Bench.pause(READ_PAUSE);
            } while (wasLocked || !ended.get());
        }
        return new Reads((double) missed / reads, longest / 1e6, longestInSwitch / 1e6, switching / 1e6);
    }
}
