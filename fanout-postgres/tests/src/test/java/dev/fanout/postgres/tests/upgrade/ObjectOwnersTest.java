// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.postgres.Doctor;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** A login that is a member of the schema's owner upgrades the schema, and later loses that membership. */
@FanoutTest
@Tag("long")
class ObjectOwnersTest {

    private static final String OBJECTS = """
            select 'table ' || oid::regclass as name, relowner as owner from pg_class c
             where relnamespace = 'fanout'::regnamespace and relkind in ('r', 'p', 'v', 'S')
               and (relkind <> 'S' or not exists (select from pg_depend where objid = c.oid and deptype in ('a', 'i')))
            union all
            select 'function ' || oid::regprocedure, proowner from pg_proc where pronamespace = 'fanout'::regnamespace""";

    private TestDatabase database;

    @BeforeEach
    void createRoles(PostgresServer server) {
        database = server.createDatabase();
        execute("create role $owner login password 'x'; create role $login login password 'x' in role $owner");
    }

    @AfterEach
    void dropRoles() {
        execute("drop owned by $owner, $login cascade; drop role $owner, $login");
        database.close();
    }

    @Test
    void new_objects_belong_to_the_owner() throws Exception {
        load("support");

        upgradeAs("$login");

        assertOwnerHasEverything();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_upgrade_transfers_what_an_earlier_one_left_to_the_login(boolean byScript) throws Exception {
        loadAsUpgradedByLogin();

        if (byScript) {
            database.execute(PostgresStore.upgradeScript("fanout", 45));
        } else {
            upgradeAs("$login");
        }

        assertOwnerHasEverything();
        assertThat(database.column(named("select has_table_privilege('$login', 'fanout.kept_event', 'insert')::text")))
                .containsExactly("true");
    }

    @Test
    void the_login_can_replace_its_own_function_and_a_superuser_keeps_its_own() throws Exception {
        load("support");
        execute(
                "alter function fanout.raise_sequences owner to $login; alter function fanout.emit owner to current_user");

        upgradeAs("$login");

        assertThat(database.column(named("select name from (" + OBJECTS + ") o where owner <> '$owner'::regrole")))
                .singleElement()
                .asString()
                .startsWith("function fanout.emit(");
        assertThat(findings()).isEmpty();
    }

    @Test
    void the_doctor_gives_the_statements_that_the_owner_may_not_run() throws Exception {
        loadAsUpgradedByLogin();
        execute("revoke $owner from $login; grant all on fanout.kept_event to $owner");

        upgradeAs("$owner");

        assertThat(findings()).singleElement().satisfies(finding -> {
            assertThat(finding.severity()).isEqualTo(Doctor.Severity.ERROR);
            assertThat(finding.problem()).contains("fanout.check_sequences");
            database.execute(finding.remedy().substring(finding.remedy().indexOf('\n')));
        });
        assertOwnerHasEverything();
    }

    private void load(String dump) throws Exception {
        Dump.load(database, dump, Duration.ofHours(1));
        execute("alter schema fanout owner to $owner");
        database.column("select name from (" + OBJECTS + ") o")
                .forEach(name -> execute("alter " + name + " owner to $owner"));
    }

    /** Leaves some objects of the last two migrations to the login, as 0.9 did. */
    private void loadAsUpgradedByLogin() throws Exception {
        load("pricing");
        execute("""
                alter function fanout.check_sequences owner to $login;
                alter function fanout.expire_sequence_check owner to $login;
                alter table fanout.kept_event owner to $login""");
    }

    private void upgradeAs(String role) {
        Fanout.builder(PostgresStore.of(login(role))).build().close();
    }

    private void assertOwnerHasEverything() {
        assertThat(database.column(named("select name from (" + OBJECTS + ") o where owner <> '$owner'::regrole")))
                .isEmpty();
        assertThat(findings()).isEmpty();
        execute("revoke $owner from $login; select setval('fanout.sequence_check', 1)");
        execute("begin; set local role $owner; select fanout.may_append(); commit");
    }

    private List<Doctor.Finding> findings() {
        return Doctor.of(database.dataSource(), "fanout").examine().stream()
                .filter(finding -> finding.check() == Doctor.Check.RIGHTS)
                .toList();
    }

    private DataSource login(String role) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(database.jdbcUrl());
        source.setUser(named(role));
        source.setPassword("x");
        return source;
    }

    private void execute(String sql) {
        database.execute(named(sql));
    }

    private String named(String sql) {
        return sql.replace("$owner", database.name() + "_owner").replace("$login", database.name() + "_login");
    }
}
