// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Applied;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Applies migrations one after another, and counts the complete refreshes that each causes. */
@FanoutTest
@Tag("long")
class MigrationsTest {

    private static final String SCHEMA = """
            create schema archive;
            create type mood as enum ('sad', 'glad');
            create type color as enum ('red');
            create type size as enum ('small');
            create domain checked_size as size;
            create type unit as enum ('kg');
            create type weight as (amount int, unit unit);
            create table item (id int primary key, v int, a text, b text, mood mood, colors color[], size checked_size, weight weight,
                               n int, twice int generated always as (n * 2) stored, brand int, unused int);
            create index on item (brand);
            insert into item (id, v, a, b, mood, colors, size, weight, n, brand)
            select i, i, 'a', 'b', 'sad', '{red}', 'small', '(1,kg)', i, 1 from generate_series(1, 5) i;
            create table brand as select 1 as id, 'acme' as name;
            create table sale (item int, year int, amount int) partition by list (year);
            create table sale_1 partition of sale for values in (1);
            insert into sale values (1, 1, 1);
            create table rate as select 1 as percent;
            create table seed as select 1 as n;
            create materialized view total as select n from seed;
            create unique index on total (n);
            create view caption as select 'first' as text;
            create function inner_part() returns int immutable language sql as 'select 1';
            create function outer_part(numeric) returns int immutable language plpgsql as 'begin return inner_part(); end';
            """;

    /** The sequence of the jobs would also count a request that the monitor rolls back to analyze the tables again. */
    private static final String JOB_LOG = """
            create table job_log (no bigint);
            create function log_job() returns trigger language plpgsql
                as 'begin insert into public.job_log values (new.no); return null; end';
            create trigger log_job after insert on fanout.document_job for each row execute function log_job();
            """;

    private static final String QUERY = """
            select i.id, jsonb_build_array(i.v, i.a, i.b, i.a < 'B', i.mood, i.colors, i.size, i.weight, i.twice, to_jsonb(br),
                       (select sum(amount) from sale s where s.item::text = i.id::text), (select percent from rate),
                       (select n from total), (select text from caption), outer_part(1)) as document
              from item i left join brand br on br.id = i.brand
            """;

    /** Each line has the number of refreshes and a migration. A third field undoes a migration that is a problem. */
    private static final String MIGRATIONS = """
            0 | create index on item (v); comment on column item.v is 'value'; analyze item
            0 | vacuum full item
            0 | alter table item alter v set not null, alter a set default 'x', alter b set statistics 10
            0 | alter table item alter unused type bigint, add more float default random()
            0 | alter table item drop more; alter table item rename unused to spare
            0 | alter type mood add value 'calm'
            0 | grant select on item to public; alter table rate owner to pg_monitor; revoke all on function inner_part from public
            0 | create table sale_2 partition of sale for values in (2)
            1 | alter table item alter v type bigint using v * 100
            1 | alter table item alter v type bigint using v + 1, alter v drop not null
            1 | alter table item alter a type text collate "C"
            1 | alter type mood rename value 'sad' to 'blue'
            1 | alter type color rename value 'red' to 'pink'
            1 | alter type size rename value 'small' to 'tiny'
            1 | alter type unit rename value 'kg' to 'lb'
            1 | alter type weight rename attribute amount to quantity
            1 | alter table item rename a to c; alter table item rename b to a; alter table item rename c to b
            1 | alter table item drop b, add b text default 'again'
            1 | alter table item rename a to c | alter table item rename c to a
            1 | alter table item rename to article | alter table article rename to item
            1 | alter table brand set schema archive | alter table archive.brand set schema public
            1 | alter table brand add country text default 'no'
            1 | alter table brand rename country to origin
            1 | alter table brand drop origin
            1 | drop table brand; create table brand as select 1 as id, 'recreated' as name
            1 | create table b as select 1 as id, 'swapped' as name; alter table brand rename to former; alter table b rename to brand
            0 | create table subrate () inherits (rate) | drop table subrate
            1 | alter table sale alter amount type numeric using amount + 0.5
            1 | alter table sale alter amount type int using amount + 1
            1 | alter table sale detach partition sale_1
            1 | alter table sale attach partition sale_1 for values in (1)
            1 | alter table rate alter percent type int using 2
            1 | truncate rate; insert into rate values (3)
            1 | drop table rate; create table rate as select 4 as percent
            1 | update seed set n = 2; refresh materialized view total
            1 | update seed set n = 3; refresh materialized view concurrently total
            1 | create or replace view caption as select 'second' as text
            1 | drop view caption | create view caption as select 'third' as text
            1 | create or replace function inner_part() returns int immutable language sql as 'select 2'
            1 | drop function inner_part; create function inner_part() returns int immutable return 3
            1 | create function outer_part(int) returns int immutable return 4
            1 | alter table item alter id type bigint using case id when 5 then 5000000000 else id end
            1 | alter table item alter brand type text; alter table brand alter id type text
            """;

