// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.schema.KnownMigrations;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs a node on the previous release's jars, which a system property names as a class path. {@code
 * .ci/check-released-nodes} sets it.
 */
@FanoutTest
@Tag("long")
@Tag("released")
@EnabledIfSystemProperty(named = ReleasedNodeTest.JARS, matches = ".+")
class ReleasedNodeTest {

    static final String JARS = "fanout.released.jars";

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String REFUSAL = "newer than this release, which knows version ";
    private static final String MIGRATIONS = "select count(checksum) from fanout.flyway_schema_history";
    private static final String REQUIRE_LATEST =
            "select fanout.require_version(" + KnownMigrations.latest() + ", 'a test')::text";
    private static final String VERSION = "select version from fanout.entity where id = 'live'";
    private static final String DELIVERED =
            "select count(*) from delivery where child = 'contacts' and customer = 'live'";

    @TempDir
    private Path folder;

    /** Appends and delivers until its standard input ends. Fails if an append fails or takes two seconds. */
    static final class Node {

        private Node() {}

        public static void main(String[] arguments) throws Exception {
            CompletableFuture<?> stop = CompletableFuture.supplyAsync(() -> new Scanner(System.in, UTF_8).hasNext());
            try (HikariDataSource pool = new HikariDataSource()) {
                pool.setJdbcUrl(arguments[0]);
                pool.setUsername(arguments[1]);
                pool.setPassword(arguments[2]);
                try (Fanout<Connection> fanout = CustomerApplication.secondVersion(pool)) {
                    fanout.start();
                    CustomerApplication.change(fanout, "live", "fullName");
                    System.out.println("appending");
                    long longest = 0;
                    while (!stop.isDone()) {
                        long start = System.nanoTime();
                        CustomerApplication.change(fanout, "live", "fullName");
                        longest = Math.max(longest, (System.nanoTime() - start) / 1_000_000);
                    }
                    if (longest >= 2000) {
                        throw new AssertionError("an append took " + longest + " ms");
                    }
                    System.out.println("longest append: " + longest + " ms");
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void it_runs_across_the_upgrade_and_restarts_until_a_later_version_is_required(boolean psql, PostgresServer server)
            throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, "customers", Duration.ofHours(1));
            int released;
            try (Subprocess node = start(database)) {
                awaitDeliveries(node, database);
                released = (int) database.number(MIGRATIONS);
                if (released < KnownMigrations.latest()) {
                    upgrade(psql, released, node, database);
                    assertThat(database.text(REQUIRE_LATEST)).isEqualTo("false");
                }
                try (Fanout<Connection> current = CustomerApplication.secondVersion(database.pool(8))) {
                    current.start();
                    await().atMost(TIMEOUT)
                            .until(() -> database.number("select count(distinct node) from fanout.lease") == 2);
                    CustomerApplication.change(current, "live", "fullName");
                    awaitDeliveries(node, database);
                }
                awaitDeliveries(node, database);
                node.awaitSuccess();
                // The dump has paused children, which the node reports as errors.
                assertThat(node.output().replaceAll(".*problem started kind=paused .*", ""))
                        .doesNotContain("deadlock", "ERROR");
            }
            try (Subprocess restarted = start(database)) {
                awaitDeliveries(restarted, database);
                restarted.awaitSuccess();
            }
            assertThat(database.number(DELIVERED))
                    .isEqualTo(database.number(DELIVERED.replace("count(*)", "max(version)")))
                    .isEqualTo(database.number(DELIVERED.replace("*", "distinct version")));

            assertThat(database.text(REQUIRE_LATEST)).isEqualTo("true");
            if (released < KnownMigrations.latest()) {
                try (Subprocess refused = start(database)) {
                    refused.awaitOutput(REFUSAL + released);
                }
            }
        }
    }

    @Test
    void after_a_rollback_it_fires_a_pending_timer(PostgresServer server) throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, "customers", Duration.ofHours(1));
            try (Fanout<Connection> current = CustomerApplication.secondVersion(database.pool(4))) {
                Append change = Append.to("customer", "timed").event("customer.changed", Map.of("fullName", "Timed"));
                current.inTransaction(tx -> {
                    current.schedule(tx, "change", Instant.now(), change);
                    return change;
                });
            }
            try (Subprocess node = start(database)) {
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(CustomerApplication.deliveries(database, "contacts", "timed"))
                                .as("%s", node.output())
                                .contains("1 r2 Timed"));
            }
        }
    }

    /** Upgrades while an appending transaction is open. */
    private void upgrade(boolean psql, int released, Subprocess node, TestDatabase database) throws Exception {
        try (Connection appender = database.connect();
                Statement statement = appender.createStatement()) {
            appender.setAutoCommit(false);
            statement.execute("select fanout.emit('customer', 'slow', 'customer.changed', '{}')");
            try (Subprocess upgrade = psql
                    ? Subprocess.psql(folder, database, PostgresStore.upgradeScript("fanout", released))
                    : Subprocess.java(folder, database, Subprocess.classPath(), OnlineUpgradeTest.Migrating.class)) {
                awaitDeliveries(node, database);
                appender.commit();
                upgrade.awaitSuccess();
            }
        }
        awaitDeliveries(node, database);
    }

    private Subprocess start(TestDatabase database) throws IOException {
        return start(folder, database, Node.class);
    }

    static Subprocess start(Path folder, TestDatabase database, Class<?> main) throws IOException {
        Path classes = Path.of(
                Node.class.getProtectionDomain().getCodeSource().getLocation().getPath());
        Stream<String> libraries =
                Subprocess.classPath().filter(entry -> entry.matches(".*[/\\\\](?!fanout-)[^/\\\\]*\\.jar"));
        return Subprocess.java(
                folder,
                database,
                Stream.of(Subprocess.entries(System.getProperty(JARS)), Stream.of(classes.toString()), libraries)
                        .flatMap(entries -> entries),
                main);
    }

    private static void awaitDeliveries(Subprocess node, TestDatabase database) throws IOException {
        node.awaitOutput("appending");
        long appended = database.number(VERSION);
        await().atMost(TIMEOUT).until(() -> database.number(DELIVERED) > appended + 10);
    }
}
