// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.fanout.testkit.internal.PostgresSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Starts a real container wherever a Docker daemon exists. With {@code -Dfanout.test.requireDocker}, it never skips. */
@Tag("long")
class OfficialImageTest {

    @Test
    void the_container_serves_databases_with_the_chosen_settings() {
        assumeTrue(
                System.getProperty("fanout.test.requireDocker") != null || DockerPostgres.isAvailable(),
                "Testcontainers finds no Docker daemon");

        PostgresSource source = new PostgresSource(PostgresSource.Kind.DOCKER, "postgres:17");
        try (PostgresServer server = Servers.start(source, Durability.NONE);
                TestDatabase database = server.createDatabase()) {
            assertThat(database.text("SHOW server_version")).startsWith("17.");
            assertThat(database.text("SHOW max_connections")).isEqualTo("200");
            assertThat(database.text("SHOW fsync")).isEqualTo("off");
        }
    }
}
