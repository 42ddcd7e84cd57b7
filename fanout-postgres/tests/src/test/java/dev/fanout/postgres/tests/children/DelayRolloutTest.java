// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class DelayRolloutTest {

    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration HOUR = Duration.ofHours(1);

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<Fanout<Connection>> engines = new ArrayList<>();
    private final AtomicInteger delivered = new AtomicInteger();

    DelayRolloutTest(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(8);
    }

    @AfterEach
    void close() {
        engines.forEach(Fanout::close);
        pool.close();
    }

    @Test
    void a_longer_delay_and_retention_survive_an_old_restart_and_roll_back() {
        Fanout<Connection> old = start(Duration.ZERO);
        Fanout<Connection> next = start(DAY);
        Engines.append(next, "1");
        old.close();
        Fanout<Connection> restarted = start(Duration.ZERO);

        assertStays(restarted, DAY);
        assertThat(delivered).hasValue(0);

        next.close();
        await().atMost(PATIENCE).until(() -> delivered.get() == 1);
    }

    @Test
    void an_operators_delay_holds_until_the_declaration_changes() {
        Fanout<Connection> first = start(DAY);
        first.children().delay("later", HOUR);
        first.close();
        Fanout<Connection> restarted = start(DAY);
        assertStays(restarted, HOUR);
        restarted.close();

        start(HOUR);
        await().atMost(PATIENCE)
                .until(() -> database.column(
                                "select child from fanout.attachment where declared ->> 'replacedDelay' is not null")
                        .isEmpty());

        assertThat(delay(start(DAY))).isEqualTo(DAY);
    }

    private static void assertStays(Fanout<Connection> fanout, Duration delay) {
        await().during(Duration.ofSeconds(2))
                .atMost(PATIENCE)
                .until(() -> delay(fanout).equals(delay));
    }

    private static Duration delay(Fanout<Connection> fanout) {
        return fanout.children().list().get(0).delay();
    }

    private Fanout<Connection> start(Duration delay) {
        Fanout<Connection> fanout =
                Fanout.builder(PostgresStore.of(pool))
                        .settings(Engines.BRISK.leaseLength(Duration.ofSeconds(5)))
                        .stream("assets", s -> s.entities("asset").retention(delay.plus(HOUR)))
                        .child(
                                "later",
                                c -> c.of("assets").delay(delay).projection(event -> {
                                    delivered.incrementAndGet();
                                    return Outcome.applied();
                                }))
                        .build();
        engines.add(fanout);
        fanout.start();
        return fanout;
    }
}
