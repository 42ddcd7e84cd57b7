// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;

/**
 * The source of the PostgreSQL server for tests.
 *
 * @param value the JDBC URL or the image name; empty for the embedded server
 */
public record PostgresSource(Kind kind, String value) {

    /** The kinds of source. */
    public enum Kind {
        /** An externally managed server. */
        JDBC_URL,
        /** A container. */
        DOCKER,
        /** A container, falling back to the embedded server. Used if neither was requested explicitly. */
        DOCKER_OR_EMBEDDED,
        /** Binaries on the class path. */
        EMBEDDED
    }

    private static final String URL = "fanout.test.jdbcUrl";
    private static final String SOURCE = "fanout.test.postgres";
    private static final String IMAGE = "fanout.test.postgres.image";
    private static final String BIN = "fanout.test.postgres.bin";
    private static final String DEFAULT_IMAGE = "postgres:17";
    private static final String TESTCONTAINERS = "org/testcontainers/DockerClientFactory.class";

    /** Returns the source selected by system properties and the environment. */
    public static PostgresSource chosen() {
        boolean testcontainers = PostgresSource.class.getClassLoader().getResource(TESTCONTAINERS) != null;
        return choose(System.getProperties(), System.getenv(), testcontainers);
    }

    /** The directory of installed programs that this run's properties or environment name for embedded servers. */
    public static Optional<Path> installedBinaries() {
        return new Settings(System.getProperties(), System.getenv()).bin().map(Path::of);
    }

    static PostgresSource choose(Properties properties, Map<String, String> environment, boolean testcontainers) {
        Settings settings = new Settings(properties, environment);
        Optional<String> url = settings.find(URL, "FANOUT_TEST_JDBC_URL");
        if (url.isPresent()) {
            return new PostgresSource(Kind.JDBC_URL, url.get());
        }
        String source = settings.find(SOURCE, "FANOUT_TEST_POSTGRES").orElse("auto");
        Kind kind = switch (source.toLowerCase(Locale.ROOT)) {
            case "docker" -> Kind.DOCKER;
            case "embedded" -> Kind.EMBEDDED;
            case "auto" -> settings.bin().isEmpty() && testcontainers ? Kind.DOCKER_OR_EMBEDDED : Kind.EMBEDDED;
            default ->
                throw new IllegalStateException(SOURCE + " is '" + source + "'; it must be auto, docker or embedded.");
        };
        if (kind == Kind.DOCKER && !testcontainers) {
            throw new IllegalStateException(SOURCE + " is 'docker', but Testcontainers is not on the class path. Add"
                    + " org.testcontainers:testcontainers to the tests.");
        }
        String image = kind == Kind.EMBEDDED
                ? ""
                : settings.find(IMAGE, "FANOUT_TEST_POSTGRES_IMAGE").orElse(DEFAULT_IMAGE);
        return new PostgresSource(kind, image);
    }

    private record Settings(Properties properties, Map<String, String> environment) {

        Optional<String> bin() {
            return find(BIN, "FANOUT_TEST_POSTGRES_BIN");
        }

        Optional<String> find(String property, String variable) {
            return Optional.ofNullable(properties.getProperty(property))
                    .or(() -> Optional.ofNullable(environment.get(variable)))
                    .filter(value -> !value.isBlank());
        }
    }
}
