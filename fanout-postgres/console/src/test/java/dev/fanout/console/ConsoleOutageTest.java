// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.EmbeddedPostgres;
import java.sql.Connection;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("long")
class ConsoleOutageTest {

    @Test
    @Timeout(300)
    void reports_a_stopped_or_frozen_database_before_the_pool_gives_up_and_recovers() {
        try (EmbeddedPostgres server = EmbeddedPostgres.start();
                HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(server.jdbcUrl(server.maintenanceDatabase()));
            pool.setUsername(server.user());
            pool.setPassword(server.password());
            pool.setMaximumPoolSize(2);
            // Neither the pool's timeout nor the network timeout, which is the lease length, can end a request.
            pool.setConnectionTimeout(Duration.ofHours(1).toMillis());
            Settings settings = Settings.defaults().leaseLength(Duration.ofHours(1));
            try (Fanout<Connection> fanout =
                    Fanout.builder(PostgresStore.of(pool)).settings(settings).build()) {
                Browser browser = new Browser(Console.builder(fanout).build());
                awaitRecovery(browser);
                assertThat(browser.page("/")).contains("No streams yet");
                assertThat(browser.page("/queues")).contains("No queues");

                server.pause();
                try {
                    assertThat(assertUnreachable(browser)).contains("did not answer within 5s");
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

    /** Returns the page. */
    private static String assertUnreachable(Browser browser) {
        Browser.Reply reply = browser.get("/");
        assertThat(reply.status()).isEqualTo(503);
        assertThat(reply.html()).contains("The database is unreachable", "data-refresh=\"2\"");
        assertThat(browser.get("/assets/console.css").status()).isEqualTo(200);
        return reply.html();
    }

    private static void awaitRecovery(Browser browser) {
        await().atMost(Duration.ofSeconds(60)).until(() -> browser.get("/").status() == 200);
    }
}
