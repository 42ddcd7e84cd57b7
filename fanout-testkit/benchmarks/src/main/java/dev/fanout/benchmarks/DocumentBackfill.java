// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.regex.MatchResult;

/** Compares a backfill under a small heap with reading the view into the same JVM. */
final class DocumentBackfill {

    private enum Rate {
        BACKFILL,
        READ
    }

    /** The documents per second at the first size, or NaN until that is measured. */
    private double baseRate = Double.NaN;

    void base(Bench bench, ProductDatabases databases) {
        Form.Documents form = bench.form().documents();
        baseRate = measure(bench, databases, form.sizes().get(0), form.backfills());
    }

    void largest(Bench bench, ProductDatabases databases) {
        if (Double.isNaN(baseRate)) {
            base(bench, databases);
        }
        Form.Documents form = bench.form().documents();
        double rate = measure(bench, databases, form.largest(), form.largestRounds());
        bench.figures().add("documents.backfill." + Form.sizeName(form.largest()) + ".flat", rate / baseRate, "x");
    }

    private static double measure(Bench bench, ProductDatabases databases, int products, int count) {
        Rounds<Rate> rounds = new Rounds<>();
        for (int round = 0; round < count; round++) {
            try (TestDatabase database = count == 1 ? databases.create(products) : databases.copy(products);
                    ChildJvm process = ChildJvm.running(SmallBackfiller.class)
                            .options("-Xmx128m", "-XX:+ExitOnOutOfMemoryError", "-XX:TieredStopAtLevel=4")
                            .arguments(database.jdbcUrl(), database.user(), database.password())
                            .arguments(Integer.toString(products), Boolean.toString(round % 2 == 0))
                            .start()) {
                MatchResult end = process.awaitLine("^backfilled (\\d+) (\\d+)$", Duration.ofMinutes(30));
                process.awaitExit(Duration.ofMinutes(1));

                rounds.add(Rate.BACKFILL, products * 1e9 / Long.parseLong(end.group(1)));
                rounds.add(Rate.READ, products * 1e9 / Long.parseLong(end.group(2)));
            }
        }
        String name = "documents.backfill." + Form.sizeName(products);
        bench.figures().add(name + ".ratio", rounds.medianRatio(Rate.BACKFILL, Rate.READ), "x");
        bench.figures().add(name + ".rate", rounds.median(Rate.BACKFILL), "documents/s");
        bench.figures().add(name + ".read", rounds.median(Rate.READ), "documents/s");
        return rounds.median(Rate.BACKFILL);
    }
}
