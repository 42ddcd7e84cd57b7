// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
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
 * Runs seeded {@linkplain Scenario scenarios} of an application's life on two nodes.
 *
 * <p>{@code -Dfanout.seeds=100} sets the number of seeds, {@code -Dfanout.first=N} the first one, and {@code -Dfanout.seed=N}
 * runs only one. A scenario mostly waits, so {@code -Dfanout.parallel=N} of them run at once, 3 by default.
 */
@Tag("long")
class ApplicationLifeTest {

    private static final int PARALLEL = Integer.getInteger("fanout.parallel", 3);

    private final ExecutorService threads = Executors.newFixedThreadPool(PARALLEL);
    private final EmbeddedPostgres server = EmbeddedPostgres.builder()
            .set("max_connections", Integer.toString(20 + 40 * PARALLEL))
            .start();

    @AfterEach
    void close() {
        threads.shutdownNow();
        server.close();
    }

    @TestFactory
    List<DynamicTest> no_write_fails_and_the_store_equals_the_query_or_the_status_says_why_not() throws IOException {
        DatabaseTemplate template = ShopDatabase.template(server);
        return seeds().mapToObj(seed -> {
                    Future<?> result = threads.submit(() -> run(template, seed));
                    return dynamicTest("seed " + seed, result::get);
                })
                .toList();
    }

    private static LongStream seeds() {
        Long only = Long.getLong("fanout.seed");
        long first = Long.getLong("fanout.first", 1);
        return only != null ? LongStream.of(only) : LongStream.range(first, first + Long.getLong("fanout.seeds", 3));
    }

    private void run(DatabaseTemplate template, long seed) {
        History history = new History(seed);
        try (TestDatabase database = template.newDatabase();
                Scenario scenario = new Scenario(new ShopDatabase(server, database.name(), history), seed, history)) {
            scenario.run();
        } catch (Exception | AssertionError failure) {
            history.add("failed: " + failure);
            throw new AssertionError("-Dfanout.seed=" + seed + " failed after\n" + history, failure);
        }
    }
}