    private static final Documents ITEMS = Documents.of("item")
            .sweepBudget(0)
            .query(QUERY)
            .table("item", "id")
            .table("sale", "item")
            .table("brand", "id", "select id from item where brand = any(?)")
            .unwatched("rate", "total")
            .installTriggers();

    private final TestDatabase database;
    private final SoftAssertions softly = new SoftAssertions();

    MigrationsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() {
        Node.reset(database);
        database.execute("drop schema if exists archive cascade;" + SCHEMA + JOB_LOG);
    }

    @Test
    void each_migration_causes_at_most_one_refresh_on_two_running_nodes() throws SQLException {
        try (Node first = new Node(database.pool(4), ITEMS).settled();
                Node second = new Node(database.pool(4), ITEMS).settled();
                Connection writer = database.connect()) {
            // A load on a slow machine can need over a second to reach its lock timeout and yield.
            Sql.script(writer, "set deadlock_timeout = '10s'");
            for (String[] migration : migrations()) {
                long before = refreshes();
                Sql.script(writer, migration[1]);
                if (migration.length > 2) {
                    softly.assertThat(first.documents.awaitApplied("store", Node.PATIENCE))
                            .as(migration[1])
                            .isEqualTo(Applied.PARKED);
                    Sql.script(writer, migration[2]);
                }
                assertCurrent(first, migration[1]);
                Sql.script(
                        writer,
                        "update item set n = n + 1 where id = 2; update brand set name = name || '!';"
                                + " update sale set amount = amount + 1");
                assertCurrent(second, "a write after " + migration[1]);
                softly.assertThat(refreshes() - before).as(migration[1]).isEqualTo(Long.parseLong(migration[0]));
            }
        }
        softly.assertAll();
    }

    @Test
    void each_migration_causes_at_most_one_refresh_after_a_restart() {
        DataSource pool = database.pool(4);
        new Node(pool, ITEMS).settled().close();
        for (String[] migration : migrations()) {
            if (migration.length == 2) {
                long before = refreshes();
                database.execute(migration[1]);
                try (Node node = new Node(pool, ITEMS)) {
                    assertCurrent(node, migration[1]);
                }
                softly.assertThat(refreshes() - before).as(migration[1]).isEqualTo(Long.parseLong(migration[0]));
            }
        }
        softly.assertAll();
    }

    @Test
    void a_load_releases_its_tables_to_a_migration_that_locks_them_in_another_order() throws SQLException {
        try (Node node = new Node(database.pool(4), ITEMS).settled();
                Connection migration = database.connect()) {
            migration.setAutoCommit(false);
            Sql.script(migration, "alter table rate alter percent type bigint using 7");
            database.execute("update item set v = 0 where id = 1");
            node.documents.refresh();
            // A session looks for a deadlock only once. After that, the migration would be the one to find it.
            Node.eventually(() -> assertThat(
                            database.number(
                                    "select count(*) from pg_locks l, pg_stat_activity m where l.relation = 'rate'::regclass and not l.granted"
                                            + " and m.pid = any (pg_blocking_pids(l.pid)) and m.xact_start < now() - interval '2 seconds'"))
                    .isPositive());
            Sql.script(migration, "set local deadlock_timeout = '10s'; alter table item alter v type bigint");
            migration.commit();
            assertCurrent(node, "after the migration");
        }
        softly.assertAll();
    }

