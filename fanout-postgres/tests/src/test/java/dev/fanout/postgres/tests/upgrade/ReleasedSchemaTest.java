// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares the schema of each release with the current one. Additions pass. An upgrade by the library, one by the script
 * and a new database must end with the same functions and views, and with the same owners and privileges of those.
 */
@FanoutTest
@Tag("long")
@Tag("core")
class ReleasedSchemaTest {

    private static final String VIEW_COLUMNS = """
            select c.relname || ' ' || a.attnum || ' ' || a.attname || ' ' || format_type(a.atttypid, a.atttypmod)
              from pg_class c join pg_attribute a on a.attrelid = c.oid
             where c.relnamespace = 'fanout'::regnamespace and c.relkind = 'v' and a.attnum > 0""";

    /** One row per input parameter, so that a new optional parameter passes. Omits what only nodes before 0.12 called. */
    private static final String FUNCTION_PARAMETERS = """
            select concat_ws(' ', p.proname, a.position, p.proargnames[a.position], format_type(a.type, null),
                             case when a.position > p.pronargs - p.pronargdefaults then 'optional' end)
              from pg_proc p left join unnest(p.proargtypes) with ordinality a(type, position) on true
             where p.pronamespace = 'fanout'::regnamespace and p.prorettype <> 'trigger'::regtype
               and p.proname not in ('claim_line', 'claim_each', 'document_direct_dependencies')""";

    private static final String CHECKSUMS =
            "select script || ' ' || checksum from fanout.flyway_schema_history where checksum is not null";

    @ParameterizedTest
    @CsvSource({
        "released, 7",
        "customers, 15",
        "catalog, 27",
        "library, 35",
        "shipping, 38",
        "orders, 39",
        "payments, 40",
        "support, 42",
        "pricing, 45",
        "rentals, 50",
        "clinic, 51",
        "hotel, 53",
        "cinema, 76",
        "bakery, 79"
    })
    void views_functions_and_migrations_are_unchanged_after_an_upgrade_and_in_a_new_database(
            String dump, int version, PostgresServer server) throws Exception {
        try (TestDatabase upgraded = server.createDatabase();
                TestDatabase fresh = server.createDatabase()) {
            Dump.load(upgraded, dump, Duration.ofHours(1));
            List<String> columns = upgraded.column(VIEW_COLUMNS);
            List<String> parameters = upgraded.column(FUNCTION_PARAMETERS);
            List<String> checksums = upgraded.column(CHECKSUMS);
            assertThat(columns).anyMatch(column -> column.startsWith("lag "));
            assertThat(parameters).isNotEmpty();
            assertThat(checksums).hasSize(version);
            if (version >= 20) {
                // A dump has no privileges, and this is the only one of a function or view that differs from the
                // default.
                upgraded.execute("revoke execute on function fanout.require_version from public");
            }
            List<String> definitionsByScript;
            List<String> accessByScript;
            try (Connection script = SchemaObjects.begin(
                    upgraded, SchemaObjects.TRANSFER_TO_NEW_OWNER, PostgresStore.upgradeScript("fanout", version))) {
                definitionsByScript = SchemaObjects.column(script, SchemaObjects.DEFINITIONS);
                accessByScript = SchemaObjects.column(script, SchemaObjects.ACCESS);
                script.rollback();
            }

            for (TestDatabase migrated : List.of(upgraded, fresh)) {
                Fanout.builder(PostgresStore.of(migrated.pool(4))).build().close();
                assertThat(migrated.column(VIEW_COLUMNS)).containsAll(columns);
                assertThat(migrated.column(FUNCTION_PARAMETERS)).containsAll(parameters);
                assertThat(migrated.column(CHECKSUMS)).containsAll(checksums);
                assertThat(migrated.column(SchemaObjects.DEFINITIONS))
                        .containsExactlyInAnyOrderElementsOf(definitionsByScript);
                assertThat(migrated.column(SchemaObjects.ACCESS)).containsExactlyInAnyOrderElementsOf(accessByScript);
            }
        }
    }
}
