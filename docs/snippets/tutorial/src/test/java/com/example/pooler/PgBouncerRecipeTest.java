// SPDX-License-Identifier: Apache-2.0
package com.example.pooler;

import static com.example.support.Applications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import com.example.support.InstalledServer;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.PostgresStoreCustomizer;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** Runs the manual's properties and customizer behind the installed PgBouncer, in transaction mode. */
@FanoutTest
@Tag("long")
class PgBouncerRecipeTest {

    private static final String LISTENERS = "select count(listener_pid) from fanout.node";

    private static InstalledServer pgBouncer;
    private static int port;

    static class Direct {
        // snippet: pgbouncer-direct
        @Bean
        PostgresStoreCustomizer bypassPooler(
                @Value("${app.direct-url}") String url,
                @Value("${spring.datasource.username}") String user,
                @Value("${spring.datasource.password}") String password) {
            var direct = new PGSimpleDataSource();
            direct.setUrl(url);
            direct.setUser(user);
            direct.setPassword(password);
            return store -> store.direct(direct);
        }
        // end
    }

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    static class Handler {
        final List<String> handled = new CopyOnWriteArrayList<>();

        @FanoutHandler("orders")
        void on(Placed order) {
            handled.add(order.id());
        }
    }

    @BeforeAll
    static void startPgBouncer(TestDatabase database, @TempDir Path directory) throws IOException {
        List<String> command = new ArrayList<>(List.of(InstalledServer.program("pgbouncer", "/usr/sbin")));
        port = InstalledServer.freePort();
        int serverPort = URI.create(database.jdbcUrl().replace("jdbc:", "")).getPort();
        Path settings = Files.writeString(
                directory.resolve("pgbouncer.ini"), """
                [databases]
                shop = host=127.0.0.1 port=%d dbname=%s user=%s
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = %d
                unix_socket_dir =
                auth_type = any
                ignore_startup_parameters = extra_float_digits
                pool_mode = transaction
                """.formatted(serverPort, database.name(), database.user(), port));
        if (Files.getAttribute(settings, "unix:uid").equals(0)) {
            command.addAll(List.of("-u", "nobody")); // PgBouncer refuses to run as root.
        }
        command.add(settings.toString());
        pgBouncer = new InstalledServer(new ProcessBuilder(command), directory.resolve("log"), "process up");
    }

    @AfterAll
    static void stopPgBouncer() {
        if (pgBouncer != null) {
            pgBouncer.close();
        }
    }

    @Test
    void with_the_customizer_a_notification_delivers_another_processs_event(TestDatabase database) {
        try (var application = start(database, "10m", Direct.class)) {
            assertThat(application.getBean(HikariDataSource.class).getJdbcUrl()).contains(":" + port + "/");
            await().atMost(PATIENCE).until(() -> database.number(LISTENERS) == 1);

            emitAndAwait(database, application, "1");
            emitAndAwait(database, application, "2");
        }
    }

    @Test
    void without_it_polling_delivers_the_event(TestDatabase database) {
        try (var application = start(database, "1s")) {
            emitAndAwait(database, application, "3");

            assertThat(database.number(LISTENERS)).isZero();
        }
    }

    private static void emitAndAwait(TestDatabase database, ConfigurableApplicationContext application, String id) {
        database.execute("select fanout.emit('order', ?, 'order.placed', jsonb_build_object('id', ?::text))", id, id);
        await().atMost(PATIENCE)
                .until(() -> application.getBean(Handler.class).handled.contains(id));
    }

    private static ConfigurableApplicationContext start(TestDatabase database, String pollInterval, Class<?>... beans) {
        String[] properties = String.join("\n", Applications.allProperties("reference/database.md"))
                .replace("pgbouncer:6432", "127.0.0.1:" + port)
                .replace("jdbc:postgresql://postgres:5432/shop", database.jdbcUrl())
                .lines()
                .toArray(String[]::new);
        return Applications.of(database, Handler.class)
                .sources(beans)
                .properties(properties)
                .run("--fanout.poll-interval=" + pollInterval);
    }
}
