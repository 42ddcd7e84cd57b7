// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.combination;

import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Mixes the starter's features in random order, on two replicas that are killed, cut off from the database and redeployed. {@code
 * -Dfanout.seed=N} runs only that seed. To add a feature, implement {@link Feature} and list it in {@link Scenario}.
 */
@FanoutTest
@Tag("long")
@Timeout(3_600)
class SpringCombinationTest {

    @Test
    @Tag("core")
    void every_feature_keeps_its_guarantees_through_every_fault(TestDatabase database) {
        run(database, Long.getLong("fanout.seed", 1));
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {2, 3})
    @DisabledIfSystemProperty(named = "fanout.seed", matches = ".+")
    void the_guarantees_hold_in_other_orders(long seed, TestDatabase database) {
        run(database, seed);
    }

    private static void run(TestDatabase database, long seed) {
        database.reset();
        try (Cluster cluster = new Cluster(database)) {
            Scenario scenario = new Scenario(cluster, seed);
            try {
                scenario.run();
            } catch (RuntimeException | AssertionError failure) {
                cluster.printOutput();
                throw new AssertionError("seed " + seed + " failed after\n  " + scenario.trace(), failure);
            }
        }
    }
}
