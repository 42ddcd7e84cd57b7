// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import java.util.ArrayList;
import java.util.List;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;

/**
 * A server in a container. Only this class uses Testcontainers, which is an optional dependency. It uses only the core
 * artifact, so that an application needs no further one.
 */
final class DockerPostgres implements PostgresServer {

    private static final int PORT = 5432;

    /** The user, the password and the database. */
    private static final String NAME = "test";

    private final GenericContainer<?> container;

    private DockerPostgres(GenericContainer<?> container) {
        this.container = container;
    }

    static boolean isAvailable() {
        return DockerClientFactory.instance().isDockerAvailable();
    }

    static DockerPostgres start(String image, Durability durability) {
        if (!isAvailable()) {
            throw new IllegalStateException(
                    "fanout.test.postgres is 'docker', but Testcontainers finds no Docker daemon;"
                            + " its log says where it looked. Start Docker, or set the property to auto or embedded.");
        }
        List<String> command = new ArrayList<>(List.of("postgres", "-c", "max_connections=200"));
        durability.settings().forEach((name, value) -> command.addAll(List.of("-c", name + "=" + value)));
        GenericContainer<?> container = new GenericContainer<>(image)
                .withEnv("POSTGRES_USER", NAME)
                .withEnv("POSTGRES_PASSWORD", NAME)
                .withEnv("POSTGRES_DB", NAME)
                .withExposedPorts(PORT)
                .withCommand(command.toArray(String[]::new))
                // The image starts the server twice, and the first one only initializes the database.
                .waitingFor(Wait.forLogMessage(".*database system is ready to accept connections.*\\s", 2));
        container.start();
        return new DockerPostgres(container);
    }

    @Override
    public String jdbcUrl(String database) {
        return "jdbc:postgresql://" + container.getHost() + ":" + container.getMappedPort(PORT) + "/" + database;
    }

    @Override
    public String user() {
        return NAME;
    }

    @Override
    public String password() {
        return NAME;
    }

    @Override
    public String maintenanceDatabase() {
        return NAME;
    }

    @Override
    public void close() {
        container.stop();
    }

    @Override
    public String toString() {
        return "PostgreSQL in the container " + container.getDockerImageName();
    }
}
