// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.testkit.internal.PostgresSource.Kind;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;

class PostgresSourceTest {

    @Test
    void a_url_wins_over_everything() {
        Properties properties = properties("fanout.test.postgres", "docker");
        assertThat(PostgresSource.choose(properties, Map.of("FANOUT_TEST_JDBC_URL", "jdbc:x"), true))
                .isEqualTo(new PostgresSource(Kind.JDBC_URL, "jdbc:x"));
    }

    @Test
    void a_property_wins_over_the_environment() {
        Properties properties = properties("fanout.test.jdbcUrl", "jdbc:property");
        assertThat(PostgresSource.choose(properties, Map.of("FANOUT_TEST_JDBC_URL", "jdbc:env"), true))
                .isEqualTo(new PostgresSource(Kind.JDBC_URL, "jdbc:property"));
    }

    @Test
    void docker_is_tried_by_default_if_testcontainers_is_on_the_class_path() {
        assertThat(PostgresSource.choose(new Properties(), Map.of(), true))
                .isEqualTo(new PostgresSource(Kind.DOCKER_OR_EMBEDDED, "postgres:17"));
        assertThat(PostgresSource.choose(new Properties(), Map.of(), false))
                .isEqualTo(new PostgresSource(Kind.EMBEDDED, ""));
    }

    @Test
    void a_named_source_is_used_without_a_fallback() {
        assertThat(PostgresSource.choose(
                        properties("fanout.test.postgres", "docker"),
                        Map.of("FANOUT_TEST_POSTGRES_IMAGE", "postgres:18"),
                        true))
                .isEqualTo(new PostgresSource(Kind.DOCKER, "postgres:18"));
        assertThat(PostgresSource.choose(new Properties(), Map.of("FANOUT_TEST_POSTGRES", "embedded"), true)
                        .kind())
                .isEqualTo(Kind.EMBEDDED);
    }

    @Test
    void docker_without_testcontainers_is_refused_with_the_artifact() {
        assertThatThrownBy(() -> PostgresSource.choose(properties("fanout.test.postgres", "docker"), Map.of(), false))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("org.testcontainers:testcontainers");
    }

    @Test
    void another_word_is_refused_with_the_known_ones() {
        assertThatThrownBy(() -> PostgresSource.choose(properties("fanout.test.postgres", "podman"), Map.of(), true))
                .hasMessageContaining("'podman'")
                .hasMessageContaining("auto, docker or embedded");
    }

    private static Properties properties(String name, String value) {
        Properties properties = new Properties();
        properties.setProperty(name, value);
        return properties;
    }
}
