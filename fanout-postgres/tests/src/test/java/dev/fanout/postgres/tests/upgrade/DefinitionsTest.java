// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.SchemaObjects.ACCESS;
import static dev.fanout.postgres.tests.upgrade.SchemaObjects.DEFINITIONS;
import static dev.fanout.postgres.tests.upgrade.SchemaObjects.begin;
import static dev.fanout.postgres.tests.upgrade.SchemaObjects.column;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.schema.Definitions;
import dev.fanout.postgres.internal.schema.KnownMigrations;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares a new database with the files in {@code definition/}, and runs migrations that name definitions. {@link
 * ReleasedSchemaTest} compares each upgraded dump with a new database.
 */
@FanoutTest
@Tag("long")
@Tag("core")
class DefinitionsTest {

    private static final Statements STATEMENTS = new Statements(new SchemaName("fanout"));

    private static final String EARLIER = "migration/V76__parked_order.sql";
    private static final String LATER = "migration/V77__require_version_76.sql";
    private static final String FILE = "definition/audits.sql";

    private static final String DROP_DEFINITIONS = """
            do $$
            begin
                execute (select 'drop view ' || string_agg(oid::regclass::text, ', ') from pg_class
                          where relnamespace = 'fanout'::regnamespace and relkind = 'v');
                execute (select 'drop function ' || string_agg(oid::regprocedure::text, ', ') || ' cascade' from pg_proc
                          where pronamespace = 'fanout'::regnamespace);
            end
            $$""";

    /** The locks that make a reader or writer of a table or view wait. */
    private static final String LOCKS = """
            select distinct relation::regclass || ' ' || mode from pg_locks
             where pid = pg_backend_pid() and relation::regclass::text like 'fanout.%'
               and mode in ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')""";

    private TestDatabase database;

    @TempDir
    private Path changedResources;

