// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the fat jars that the projects in {@code src/it} build, each on a database that already has tables. */
@FanoutTest
@Tag("long")
class HostsTest {

    // The projects in src/it, by their line of Spring Boot.
    private static final String OLDEST = "oldest";
    private static final String LATEST = "latest";

    private static final String BASELINE = "--spring.flyway.baseline-on-migrate=true";
    private static final String FROM_ZERO = "--spring.flyway.baseline-version=0";

    private final TestDatabase database;

    @TempDir
    private Path folder;

    HostsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createExistingTables() {
        database.execute("drop schema if exists fanout cascade");
        database.execute("drop schema public cascade");
        database.execute("create schema public");
        database.execute("create table orders (id text)");
        database.execute("create table order_view (id text)");
    }

    @Test
    void the_starter_runs_no_flyway_and_adds_no_jackson_2() throws Exception {
        assertThat(deliver(LATEST, "starter")).contains("jackson2=false");

        assertThat(otherTables()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST, LATEST})
    void the_applications_flyway_runs_its_own_migrations(String boot) throws Exception {
        deliver(boot, "starter-flyway", BASELINE, FROM_ZERO);

        assertThat(otherTables()).containsExactly("default_location", "flyway_schema_history");
    }

    /** In this mode the store only validates, so the delivery shows that Flyway has created the schema. */
    @ParameterizedTest
    @ValueSource(strings = {OLDEST, LATEST})
    void the_applications_flyway_migrates_the_schema(String boot) throws Exception {
        deliver(boot, "starter-flyway", BASELINE, FROM_ZERO, "--fanout.migration=flyway");
    }

    @Test
    void the_applications_flyway_keeps_its_custom_location() throws Exception {
        deliver(LATEST, "starter-flyway", BASELINE, FROM_ZERO, "--spring.flyway.locations=classpath:db/custom");

        assertThat(otherTables()).containsExactly("custom_location", "flyway_schema_history");
    }

    /** The application gets no Flyway through fanout. */
    @Test
    void an_application_that_needs_flyway_is_refused_without_it() {
        assertThatThrownBy(() -> deliver(LATEST, "starter", "--fanout.migration=flyway"))
                .hasMessageContaining("add spring-boot-starter-flyway and org.flywaydb:flyway-database-postgresql");
    }

    @Test
    void the_applications_liquibase_can_migrate_fanouts_schema() throws Exception {
        deliver(
                LATEST,
                "starter-liquibase",
                "--fanout.migration=liquibase",
                "--spring.liquibase.analytics-enabled=false");

        assertThat(otherTables()).containsExactly("by_liquibase", "databasechangelog", "databasechangeloglock");
    }

    @Test
    void the_applications_liquibase_runs_alone() throws Exception {
        deliver(LATEST, "starter-liquibase");

        assertThat(otherTables()).containsExactly("by_liquibase", "databasechangelog", "databasechangeloglock");
    }

    @Test
    void the_library_alone_delivers_without_the_applications_own_jackson_or_flyway() throws Exception {
        deliver(LATEST, "library", "--spring.sql.init.mode=always");

        assertThat(otherTables()).containsExactly("by_script");
    }

    @Test
    void boot_keeps_its_jackson_2_converter_and_its_pool() throws Exception {
        assertThat(deliver(LATEST, "library-jackson2"))
                .contains("pool=org.apache.tomcat.jdbc.pool.DataSource", "MappingJackson2HttpMessageConverter")
                .doesNotContain("JacksonJsonHttpMessageConverter");
    }

    private List<String> otherTables() {
        return database.column("select tablename from pg_tables where schemaname = 'public'"
                + " and tablename not in ('orders', 'order_view') order by 1");
    }

    /** Runs an application until its projection has written the order, and returns its log. */
    private String deliver(String boot, String host, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-jar",
                Path.of("target", "it", boot, "target", host, "host.jar").toString(),
                "--spring.datasource.url=" + database.jdbcUrl(),
                "--spring.datasource.username=" + database.user(),
                "--spring.datasource.password=" + database.password()));
        command.addAll(List.of(arguments));
        Path log = folder.resolve("host.log");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            await().atMost(Duration.ofMinutes(3))
                    .until(() -> !process.isAlive() || database.number("select count(*) from order_view") > 0);
            process.getOutputStream().close();
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).isZero();
            assertThat(database.column("select id from order_view")).containsExactly("o-1");
            assertThat(Files.readString(log)).doesNotContain("WARN", "ERROR");
            return Files.readString(log);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(boot + " " + host + " failed. Its log:\n" + Files.readString(log), e);
        } finally {
            process.destroyForcibly().waitFor();
        }
    }
}
