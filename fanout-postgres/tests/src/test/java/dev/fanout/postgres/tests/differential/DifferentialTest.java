// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.postgres.tests.differential.Comparison.Difference;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Random sequences of operations on the store in memory and on PostgreSQL, at least two transactions open and interleaved:
 * both give the same answers. Without it, what the simulator finds out about the store in memory would prove nothing.
 */
@FanoutTest
class DifferentialTest {

    /** The number of sequences in the default build. The profile {@code differential} runs 20,000. */
    private static final int SEQUENCES = Integer.getInteger("fanout.sequences", 3);

    /** The long profile continues up to this total. */
    private static final int LONG_SEQUENCES = 100;

    /** The first seed, or the only one where one sequence is asked for. */
    private static final long SEED = Long.getLong("fanout.seed", 1);

    /** A long run tells several differences at once, and not all that follow from one. */
    private static final int ENOUGH = 5;

    /** After so many it says how far it is. */
    private static final int STRETCH = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(DifferentialTest.class);

    @Test
    void every_sequence_of_operations_is_answered_alike_in_memory_and_on_postgres(TestDatabase database)
            throws Exception {
        compare(database, SEED, SEQUENCES);
    }

    @Test
    @Tag("long")
    @DisabledIfSystemProperty(named = "fanout.sequences", matches = ".+")
    void both_stores_give_the_same_results_for_further_sequences(TestDatabase database) throws Exception {
        compare(database, SEED + SEQUENCES, LONG_SEQUENCES - SEQUENCES);
    }

    private static void compare(TestDatabase database, long first, int count) throws Exception {
        database.reset();
        List<String> reports = new ArrayList<>();
        try (Comparison comparison = new Comparison(database)) {
            for (long seed = first; seed < first + count && reports.size() < ENOUGH; seed++) {
                List<Operation> operations = Generator.sequence(seed);
                Optional<Difference> found = comparison.run(operations);
                if (found.isPresent()) {
                    reports.add(report(seed, found.get(), Shrinking.of(operations, comparison), comparison));
                }
                long done = seed - first + 1;
                if (done % STRETCH == 0) {
                    LOG.info("sequences done={} of={} differences={}", done, count, reports.size());
                }
            }
        }
        assertThat(reports).isEmpty();
    }

    private static String report(long seed, Difference found, List<Operation> operations, Comparison comparison)
            throws Exception {
        StringBuilder report = new StringBuilder("the stores differ; run this sequence alone with\n  mvn verify -am"
                + " -pl fanout-postgres/tests -Dtest=DifferentialTest -Dsurefire.failIfNoSpecifiedTests=false"
                + " -Dfanout.sequences=1 -Dfanout.seed=" + seed + "\nwhat it takes of the sequence:");
        for (int i = 0; i < operations.size(); i++) {
            report.append("\n  ").append(i).append(": ").append(operations.get(i));
        }
        Optional<Difference> difference = comparison.run(operations);
        return report + "\n"
                + difference.map(Difference::toString).orElse("it did not differ once more. The first time:\n" + found);
    }
}
