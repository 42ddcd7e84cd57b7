// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.LagLimits;
import dev.fanout.Outcome;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Another process learns through the database that a handler with {@code concurrency(4)} is too slow. */
@FanoutTest
@Tag("long")
class SlowHandlerProblemTest {

    private static final LagLimits LIMITS = LagLimits.defaults().late(Duration.ofSeconds(3));

    private final TestDatabase database;

    SlowHandlerProblemTest(TestDatabase database) {
        this.database = database;
    }

    @Test
    void many_entities_need_more_concurrency() {
        assertLate(yard -> yard.appendToEach("e", 1_000), "uses 4 of 4 threads", "use concurrency(");
    }

    @Test
    void one_entity_needs_a_faster_handler() {
        assertLate(yard -> yard.appendMany("e", 1_000), "uses 1 of 4 threads", "Make the handler faster");
    }

    private void assertLate(Consumer<Yard> backlog, String cause, String remedy) {
        database.reset();
        try (Yard yard = Yard.with(
                        database,
                        builder -> builder.lagLimits(LIMITS),
                        child -> child.concurrency(4).projection(event -> {
                            Thread.sleep(200); // simulated work
                            return Outcome.applied();
                        }));
                Fanout<Connection> observer =
                        Engines.on(database.dataSource()).lagLimits(LIMITS).build()) {
            backlog.accept(yard);
            await().atMost(Engines.PATIENCE)
                    .untilAsserted(() -> assertThat(observer.inspect().problems(observer.status()))
                            .singleElement()
                            .satisfies(problem -> {
                                assertThat(problem.kind()).isEqualTo("late");
                                assertThat(problem.cause())
                                        .containsPattern("takes 2\\d\\d ms per call")
                                        .contains(cause);
                                assertThat(problem.remedy()).contains(remedy);
                            }));
        }
    }
}
