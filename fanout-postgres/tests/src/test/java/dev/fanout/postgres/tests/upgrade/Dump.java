// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Pattern;

/**
 * Writes and loads a database dump, {@code NAME.sql}, with the values that its test needs, {@code NAME.properties}.
 * The generators run this class on released jars, so it may use only the oldest released API.
 */
final class Dump {

    private static final Pattern TIMESTAMP = Pattern.compile("(20\\d\\d-\\d\\d-\\d\\d) (\\d\\d:\\d\\d:[\\d.]+)\\+00");

    private Dump() {}

    /** Needs {@code pg_dump} of the server's major version on the path. Each property has the form {@code key=value}. */
    static void write(TestDatabase database, Path directory, String name, List<String> properties)
            throws IOException, InterruptedException {
        Files.createDirectories(directory);
        Files.writeString(
                directory.resolve(name + ".sql"),
                "-- Written by .ci/write-upgrade-dump with released jars. Do not edit.\n" + pgDump(database));
        Files.writeString(
                directory.resolve(name + ".properties"),
                "# Written together with " + name + ".sql. Do not edit.\ndumpedAt=" + Instant.now() + "\n"
                        + String.join("\n", properties) + "\n");
    }

    /** Moves all timestamps by the same amount, so that the dump has the given age on whatever date the test runs. */
    static Properties load(TestDatabase database, String name, Duration age) throws IOException, SQLException {
        Properties properties = new Properties();
        properties.load(new StringReader(resource(name + ".properties")));
        Duration shift = Duration.between(
                        Instant.parse(properties.getProperty("dumpedAt")),
                        Instant.now().minus(age))
                .truncatedTo(ChronoUnit.SECONDS);
        String script = TIMESTAMP
                .matcher(resource(name + ".sql"))
                .replaceAll(match -> Instant.parse(match.group(1) + "T" + match.group(2) + "Z")
                        .plus(shift)
                        .toString());
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute(script);
        }
        return properties;
    }

    private static String pgDump(TestDatabase database) throws IOException, InterruptedException {
        ProcessBuilder command = new ProcessBuilder(
                        "pg_dump",
                        "--rows-per-insert=100",
                        "--no-owner",
                        "--no-privileges",
                        "--username=" + database.user(),
                        database.jdbcUrl().replaceAll("^jdbc:|\\?.*", ""))
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        command.environment().put("PGPASSWORD", database.password());
        command.environment().put("PGTZ", "UTC");
        Process process = command.start();
        String script = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as("exit status of pg_dump").isZero();
        // Drops pg_dump's section comments, and the two commands that only psql understands.
        return script.replaceAll("(?m)^\\\\(un)?restrict .*\n", "")
                .replaceAll("(?m)^--\n-- .*\n--\n", "")
                .replaceAll("\n{3,}", "\n\n");
    }

    private static String resource(String name) throws IOException {
        try (InputStream in = Objects.requireNonNull(Dump.class.getResourceAsStream(name), name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
