// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.postgresql.ds.PGSimpleDataSource;

/** One role installed V38, a second applied V39 to V45 and kept their objects, and a third upgrades now. */
@FanoutTest
@Tag("long")
class UpgradeOwnersTest {

    /** The two members belong to the role that installed the schema. */
    enum Role {
        OWNER,
        MEMBER,
        NOINHERIT,
        SUPERUSER
    }

    enum Tool {
        SCRIPT,
        COMMAND,
        BUILD
    }

    private static final String OBJECTS_OF_OTHER_ROLES = """
            select name || ' ' || owner::regrole from (
                select oid::regclass::text as name, relowner as owner from pg_class where relnamespace = 'fanout'::regnamespace
                union all
                select oid::regprocedure::text, proowner from pg_proc where pronamespace = 'fanout'::regnamespace) o
             where owner <> (select relowner from pg_class where oid = 'fanout.outbox'::regclass)
               and name <> 'fanout.expire_sequence_check()' -- V46 drops it
               and name not like 'fanout.claim_instance%,text,interval)' -- V79 drops these two signatures
             order by 1""";

    private static final String VERSION = "select count(*) from fanout.flyway_schema_history";

    private TestDatabase database;

    @BeforeEach
    void createRoles(PostgresServer server) {
        database = server.createDatabase();
        database.execute("drop schema if exists fanout cascade");
        for (Role role : Role.values()) {
            String attribute = role == Role.NOINHERIT || role == Role.SUPERUSER ? role.name() : "";
            database.execute("create role " + name(role) + " login password 'x' " + attribute);
        }
        database.execute("grant create on database " + database.name() + " to " + name(Role.OWNER));
    }

    @AfterEach
    void dropRoles() {
        for (Role role : Role.values()) {
            database.execute("drop owned by " + name(role) + " cascade; drop role " + name(role));
        }
        database.close();
    }

    static List<Arguments> permitted() {
        return matrix(true);
    }

    static List<Arguments> forbidden() {
        return matrix(false);
    }

    /** V50 replaces a function of V39, which takes the privileges of the role that upgraded before. */
    private static List<Arguments> matrix(boolean permitted) {
        List<Arguments> rows = new ArrayList<>();
        for (Role installer : List.of(Role.OWNER, Role.SUPERUSER)) {
            List<Role> roles = List.of(Role.values()).subList(installer == Role.OWNER ? 0 : 1, Role.values().length);
            for (Role before :
                    roles.stream().filter(role -> role != Role.NOINHERIT).toList()) {
                for (Role now : roles) {
                    Role acting = now == Role.NOINHERIT ? installer : now;
                    if (permitted == (before == installer || acting == before || acting == Role.SUPERUSER)) {
                        for (Tool tool : now == Role.NOINHERIT ? List.of(Tool.SCRIPT) : List.of(Tool.values())) {
                            rows.add(Arguments.of(installer, before, now, tool));
                        }
                    }
                }
            }
        }
        return rows;
    }

    @ParameterizedTest(name = "{0} installed, {1} upgraded, {2} upgrades by {3}")
    @MethodSource("permitted")
    void only_a_superuser_keeps_its_objects_and_appends_need_no_membership(
            Role installer, Role before, Role now, Tool tool) throws SQLException {
        install(installer, before);
        List<String> kept = before == Role.SUPERUSER ? database.column(OBJECTS_OF_OTHER_ROLES) : List.of();

        upgrade(now, tool);

        assertThat(database.number(VERSION)).isGreaterThan(50);
        assertThat(database.column(OBJECTS_OF_OTHER_ROLES)).isEqualTo(kept);
        database.execute("revoke " + name(installer) + " from " + name(Role.MEMBER) + ", " + name(Role.NOINHERIT));
        Fanout.builder(PostgresStore.of(database.dataSource())).stream("orders", stream -> stream.entities("order"))
                .build()
                .close();
        // Repeats the check of the sequences, as a restart of the server does.
        database.execute("select setval('fanout.sequence_check', 1)");
        executeAs(installer, "select fanout.emit('order', '1', 'placed', '{}')");
        assertThat(database.number("select count(*) from fanout.event")).isOne();
    }

    @ParameterizedTest(name = "{0} installed, {1} upgraded, {2} upgrades by {3}")
    @MethodSource("forbidden")
    void a_role_that_cannot_replace_a_function_gets_the_remedy_and_changes_nothing(
            Role installer, Role before, Role now, Tool tool) throws SQLException {
        install(installer, before);

        assertThatThrownBy(() -> upgrade(now, tool))
                .hasMessageContainingAll("must be owner of function", "upgrade as that role or as a superuser");

        assertThat(database.number(VERSION)).isEqualTo(45);
    }

    @Test
    void the_script_applies_the_default_privileges_of_the_owner_and_restores_the_role() throws SQLException {
        install(Role.OWNER, Role.OWNER);
        executeAs(Role.OWNER, "alter default privileges grant execute on functions to " + name(Role.NOINHERIT));

        executeAs(Role.SUPERUSER, PostgresStore.upgradeScript("fanout", 45) + "create table after_upgrade ()");

        assertThat(database.text("select proacl::text from pg_proc where oid = 'fanout.items_by_number'::regproc"))
                .contains(name(Role.NOINHERIT));
        assertThat(database.text("select tableowner::text from pg_tables where tablename = 'after_upgrade'"))
                .isEqualTo(name(Role.SUPERUSER));
    }

    @Test
    void an_object_that_no_migration_replaces_does_not_bring_in_the_default_privileges_of_the_caller()
            throws SQLException {
        install(Role.OWNER, Role.OWNER);
        database.execute("alter function fanout.emit owner to " + name(Role.SUPERUSER));
        executeAs(Role.SUPERUSER, "alter default privileges grant execute on functions to " + name(Role.NOINHERIT));

        upgrade(Role.SUPERUSER, Tool.SCRIPT);

        assertThat(database.text("select proacl::text from pg_proc where oid = 'fanout.items_by_number'::regproc"))
                .doesNotContain(name(Role.NOINHERIT));
    }

    private void install(Role installer, Role upgrader) throws SQLException {
        database.execute("grant " + name(installer) + " to " + name(Role.MEMBER) + ", " + name(Role.NOINHERIT));
        executeAs(installer, InstallScript.upTo(38));
        executeAs(upgrader, InstallScript.between(38, 45));
    }

    private void upgrade(Role role, Tool tool) throws SQLException {
        switch (tool) {
            case SCRIPT -> executeAs(role, PostgresStore.upgradeScript("fanout", 45));
            case COMMAND ->
                Run.of(Map.of("DATABASE_URL", database.jdbcUrl(), "PGUSER", name(role), "PGPASSWORD", "x"), "migrate")
                        .exits(0);
            case BUILD -> Fanout.builder(PostgresStore.of(login(role))).build().close();
        }
    }

    private void executeAs(Role role, String sql) throws SQLException {
        try (Connection connection = login(role).getConnection();
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.setEscapeProcessing(false);
            statement.execute(sql);
            connection.commit();
        }
    }

    private DataSource login(Role role) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(database.jdbcUrl());
        source.setUser(name(role));
        source.setPassword("x");
        return source;
    }

    private String name(Role role) {
        return database.name() + "_" + role.name().toLowerCase(Locale.ROOT);
    }
}
