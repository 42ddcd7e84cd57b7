// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.opening;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.function.Predicate.not;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Upgrades a schema at version 7 that has the roles of that version's script. */
@FanoutTest
@Tag("long")
class UpgradeScriptTest {

    /** Every effective privilege of the three roles of a schema, without the schema's name. */
    private static final String PRIVILEGES = """
            select concat_ws(' ', role, privilege, relname)
              from pg_class, unnest(array['reader', 'appender', 'runner']) role,
                   unnest(array['select', 'insert', 'update', 'delete', 'usage']) privilege
             where relnamespace = '%1$s'::regnamespace
               and case when relkind = 'S' and privilege in ('select', 'update', 'usage')
                        then has_sequence_privilege('%1$s_' || role, oid, privilege)
                        when relkind in ('r', 'p', 'v') and privilege <> 'usage'
                        then has_table_privilege('%1$s_' || role, oid, privilege) end
            union all
            select concat_ws(' ', role, 'execute', proname)
              from pg_proc, unnest(array['reader', 'appender', 'runner']) role
             where pronamespace = '%1$s'::regnamespace and has_function_privilege('%1$s_' || role, oid, 'execute')
               -- only raise_sequences calls these, with the owner's privileges
               and proname not in ('sequence_marks', 'sequence_next', 'misnumbered_lanes')
            """;

    private final TestDatabase database;

    UpgradeScriptTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void install_version_7() throws IOException {
        database.execute("create role v7_owner login password 'x'; create schema v7 authorization v7_owner");
        database.execute(
                "alter default privileges for role v7_owner, current_user revoke execute on functions from public");
        Flyway.configure()
                .dataSource(Logins.as(database, "v7_owner"))
                .schemas("v7")
                .locations("classpath:dev/fanout/postgres/migration")
                .placeholders(Map.of("schema", "v7"))
                .target("7")
                .load()
                .migrate();
        try (InputStream grants = getClass().getResourceAsStream("grants-v7.sql")) {
            database.execute(new String(grants.readAllBytes(), UTF_8)
                    .replace("${schema}", "v7")
                    .replace("${name}", "v7"));
        }
        database.execute("create role v7_worker login password 'x' in role v7_runner");
    }

    @AfterEach
    void drop() {
        database.execute("drop owned by v7_owner cascade; drop schema if exists fresh cascade");
        database.execute("drop role if exists v7_owner, v7_worker, v7_reader, v7_appender, v7_runner,"
                + " fresh_reader, fresh_appender, fresh_runner");
    }

    @ParameterizedTest
    @EnumSource(MigrationMode.class)
    void a_runner_is_refused_with_the_script_to_run_and_starts_afterwards(MigrationMode mode) {
        assertThatThrownBy(() -> open("v7_worker", mode))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("PostgresStore.upgradeScript(\"v7\", 7)");

        database.execute(PostgresStore.upgradeScript("v7", 7));

        open("v7_worker", mode);
        assertThatRolesMatchAFreshInstall();
        assertThat(database.column("select distinct proowner::regrole::text from pg_proc"
                        + " where pronamespace = 'v7'::regnamespace"))
                .containsExactly("v7_owner");
    }

    @Test
    void a_migration_by_the_owner_extends_the_roles_too() {
        open("v7_owner", MigrationMode.MIGRATE);

        open("v7_worker", MigrationMode.VALIDATE);
        assertThatRolesMatchAFreshInstall();
    }

    @Test
    void an_existing_appender_needs_no_privilege_of_public_for_the_sequence_check() {
        open("v7_owner", MigrationMode.MIGRATE);
        database.execute("revoke all on all sequences in schema v7 from public;"
                + " revoke all on all functions in schema v7 from public");

        database.execute("begin; set local role v7_appender; select v7.outbox_id(0); commit");
    }

    @Test
    void a_script_for_another_version_is_refused() {
        assertThatThrownBy(() -> database.execute(PostgresStore.upgradeScript("v7", 6)))
                .hasStackTraceContaining("PostgresStore.upgradeScript(\"v7\", 7)");
        assertThatIllegalArgumentException().isThrownBy(() -> PostgresStore.upgradeScript("v7", 0));
    }

    private void assertThatRolesMatchAFreshInstall() {
        database.execute(PostgresStore.script("fresh"));
        List<String> fresh = database.column(PRIVILEGES.formatted("fresh"));
        List<String> upgraded = database.column(PRIVILEGES.formatted("v7"));
        assertThat(fresh).isNotEmpty();
        assertThat(fresh.stream().filter(not(upgraded::contains)))
                .as("privileges that a new migration must grant")
                .isEmpty();
        assertThat(upgraded.stream().filter(not(fresh::contains)))
                .as("privileges that script/grants.sql lacks")
                .isEmpty();
    }

    private void open(String role, MigrationMode mode) {
        try (PostgresStore store = PostgresStore.builder(Logins.as(database, role))
                .schema("v7")
                .migration(mode)
                .build()) {
            Storage.of(store).lifecycle().open(Shop.declaration(Shop.ASSETS));
            Storage.of(store).lifecycle().checkMayRun(List.of());
        }
    }
}
