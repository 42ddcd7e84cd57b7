// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the real Testcontainers against a fake daemon, so the results do not depend on the machine's Docker. Each case has
 * its own JVM, because Testcontainers searches only once.
 */
@Tag("long")
class DockerPostgresTest {

    private static final String NOTHING = "";
    private static final String EVERYTHING = ".*";

    @TempDir
    Path home;

    private String classPath = System.getProperty("java.class.path");

    @Test
    void the_daemon_that_testcontainers_finds_runs_the_server_by_default() throws Exception {
        try (FakeDockerDaemon daemon = new FakeDockerDaemon(NOTHING)) {
            assertThat(startServer(daemon))
                    .contains("started DockerPostgres at jdbc:postgresql://127.0.0.1:" + FakeDockerDaemon.MAPPED_PORT
                            + "/test as test:test");
            assertThat(daemon.requests())
                    .anyMatch(request -> request.startsWith("DELETE /containers/c1"))
                    .filteredOn(request -> request.startsWith("POST /containers/create"))
                    .singleElement()
                    .asString()
                    .contains("postgres:17", "POSTGRES_USER=test", "POSTGRES_PASSWORD=test", "POSTGRES_DB=test")
                    .contains("5432/tcp", "max_connections=200", "fsync=off");
        }
    }

    @Test
    void without_a_daemon_the_default_is_the_embedded_server() throws Exception {
        try (FakeDockerDaemon daemon = new FakeDockerDaemon(EVERYTHING)) {
            assertThat(startServer(daemon))
                    .contains("Testcontainers finds no Docker", "started EmbeddedPostgres")
                    .doesNotContain("cannot be started");
        }
    }

    @Test
    void the_default_falls_back_to_the_embedded_server_if_the_container_does_not_start() throws Exception {
        try (FakeDockerDaemon daemon = new FakeDockerDaemon("/containers/create")) {
            assertThat(startServer(daemon)).contains("image=postgres:17 cannot be started", "started EmbeddedPostgres");
        }
    }

    @Test
    void docker_without_a_daemon_is_refused() throws Exception {
        try (FakeDockerDaemon daemon = new FakeDockerDaemon(EVERYTHING)) {
            assertThat(startServer(daemon, "-Dfanout.test.postgres=docker"))
                    .contains("IllegalStateException: fanout.test.postgres is 'docker', but Testcontainers finds no")
                    .doesNotContain("started EmbeddedPostgres");
        }
    }

    @Test
    void windows_without_testcontainers_is_refused_with_both_remedies() throws Exception {
        classPath = Stream.of(classPath.split(File.pathSeparator, -1))
                .filter(entry -> !entry.contains("testcontainers"))
                .collect(joining(File.pathSeparator));
        try (FakeDockerDaemon daemon = new FakeDockerDaemon(NOTHING)) {
            assertThat(startServer(daemon, "-Dos.name=Windows 11"))
                    .contains("does not run on Windows", "org.testcontainers:testcontainers", "fanout.test.jdbcUrl");
            assertThat(daemon.requests()).isEmpty();
        }
    }

    /** Runs {@link User}, and returns its output. */
    private String startServer(FakeDockerDaemon daemon, String... options) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of(options));
        command.add("-Dorg.slf4j.simpleLogger.log." + Servers.class.getName() + "=info");
        command.addAll(
                List.of("-XX:TieredStopAtLevel=1", "-Duser.home=" + home, "-cp", classPath, User.class.getName()));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> name.matches("(DOCKER|TESTCONTAINERS|FANOUT_TEST)_.*"));
        environment.put("DOCKER_HOST", daemon.address());
        environment.put("TESTCONTAINERS_RYUK_DISABLED", "true");
        // The new home has no unpacked binaries.
        environment.putIfAbsent(
                "XDG_CACHE_HOME",
                Path.of(System.getProperty("user.home"), ".cache").toString());
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        process.waitFor();
        return output;
    }

    static final class User {

        private User() {}

        public static void main(String[] arguments) {
            // Hides the strategies that search the machine's own sockets, which leaves DOCKER_HOST.
            Thread.currentThread().setContextClassLoader(new ClassLoader(User.class.getClassLoader()) {
                @Override
                public Enumeration<URL> getResources(String name) throws IOException {
                    return name.endsWith(".DockerClientProviderStrategy")
                            ? Collections.emptyEnumeration()
                            : super.getResources(name);
                }
            });
            try (PostgresServer server = PostgresServer.start()) {
                System.out.println("started " + server.getClass().getSimpleName() + " at "
                        + server.jdbcUrl(server.maintenanceDatabase()) + " as " + server.user() + ":"
                        + server.password());
            }
        }
    }
}
