// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** Tests the implied start from the history on PostgreSQL. */
@FanoutTest
@Tag("long")
class ImpliedHistoryTest extends ImpliedHistoryScenarios<Connection> {

    private final TestDatabase database;
    private final HikariDataSource pool;

    ImpliedHistoryTest(TestDatabase database) {
        database.reset();
        this.database = database;
        this.pool = database.pool(12);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Override
    FanoutBuilder<Connection> builder() {
        return Fanout.builder(PostgresStore.of(pool));
    }

    @Test
    void a_process_that_starts_during_an_outage_gets_the_history_afterwards() throws Exception {
        publish("1");
        try (TcpProxy proxy = TcpProxy.inFrontOf(database.jdbcUrl())) {
            PGSimpleDataSource source = new PGSimpleDataSource();
            source.setUrl(proxy.jdbcUrl());
            source.setUser(database.user());
            source.setPassword(database.password());
            FanoutBuilder<Connection> shop =
                    Fanout.builder(PostgresStore.of(source)).stream("orders", s -> s.entities("order"));
            proxy.refuse();

            try (Fanout<Connection> fanout =
                    withTotals(shop, c -> c.of("orders")).build()) {
                fanout.start();
                proxy.resume();

                await().atMost(Duration.ofSeconds(60))
                        .untilAsserted(() -> assertThat(received).containsExactly("1 replayed"));
            }
        }
    }
}