    @Test
    void a_replaced_table_causes_one_refresh_if_another_node_installs_its_triggers_slowly() throws SQLException {
        try (Node node = new Node(database.pool(4), ITEMS).settled();
                Connection other = database.connect()) {
            long before = refreshes();
            String script = ITEMS.triggerSql(database.dataSource());
            other.setAutoCommit(false);
            Sql.script(
                    other,
                    "select pg_advisory_xact_lock(hashtextextended(function_name, 0)) from fanout.document_source");
            database.execute("alter table brand rename to former; create table brand as select 1 as id, 'new' as name");
            Sql.script(other, script);
            String longWaits = "select count(*) from pg_locks l join pg_database d on d.oid = l.database"
                    + " where d.datname = current_database() and l.locktype = 'advisory' and l.waitstart < now() - interval '600 ms'";
            Node.eventually(() -> assertThat(database.number(longWaits)).isPositive());
            other.commit();
            assertCurrent(node, "after the migration");
            assertThat(refreshes() - before).isOne();
        }
        softly.assertAll();
    }

    /** The stop for a changed id column must end by itself for an application that widens its key while it runs. */
    @Test
    void a_running_node_continues_after_the_id_gets_a_wider_type() {
        try (Node node = new Node(database.pool(4), ITEMS).settled()) {
            database.execute("alter table item alter id type bigint; update item set v = 0 where id = 1");
            Node.eventually(() -> assertThat(Node.stored(database)).isEqualTo(Node.rows(database, QUERY)));
            assertCurrent(node.settled(), "after the migration");
        }
        softly.assertAll();
    }

    @Test
    void a_running_node_follows_a_table_behind_a_view_to_another_schema_under_a_publication() {
        database.execute("""
                create publication everything for all tables;
                create table parcel (id int primary key, weight int);
                insert into parcel values (1, 1), (2, 2);
                create view parcels as select id, to_jsonb(weight) as document from parcel
                """);
        Documents parcels =
                Documents.of("parcel").view("parcels").sweepBudget(0).installTriggers();
        try (Node node = new Node(database.pool(4), parcels).settled()) {
            String table = "public.parcel";
            for (String schema : List.of("archive", "public", "archive")) {
                long before = refreshes();
                database.execute("alter table " + table + " set schema " + schema);
                table = schema + ".parcel";
                for (int id = 1; id <= 2; id++) {
                    database.execute("update " + table + " set weight = weight + 1 where id = " + id);
                    node.applied();
                    assertThat(Node.stored(database)).isEqualTo(Node.rows(database, "table parcels"));
                }
                assertThat(refreshes() - before).as(table).isOne();
                assertThat(database.column("select kind from fanout.document_problems"))
                        .isEmpty();
            }
        }
    }

    private List<String[]> migrations() {
        List<String> lines = new ArrayList<>(MIGRATIONS.lines().toList());
        if (database.number("select current_setting('server_version_num')::int") >= 180_000) {
            lines.add("1 | alter table item alter twice set expression as (n * 3)");
        }
        return lines.stream().map(line -> line.split(" \\| ")).toList();
    }

    /** The tables are too small for any other kind of job. */
    private long refreshes() {
        return database.number("select count(*) from job_log");
    }

    private void assertCurrent(Node node, String step) {
        assertThat(node.documents.awaitApplied("store", Node.PATIENCE)).as(step).isEqualTo(Applied.APPLIED);
        softly.assertThat(Node.stored(database)).as(step).isEqualTo(Node.rows(database, QUERY));
    }
}
