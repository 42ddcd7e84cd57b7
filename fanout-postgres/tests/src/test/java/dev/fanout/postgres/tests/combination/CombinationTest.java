// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs seeded scenarios that mix features. {@code -Dfanout.combinations=200} sets the number of seeds, and {@code
 * -Dfanout.seed=N} the first one. The polls of one scenario's workers keep about one processor busy, so one
 * scenario runs for every two processors.
 */
@FanoutTest
@Tag("long")
@Tag("core")
class CombinationTest {

    private static final long FIRST_SEED = Long.getLong("fanout.seed", 1);
    private static final long SEEDS = Long.getLong("fanout.combinations", Long.getLong("fanout.seed") == null ? 6 : 1);

    private final ExecutorService threads =
            Executors.newFixedThreadPool(Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
    private final DatabaseTemplate template;

    CombinationTest(TestDatabase database) {
        template = database.server()
                .template(dataSource ->
                        Fanout.builder(PostgresStore.of(dataSource)).build().close());
    }

    @AfterEach
    void close() {
        threads.shutdownNow();
        template.close();
    }

    @TestFactory
    List<DynamicTest> every_store_ends_equal_to_the_primary_or_the_status_says_why_not() {
        return LongStream.range(FIRST_SEED, FIRST_SEED + SEEDS)
                .mapToObj(seed -> {
                    Future<?> result = threads.submit(() -> run(seed));
                    return dynamicTest("seed " + seed, result::get);
                })
                .toList();
    }

    private void run(long seed) {
        try (TestDatabase database = template.newDatabase();
                Scenario scenario = new Scenario(database, seed)) {
            try {
                scenario.run();
            } catch (Exception | AssertionError failure) {
                throw new AssertionError(
                        "seed " + seed + " failed after\n  " + String.join("\n  ", scenario.trace), failure);
            }
        }
    }
}