    @BeforeEach
    void createDatabase(PostgresServer server) {
        database = server.createDatabase();
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    /** Running the files without any function or view also checks their order. */
    @Test
    void a_new_database_has_exactly_the_definitions_of_the_files() throws SQLException {
        start();
        List<String> migrated = database.column(DEFINITIONS);
        String files = Definitions.FILES.stream()
                .map(file -> STATEMENTS.text("definition/" + file))
                .collect(joining());
        Definitions parsed = new Definitions(STATEMENTS::text);

        for (String sql : List.of(files, String.join("", parsed.statements().values()))) {
            try (Connection fromFiles = begin(database, DROP_DEFINITIONS, sql)) {
                assertThat(column(fromFiles, DEFINITIONS)).containsExactlyInAnyOrderElementsOf(migrated);
            }
        }
        assertThat(migrated)
                .map(row -> row.split(" ", 2)[0])
                .hasSameElementsAs(parsed.statements().keySet());
    }

    @Test
    void the_install_script_differs_from_a_start_only_by_its_roles() throws SQLException {
        List<String> definitions;
        List<String> access;
        try (Connection installed = begin(database, PostgresStore.script("fanout", database.name()))) {
            definitions = column(installed, DEFINITIONS);
            access = column(installed, ACCESS);
        }

        start();

        assertThat(database.column(DEFINITIONS)).containsExactlyInAnyOrderElementsOf(definitions);
        try (Connection granted = begin(database, grants())) {
            assertThat(column(granted, ACCESS)).containsExactlyInAnyOrderElementsOf(access);
        }
    }

    @Test
    void a_node_that_knows_fewer_migrations_installs_nothing() {
        start();
        database.execute("""
                alter function fanout.erase_entities set lock_timeout = '31s';
                insert into fanout.flyway_schema_history
                       (installed_rank, description, type, script, checksum, installed_by, execution_time, success)
                values (%1$d, 'next', 'SQL', 'V%1$d__next.sql', 1, 'x', 0, true)""".formatted(KnownMigrations.latest() + 1));
        List<String> newer = database.column(DEFINITIONS);

        start();

        assertThat(database.column(DEFINITIONS)).containsExactlyInAnyOrderElementsOf(newer);
    }

    @Test
    void an_upgrade_replaces_only_the_named_definitions_and_locks_a_named_view_first() throws Exception {
        load("cinema");
        append(LATER, "${define:lag}");
        append(FILE, "create or replace view ${schema}.unnamed as select 1 as one;");
        String script = upgradeScript(76);
        database.execute("""
                create table written as
                select oid, xmin::text as version from pg_proc union all select oid, xmin::text from pg_rewrite""");
        String replaced = """
                select name
                  from (select oid, xmin, proname::text as name from pg_proc
                        union all
                        select r.oid, r.xmin, c.relname from pg_rewrite r join pg_class c on c.oid = r.ev_class) o
                 where (oid, xmin::text) not in (table written)""";
        List<String> named = new ArrayList<>(List.of("lag"));
        new Definitions(STATEMENTS::text)
                .statements().keySet().stream()
                        .filter(name -> script.contains("-- The definition of " + name + " follows"))
                        .forEach(named::add);

        try (Connection upgraded = begin(database, script)) {
            assertThat(column(upgraded, replaced))
                    .contains("erase_entities")
                    .doesNotContain("unnamed")
                    .hasSameElementsAs(named);
        }
        try (Connection onlyLocks = begin(database, script.replaceAll("(?s)(\\$fanout_migrations\\$).*\\1", "''"))) {
            assertThat(column(onlyLocks, LOCKS))
                    .contains("fanout.lag AccessExclusiveLock")
                    .doesNotContain("fanout.audit_status AccessExclusiveLock");
        }
    }

    @Test
    void a_definition_is_installed_once_after_the_tables_of_all_missing_migrations() throws Exception {
        load("hotel");
        append(EARLIER, """
                create table ${schema}.probe (id integer);
                create function ${schema}.fill_probe() returns trigger language plpgsql as 'begin return new; end';
                create trigger fill_probe before insert on ${schema}.probe for each row execute function ${schema}.fill_probe();
                ${define:probes}
                ${define:fill_probe}
                ${define:dropped_later}
                ${grant:select on dropped_later like lag}""");
        append(LATER, """
                alter table ${schema}.probe add column doubled integer;
                drop view if exists ${schema}.dropped_later;
                ${define:probes}
                ${define:twice}""");
        append(FILE, """
                create or replace function ${schema}.twice(p integer) returns integer language sql as 'select 2 * p';
                -- A comment; with a semicolon.
                create or replace function ${schema}.fill_probe() returns trigger language plpgsql as $$
                begin
                    new.doubled := ${schema}.twice(new.id);
                    return new;
                end
                $$;
                create or replace view ${schema}.probes as select ${schema}.twice(doubled) as result from ${schema}.probe;""");
        String script = upgradeScript(53);

        database.execute(script);

        database.execute("insert into fanout.probe values (3)");
        assertThat(database.number("select result from fanout.probes")).isEqualTo(12);
        assertThat(script).containsOnlyOnce("view \"fanout\".probes");
    }

    @Test
    void a_new_object_gets_the_grantees_of_its_model() throws Exception {
        load("cinema");
        append(LATER, """
                create table ${schema}.probe (id integer);
                ${grant:select, delete on probe like gate}
                ${grant:select on probe_view like lag}
                ${grant:execute on probe_open like emit}
                ${grant:execute on probe_closed like require_version}
                ${define:probe_view}
                ${define:probe_open}
                ${define:probe_closed}""");
        append(FILE, """
                create or replace view ${schema}.probe_view as select 1 as one;
                create or replace function ${schema}.probe_open() returns integer language sql as 'select 1';
                create or replace function ${schema}.probe_closed() returns integer language sql as 'select 1';""");
        String privileges = """
                select concat_ws(' ', name, lower(privilege_type),
                                 case grantee when 0 then 'public' else substring(grantee::regrole::text, '_([a-z]+)"?$') end)
                  from (select relname, relowner, relacl from pg_class union all select proname, proowner, proacl from pg_proc)
                       o (name, owner, acl), aclexplode(acl)
                 where name in ('probe', 'probe_view', 'probe_open', 'probe_closed') and grantee <> owner""";

        try (Connection upgraded = begin(
                database,
                "revoke execute on function fanout.require_version from public",
                grants(),
                SchemaObjects.TRANSFER_TO_NEW_OWNER,
                upgradeScript(76))) {
            assertThat(column(upgraded, privileges))
                    .containsExactlyInAnyOrder(
                            "probe select appender",
                            "probe select runner",
                            "probe delete runner",
                            "probe_view select reader",
                            "probe_open execute public",
                            "probe_open execute appender",
                            "probe_closed execute appender");
        }
    }

    @Test
    void a_grant_fails_without_its_model() throws Exception {
        load("cinema");
        append(LATER, "${grant:select on gate like misspelled}");
        String script = upgradeScript(76);

        assertThatThrownBy(() -> database.execute(script)).hasStackTraceContaining("misspelled does not exist");
    }

    @Test
    void the_check_of_owners_knows_an_object_that_only_a_file_creates() throws Exception {
        load("cinema");
        append(LATER, "${define:probe}");
        append(FILE, "create or replace view ${schema}.probe as select 1 as one;");
        String misowned;
        try (URLClassLoader release = changedRelease()) {
            misowned = (String) release.loadClass(KnownMigrations.class.getName())
                    .getMethod("misownedObjects", String.class)
                    .invoke(null, STATEMENTS.get("schema/misowned-objects"));
        }

        try (Connection upgraded = begin(
                database,
                SchemaObjects.TRANSFER_TO_NEW_OWNER,
                upgradeScript(76),
                "alter view fanout.probe owner to session_user")) {
            assertThat(column(upgraded, misowned)).containsExactly("fanout.probe");
        }
    }

    private void start() {
        Fanout.builder(PostgresStore.of(database.dataSource())).build().close();
    }

    private void load(String dump) throws IOException, SQLException {
        Dump.load(database, dump, Duration.ofHours(1));
    }

    /** Returns the install script's roles and grants. */
    private String grants() {
        return STATEMENTS.text("script/grants.sql").replace("${roles}", database.name());
    }

    /** Appends to a resource of {@link #changedRelease}. */
    private void append(String resource, String sql) throws IOException {
        Path file = changedResources.resolve("dev/fanout/postgres").resolve(resource);
        Files.createDirectories(file.getParent());
        Files.writeString(file, Statements.raw(resource) + "\n" + sql + "\n");
    }

    private String upgradeScript(int from) throws IOException, ReflectiveOperationException {
        try (URLClassLoader release = changedRelease()) {
            return (String) release.loadClass(PostgresStore.class.getName())
                    .getMethod("upgradeScript", String.class, int.class)
                    .invoke(null, "fanout", from);
        }
    }

    /** Loads the library again, with the changed resources in place of its own. */
    private URLClassLoader changedRelease() throws IOException {
        List<URL> urls = new ArrayList<>(List.of(changedResources.toUri().toURL()));
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }
}
