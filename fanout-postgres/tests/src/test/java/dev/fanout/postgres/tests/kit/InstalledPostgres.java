// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the distribution's PostgreSQL, which has JIT and client programs that the embedded binaries lack. */
public final class InstalledPostgres {

    private static final Path VERSIONS = Path.of("/usr/lib/postgresql");

    private InstalledPostgres() {}

    /** Returns a builder of a private server that runs the programs in {@link #bin()}. */
    public static EmbeddedPostgres.Builder builder() {
        return EmbeddedPostgres.builder().binaries(bin());
    }

    /** Returns the bin directory of the newest server. Without one, skips the calling test, or fails it if CI=true. */
    public static Path bin() {
        return newest().orElseGet(() -> {
            String missing = "No PostgreSQL server is installed under " + VERSIONS + ": install the package postgresql";
            if ("true".equals(System.getenv("CI"))) {
                throw new AssertionError(missing);
            }
            return abort(missing);
        });
    }

    /** Runs a client program, such as pg_dump, on a database. Fails unless it succeeds. */
    public static void runClient(TestDatabase database, String program, String... arguments) throws Exception {
        String url = database.jdbcUrl().replaceFirst("^jdbc:", "").replaceFirst("\\?.*", "");
        List<String> command = new ArrayList<>(
                List.of(bin().resolve(program).toString(), "--dbname=" + url, "--username=" + database.user()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("PGPASSWORD", database.password());
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }

    private static Optional<Path> newest() {
        if (!Files.isDirectory(VERSIONS)) {
            return Optional.empty();
        }
        try (Stream<Path> versions = Files.list(VERSIONS)) {
            return versions.filter(version -> version.getFileName().toString().matches("\\d+"))
                    .filter(version -> Files.isExecutable(version.resolve("bin/postgres")))
                    .max(Comparator.comparingInt(
                            version -> Integer.parseInt(version.getFileName().toString())))
                    .map(version -> version.resolve("bin"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
