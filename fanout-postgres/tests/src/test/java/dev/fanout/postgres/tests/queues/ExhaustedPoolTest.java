// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A consumer keeps its item while the application holds every pooled connection for longer than the lease. */
@FanoutTest
@Tag("long")
class ExhaustedPoolTest {

    private static final Duration LEASE = Duration.ofSeconds(4);

    private final TestDatabase database;

    ExhaustedPoolTest(TestDatabase database) {
        this.database = database;
    }

    @ParameterizedTest(name = "concurrency {0}, handler returns during the exhaustion: {1}")
    @CsvSource({"1, false", "4, false", "1, true"})
    void no_other_consumer_gets_the_item(int concurrency, boolean returnsEarly) throws Exception {
        database.reset();
        AtomicInteger calls = new AtomicInteger();
        CountDownLatch finish = new CountDownLatch(1);
        try (HikariDataSource pool = database.pool(1);
                Fanout<Connection> other = Reviews.on(database.pool(4), 1).build();
                Fanout<Connection> starved = Reviews.on(pool, 1).build()) {
            other.start();
            Queue rival = Reviews.of(other);
            rival.register(List.of(InstanceSpec.of("all")));
            Engines.append(other, "x");
            Reviews.of(starved)
                    .consume(ConsumerSpec.of(item -> {
                                calls.incrementAndGet();
                                finish.await();
                                return Outcome.applied();
                            })
                            .concurrency(concurrency)
                            .lease(LEASE));
            await().atMost(Engines.PATIENCE).until(() -> calls.get() == 1);

            try (Connection last = pool.getConnection()) {
                assertThat(last.isClosed()).isFalse();
                if (returnsEarly) {
                    finish.countDown();
                }
                await().during(LEASE.plusSeconds(2))
                        .atMost(Engines.PATIENCE)
                        .failFast("the rival claimed the item", () -> calls.get() > 1)
                        .until(() -> calls.addAndGet(rival.claim(1, LEASE).size()) == 1);
            } finally {
                finish.countDown();
            }

            assertThat(calls).as("times that the item was handed out").hasValue(1);
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.number("select count(*) from fanout.queue_held") == 0);
        }
    }
}
