// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the schema against what logical replication and the major upgrades of managed databases require. */
@FanoutTest
@Tag("long")
class ServerRequirementsTest {

    /** From PostgreSQL 18, a generated column in the identity must be published, which it is not by default. */
    private static final String WITHOUT_REPLICA_IDENTITY = """
            select c.relname::text from pg_class c
             where c.relnamespace = 'fanout'::regnamespace and c.relkind in ('r', 'p')
               and not exists (
                   select from pg_attribute a
                     left join pg_index i on i.indrelid = c.oid and i.indimmediate
                           and case c.relreplident when 'd' then i.indisprimary when 'i' then i.indisreplident end
                    where a.attrelid = c.oid and (c.relreplident = 'f' or a.attnum = any (i.indkey))
                   having bool_and(a.attgenerated = ''))
            """;

    /** Objects with an oid below 16384 are built in. Only the system views among them appear in pg_depend. */
    private static final String UPGRADE_OBSTACLES = """
            select concat_ws(' ', 'column', c.relname, a.attname, t.typname)
              from pg_class c
              join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
              join pg_type t on a.atttypid in (t.oid, t.typarray)
             where c.relnamespace = 'fanout'::regnamespace
               and (t.typname ~ '^reg' and t.typname not in ('regclass', 'regtype')
                    or t.typname in ('unknown', 'sql_identifier', 'aclitem', 'line')
                    or t.typtype = 'c' and t.oid < 16384)
            union
            select pg_describe_object(d.classid, d.objid, 0) || ' depends on ' || d.refobjid::regclass
              from pg_depend d
             where d.refclassid = 'pg_class'::regclass and d.refobjid < 16384 and d.objid >= 16384
            union
            select 'view ' || viewname from pg_views where schemaname = 'fanout' and definition ~ 'pg_stat_'
            union
            select 'type ' || typname from pg_type where typnamespace = 'fanout'::regnamespace and typtype not in ('b', 'c', 'e')
            union
            select 'unlogged ' || relname from pg_class where relnamespace = 'fanout'::regnamespace and relpersistence <> 'p'
            union
            select 'function ' || f.proname from pg_proc f join pg_language l on l.oid = f.prolang
             where f.pronamespace = 'fanout'::regnamespace and l.lanname not in ('sql', 'plpgsql')
            union
            select 'operator ' || oprname from pg_operator where oid >= 16384
            union
            select 'event trigger ' || evtname from pg_event_trigger
            union
            select 'extension ' || extname from pg_extension where extname <> 'plpgsql'
            union
            select 'large object ' || oid from pg_largeobject_metadata
            """;

    @ParameterizedTest
    @ValueSource(strings = {"", "released", "library"})
    void a_schema_that_is_migrated_under_a_publication_can_be_replicated_and_upgraded(
            String dump, PostgresServer server) throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            if (!dump.isEmpty()) {
                Dump.load(database, dump, Duration.ofHours(1));
            }
            database.execute("create publication everything for all tables");

            Fanout.builder(PostgresStore.of(database.pool(4))).build().close();

            assertThat(database.column(WITHOUT_REPLICA_IDENTITY + " union all (" + UPGRADE_OBSTACLES + ")"))
                    .isEmpty();
        }
    }
}
