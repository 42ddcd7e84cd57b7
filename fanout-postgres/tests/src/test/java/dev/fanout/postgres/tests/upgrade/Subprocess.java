// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.fanout.testkit.TestDatabase;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A JVM or psql that connects to a test's database, with its output in a file. */
final class Subprocess implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Path output;
    private final Process process;

    private Subprocess(Path folder, TestDatabase database, String... command) throws IOException {
        output = Files.createTempFile(folder, "output", ".txt");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().put("PGPASSWORD", database.password());
        process = builder.start();
    }

    /** Passes the URL, the user and the password as arguments. */
    static Subprocess java(Path folder, TestDatabase database, Stream<String> classPath, Class<?> main)
            throws IOException {
        return new Subprocess(
                folder,
                database,
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                String.join(File.pathSeparator, classPath.toList()),
                main.getName(),
                database.jdbcUrl(),
                database.user(),
                database.password());
    }

    /** Runs a script as the manual says. Skips the test if psql is not installed. */
    static Subprocess psql(Path folder, TestDatabase database, String script) throws IOException {
        Optional<Path> psql = entries(System.getenv("PATH"))
                .map(bin -> Path.of(bin, "psql"))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(psql.isPresent(), "psql is installed");
        Path file = Files.writeString(folder.resolve("upgrade.sql"), script);
        return new Subprocess(
                folder,
                database,
                psql.get().toString(),
                "-Xw1",
                "-v",
                "ON_ERROR_STOP=1",
                "-f",
                file.toString(),
                "-U",
                database.user(),
                "-d",
                database.jdbcUrl().replaceAll("^jdbc:|\\?.*", ""));
    }

    static Stream<String> classPath() {
        return entries(System.getProperty("java.class.path"));
    }

    static Stream<String> entries(String path) {
        return Pattern.compile(File.pathSeparator).splitAsStream(path);
    }

    String output() throws IOException {
        return Files.readString(output);
    }

    void awaitOutput(String text) throws IOException {
        await().atMost(TIMEOUT).until(() -> !process.isAlive() || output().contains(text));
        assertThat(output()).contains(text);
    }

    /** Closes the standard input and expects exit status 0. */
    void awaitSuccess() throws IOException, InterruptedException {
        process.getOutputStream().close();
        assertThat(process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS) && process.exitValue() == 0)
                .as("%s", output())
                .isTrue();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
