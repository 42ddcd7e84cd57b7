// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.testkit.internal.PostgresSource;
import dev.fanout.testkit.internal.TestProperty;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts a server from the selected source. */
final class Servers {

    private static final Logger LOG = LoggerFactory.getLogger(Servers.class);

    private Servers() {}

    static PostgresServer start(PostgresSource source, Durability durability) {
        TestProperty.setIfAbsent();
        return switch (source.kind()) {
            case JDBC_URL -> new ExternalPostgres(source.value());
            case DOCKER -> DockerPostgres.start(source.value(), durability);
            case DOCKER_OR_EMBEDDED -> container(source.value(), durability);
            case EMBEDDED -> embedded(durability);
        };
    }

    /** Falls back to the embedded server, because nobody asked for Docker, and a daemon may be unable to pull an image. */
    private static PostgresServer container(String image, Durability durability) {
        try {
            // Inside the try, because Testcontainers starts a container of its own when it finds a daemon.
            if (DockerPostgres.isAvailable()) {
                return DockerPostgres.start(image, durability);
            }
            LOG.info("Testcontainers finds no Docker, so the embedded PostgreSQL is used;"
                    + " fanout.test.postgres=embedded skips the search");
        } catch (RuntimeException | LinkageError noContainer) {
            LOG.warn("image={} cannot be started; falling back to the embedded PostgreSQL", image, noContainer);
        }
        return embedded(durability);
    }

    private static PostgresServer embedded(Durability durability) {
        return EmbeddedPostgres.builder().durability(durability).start();
    }
}
