// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kit;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.fanout.testkit.TestDatabase;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** The installed PgBouncer, started on a free loopback port in front of one test database. */
public final class PgBouncer implements AutoCloseable {

    @SuppressWarnings("InlineFormatString")
    private static final String CONFIGURATION = """
            [databases]
            %s = host=127.0.0.1 port=%d user=%s
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = %d
            unix_socket_dir =
            auth_type = any
            ignore_startup_parameters = extra_float_digits
            %s
            """;

    private final String database;
    private final int port;
    private final Path configuration;
    private final Path log;
    private final Process process;

    /** Starts PgBouncer with extra lines for its configuration. Skips the test if it is not installed, except in CI. */
    public PgBouncer(TestDatabase target, String... settings) throws IOException {
        Path program = program();
        database = target.name();
        port = freePort();
        configuration = Files.createTempFile("pgbouncer", ".ini");
        log = Files.createTempFile("pgbouncer", ".log");
        int serverPort =
                URI.create(target.jdbcUrl().substring("jdbc:".length())).getPort();
        Files.writeString(
                configuration,
                CONFIGURATION.formatted(database, serverPort, target.user(), port, String.join("\n", settings)));
        Files.setPosixFilePermissions(configuration, PosixFilePermissions.fromString("rw-r--r--"));
        List<String> command = new ArrayList<>(List.of(program.toString()));
        if (Files.getAttribute(configuration, "unix:uid").equals(0)) {
            // PgBouncer does not run as root. This is its option for dropping privileges.
            command.addAll(List.of("-u", "nobody"));
        }
        command.add(configuration.toString());
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        awaitReady();
    }

    private static Path program() {
        String path = System.getenv().getOrDefault("PATH", "") + File.pathSeparator + "/usr/sbin";
        Optional<Path> found = Stream.of(path.split(File.pathSeparator))
                .map(directory -> Path.of(directory, "pgbouncer"))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(found.isPresent() || "true".equals(System.getenv("CI")), "pgbouncer is not installed");
        return found.orElseThrow(() -> new IllegalStateException("CI=true requires pgbouncer: install it"));
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    private void awaitReady() throws IOException {
        try {
            Awaitility.await()
                    .atMost(Engines.PATIENCE)
                    .failFast(() -> !process.isAlive())
                    .until(() -> Files.readString(log).contains("process up"));
        } catch (RuntimeException e) {
            String output = Files.readString(log);
            close();
            throw new IllegalStateException("PgBouncer did not start: " + output, e);
        }
    }

    /** Returns a URL with the driver's default options, to which more can be appended with an ampersand. */
    public String jdbcUrl() {
        return "jdbc:postgresql://127.0.0.1:" + port + "/" + database + "?sslmode=disable";
    }

    @Override
    public void close() throws IOException {
        process.destroyForcibly().onExit().join();
        Files.delete(configuration);
        Files.delete(log);
    }
}
