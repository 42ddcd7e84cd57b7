// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.EmbeddedPostgres;
import java.sql.Connection;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class ConsoleOutageTest {

    @Test
    void reports_a_stopped_or_frozen_database_before_the_pool_gives_up_and_recovers() {
        try (EmbeddedPostgres server = EmbeddedPostgres.start();
                HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(server.jdbcUrl(server.maintenanceDatabase()));
            pool.setUsername(server.user());
            pool.setPassword(server.password());
            pool.setMaximumPoolSize(2);
            try (Fanout<Connection> fanout =
                    Fanout.builder(PostgresStore.of(pool)).build()) {
                Browser browser = new Browser(Console.builder(fanout).build());
                assertThat(browser.page("/")).contains("No streams yet");
                assertThat(browser.page("/queues")).contains("No queues");

                server.pause();
                try {
                    assertUnreachable(browser);
                } finally {
                    server.resume();
                }
                awaitRecovery(browser);

                server.stop();
                assertUnreachable(browser);
                server.restart();
                awaitRecovery(browser);
            }
        }
    }

    private static void assertUnreachable(Browser browser) {
        long start = System.nanoTime();
        Browser.Reply reply = browser.get("/");
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(9));
        assertThat(reply.status()).isEqualTo(503);
        assertThat(reply.html()).contains("The database is unreachable", "data-refresh=\"2\"");
        assertThat(browser.get("/assets/console.css").status()).isEqualTo(200);
    }

    private static void awaitRecovery(Browser browser) {
        await().atMost(Duration.ofSeconds(60)).until(() -> browser.get("/").status() == 200);
    }
}
