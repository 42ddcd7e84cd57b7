// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Fanout;
import dev.fanout.StartRefusedException;
import dev.fanout.postgres.Doctor;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.schema.KnownMigrations;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Starts this release on a schema with one further migration. */
@FanoutTest
@Tag("long")
class RequiredVersionTest {

    private static final int NEXT = KnownMigrations.latest() + 1;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final PostgresServer server;
    private TestDatabase database;

    RequiredVersionTest(PostgresServer server) {
        this.server = server;
    }

    @BeforeEach
    void migrateFurther() {
        database = server.createDatabase();
        database.execute(CustomerApplication.CREATE_TABLE);
        open().close();
        database.execute("""
                alter table fanout.event add column next_release text;
                insert into fanout.flyway_schema_history
                       (installed_rank, description, type, script, checksum, installed_by, execution_time, success)
                values (%1$d, 'next', 'SQL', 'V%1$d__next.sql', 1, 'x', 0, true)""".formatted(NEXT));
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    @Test
    void a_compatible_schema_works_and_is_not_restricted_while_this_release_runs() throws Exception {
        try (Fanout<Connection> fanout = open()) {
            fanout.start();
            CustomerApplication.change(fanout, "c0", "name");
            Drained.await(fanout, TIMEOUT);
            assertThat(CustomerApplication.deliveries(database, "archive", "c0"))
                    .hasSize(1);

            assertThat(require(NEXT)).isFalse();
            assertThat(require(NEXT - 1)).isTrue();
        }
        open().close();
        assertThat(versionFindings()).isEmpty();
    }

    @Test
    void an_incompatible_schema_refuses_the_start_and_a_node_that_joins_again() {
        assertThat(require(NEXT)).isTrue();
        assertThat(require(NEXT - 1)).as("never lowered").isTrue();

        assertThatThrownBy(this::open)
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("requires version " + NEXT);
        assertThat(versionFindings()).extracting(Doctor.Finding::severity).containsExactly(Doctor.Severity.ERROR);
        assertThatThrownBy(() -> database.execute(
                        "insert into fanout.node (name, lease_length, children, schema_version) values ('a', '1s', '{}', ?)",
                        NEXT - 1))
                .hasStackTraceContaining("node a cannot join");
    }

    @Test
    void a_new_schema_requires_the_previous_release() {
        String seen = "select count(*) from fanout.flyway_schema_history where version is not null";
        assertThat(database.number(seen)).isEqualTo(79);
        assertThat(require(80)).isTrue();
        assertThat(database.number(seen)).isEqualTo(80);
    }

    @Test
    void an_unknown_version_cannot_be_required_and_an_outdated_script_is_refused() {
        assertThatThrownBy(() -> require(NEXT + 1)).hasStackTraceContaining("has no migration");
        assertThatThrownBy(() -> database.execute(PostgresStore.upgradeScript("fanout", 15)))
                .hasStackTraceContaining("is at version " + NEXT);
    }

    private boolean require(int version) {
        return database.number("select fanout.require_version(?, 'a new feature')::integer", version) == 1;
    }

    private List<Doctor.Finding> versionFindings() {
        return Doctor.of(database.dataSource(), "fanout").examine().stream()
                .filter(finding -> finding.check() == Doctor.Check.SCHEMA_VERSION)
                .toList();
    }

    private Fanout<Connection> open() {
        return CustomerApplication.firstVersion(database.pool(8));
    }
}
