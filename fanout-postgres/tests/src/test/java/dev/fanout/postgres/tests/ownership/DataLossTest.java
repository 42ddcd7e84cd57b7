// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** An application in its own process cannot tell a cleaner from an accident. It continues, and reports the loss. */
@FanoutTest
@Tag("long")
class DataLossTest {

    @BeforeEach
    void resetDatabase(TestDatabase database) {
        database.reset();
    }

    @Test
    void a_loss_stays_in_the_status_of_every_service_until_it_is_accepted(TestDatabase database) throws Exception {
        service(database.dataSource(), "index").close();
        database.execute("truncate "
                + database.text("select string_agg('fanout.' || tablename, ', ') from pg_tables"
                        + " where schemaname = 'fanout'"));

        runApplication(database);

        try (Fanout<Connection> second = service(database.dataSource(), "index")) {
            assertLossUntilAccepted(second, "all its rows");
        }
        try (Fanout<Connection> third = service(database.dataSource(), "cache")) {
            assertThat(third.status().problems())
                    .noneMatch(problem -> problem.kind().equals("data_lost"));
            assertThat(third.children().list())
                    .filteredOn(Children.Child::needsRebuild)
                    .extracting(Children.Child::name)
                    .containsExactlyInAnyOrder("search", "index", "cache");
        }
    }

    @Test
    void lost_events_are_recorded_as_a_loss(TestDatabase database) throws Exception {
        try (Fanout<Connection> fanout = service(database.dataSource(), "search")) {
            fanout.start();
            deliver(fanout, "search");
        }
        database.execute("truncate fanout.entity, fanout.event cascade");

        runApplication(database);

        try (Fanout<Connection> fanout = service(database.dataSource(), "search")) {
            assertLossUntilAccepted(fanout, "events or entities");
        }
    }

    private static void assertLossUntilAccepted(Fanout<Connection> fanout, String lost) {
        Status status = fanout.status();
        assertThat(status.problems())
                .filteredOn(problem -> problem.kind().equals("data_lost"))
                .singleElement()
                .matches(problem -> problem.cause().contains(lost))
                .matches(problem -> problem.severity() == Status.Severity.ERROR);
        assertThat(status.isHealthy()).isFalse();
        fanout.resolve("data_lost", "fanout");
        assertThat(fanout.status().problems())
                .noneMatch(problem -> problem.kind().equals("data_lost"));
    }

    private static void runApplication(TestDatabase database) throws Exception {
        runApplication(database, false, 0);
    }

    /** Runs {@link Application}, checks its exit code, and returns its output. */
    static String runApplication(TestDatabase database, boolean declaredAsTest, int exitCode) throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Ddev.fanout.test=" + declaredAsTest,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Application.class.getName(),
                        database.jdbcUrl(),
                        database.user(),
                        database.password())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }

    private static Fanout<Connection> service(DataSource source, String child) {
        return Engines.on(source)
                .child(child, c -> c.of(Engines.STREAM).selfGated(event -> Outcome.applied()))
                .build();
    }

    private static void deliver(Fanout<Connection> fanout, String child) {
        Appended appended = Engines.again(fanout, tx -> fanout.append(tx, Engines.renamed("x")));
        assertThat(fanout.awaitApplied(child, appended, Engines.PATIENCE)).isEqualTo(Applied.APPLIED);
    }

    /** Delivers one event. JUnit is on its stack, but only the system property makes a JVM a test. */
    static final class Application {

        private Application() {}

        public static void main(String[] arguments) {
            PGSimpleDataSource source = new PGSimpleDataSource();
            source.setUrl(arguments[0]);
            source.setUser(arguments[1]);
            source.setPassword(arguments[2]);
            assertDoesNotThrow(() -> {
                try (Fanout<Connection> fanout = service(source, "search")) {
                    fanout.start();
                    deliver(fanout, "search");
                }
            });
        }
    }
}
