// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.PGConnection;

/** Runs {@code fanout migrate} in its own JVM, because {@link Main} configures the log that names the lock. */
@FanoutTest
@Tag("long")
class MigrateLockTest {

    /** Exceeds the 30 seconds after which {@code build()} returns. */
    private static final long BACKUP_SECONDS = 35;

    @Test
    void migrate_names_a_long_backup_and_waits_for_it(TestDatabase database, @TempDir Path folder) throws Exception {
        database.execute("drop schema fanout cascade");
        database.execute(InstallScript.upTo(45));
        Path err = folder.resolve("err.txt");
        ProcessBuilder command = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "migrate")
                .redirectError(err.toFile());
        command.environment().putAll(Run.environment(database));

        try (Connection backup = database.connect();
                Statement statement = backup.createStatement()) {
            backup.setAutoCommit(false);
            statement.execute("set application_name = pg_dump; lock table fanout.stream in access share mode");
            String holder =
                    "waits for locks: pid " + backup.unwrap(PGConnection.class).getBackendPID();
            Process migrate = command.start();
            try {
                await().atMost(Duration.ofMinutes(1))
                        .untilAsserted(() -> assertThat(Files.readString(err)).contains(holder, "application pg_dump"));
                assertThat(migrate.waitFor(BACKUP_SECONDS, TimeUnit.SECONDS))
                        .as("exited during the backup")
                        .isFalse();

                backup.commit();

                assertThat(migrate.onExit().get(1, TimeUnit.MINUTES).exitValue())
                        .as("%s", Files.readString(err))
                        .isZero();
            } finally {
                migrate.destroyForcibly();
            }
        }
        Run.of(Run.environment(database), "validate").exits(0);
    }
}
