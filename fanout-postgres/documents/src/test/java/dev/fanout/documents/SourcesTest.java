// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Covers the shapes of schemas, and the ways to load documents and to notice changes. */
@FanoutTest
@Tag("long")
class SourcesTest {

    private final TestDatabase database;

    SourcesTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void reset() {
        Node.reset(database);
    }

    @Test
    void quoted_names_composite_keys_tenants_and_views_on_views_work() {
        database.execute("""
                create schema "Sales Dept";
                create table "Sales Dept"."Order" ("Region" varchar(20), "Day" date, "Owner" text, primary key ("Region", "Day"));
                create table "Sales Dept"."Line ""x"" %s" ("Region" varchar(20), "Day" date, "No" int, "It's" json);
                create view "Sales Dept"."Inner" as
                select l.*, o."Owner" from "Sales Dept"."Line ""x"" %s" l join "Sales Dept"."Order" o using ("Region", "Day");
                create view "Sales Dept"."Outer" as
                select "Region", "Day", "No", "Owner" as tenant, "It's" as document from "Sales Dept"."Inner";
                insert into "Sales Dept"."Order" values ('a:b%"\\', '2020-01-02', 'acme');
                insert into "Sales Dept"."Line ""x"" %s" select "Region", "Day", i, '[1]' from "Sales Dept"."Order", generate_series(1, 2) i;
                """);
        String lines = "\"Sales Dept\".\"Line \"\"x\"\" %s\"";
        Documents definition = Documents.of("line")
                .sweepBudget(0)
                .view("\"Sales Dept\".\"Outer\"")
                .idColumns("Region", "\"Day\"", "No")
                .table(lines, List.of("Region", "Day", "No"))
                .table(
                        "\"Sales Dept\".\"Order\"",
                        List.of("Region", "Day"),
                        "select \"Region\", \"Day\", \"No\" from " + lines
                                + " where (\"Region\", \"Day\") in (select * from unnest(?::text[], ?::date[]));")
                .installTriggers();
        String first = Documents.id("a:b%\"\\", "2020-01-02", 1);
        try (Node node = new Node(database.pool(4), definition).settled()) {
            assertThat(Node.stored(database)).hasSize(2).containsEntry("acme/" + first, "[1]");
            database.execute("delete from " + lines + " where \"No\" = 2; update " + lines + " set \"It's\" = '[2]'");
            node.applied();
            assertThat(Node.stored(database)).isEqualTo(Map.of("acme/" + first, "[2]"));
            database.execute("update \"Sales Dept\".\"Order\" set \"Owner\" = 'bolt'");
            node.applied();
            assertThat(Node.stored(database)).isEqualTo(Map.of("bolt/" + first, "[2]"));
            Node.eventually(() -> assertThat(node.problemKinds()).containsExactly("document_lookup"));
        }
    }

    @Test
    void a_query_follows_a_self_reference_with_uuid_keys() {
        database.execute("""
                create table employee (id uuid primary key, name text, boss uuid references employee, skills jsonb default '{"sql": 1}');
                insert into employee values (md5('1')::uuid, 'Ann', null), (md5('2')::uuid, 'Bob', md5('1')::uuid);
                """);
        Documents definition = Documents.of("employee")
                .sweepBudget(0)
                .query(
                        "select e.id, /* /* a */ it's */ jsonb_build_array(e.name, b.name, e.skills ? 'sql', '?') as document"
                                + " from employee e left join employee b on b.id = e.boss -- why?")
                .table("employee", "id")
                .table("employee", "id", "select id from employee where boss = any(?)")
                .installTriggers();
        try (Node node = new Node(database.pool(4), definition).settled()) {
            database.execute("update employee set name = 'Eve' where name = 'Ann'");
            node.applied();
            assertThat(Node.stored(database).values())
                    .containsExactlyInAnyOrder("[\"Eve\", null, true, \"?\"]", "[\"Bob\", \"Eve\", true, \"?\"]");
        }
    }

    @Test
    void a_query_and_a_lookup_may_have_a_byte_order_mark_and_final_comments() {
        database.execute("""
                create table employee (id int primary key, name text, boss int);
                insert into employee values (1, 'Ann', null), (2, 'Bob', 1);
                """);
        String file = "\uFEFF-- it's first;\r\n/* ; */ %s; -- why?\r\n/* it's; /* nested */ last? */\r\n";
        Documents definition = Documents.of("employee")
                .sweepBudget(0)
                .query(file.formatted("select e.id, jsonb_build_array(b.name, '; --') as document"
                        + " from employee e join employee b on b.id = e.boss"))
                .table("employee", "id")
                .table("employee", "id", file.formatted("select id from employee where boss = any(?)"))
                .installTriggers();
        try (Node node = new Node(database.pool(4), definition).settled()) {
            database.execute("update employee set name = 'Eve' where id = 1");
            node.applied();
            assertThat(Node.stored(database).values()).containsExactly("[\"Eve\", \"; --\"]");
        }
    }

    @Test
    void the_text_that_fingerprints_hash_keeps_its_comments_and_spaces() {
        for (String query : List.of(
                "/* ; */ select 1 ",
                "select 1 -- a; -- b",
                "select 1\r\n/* /* a */ ; -- */",
                "select '; --'",
                "select e'a''\\'; --'",
                "select e'a'\n'\\'; --'",
                "select $é$; --$é$",
                "select 1 as \"; --\"",
                "select '\uFEFF'")) {
            assertThat(Sql.subquery(" " + query + ";\r\n")).isEqualTo("(" + query + "\n)");
        }
    }

    @Test
    void a_loader_follows_domain_events_without_triggers() throws Exception {
        Shop.create(database, 3);
        Documents definition = Documents.of("listing")
                .loader(
                        "select id from product",
                        (ids, tx) -> Sql.query(
                                        tx,
                                        "select p.id, b.name from product p join brand b on b.id = p.brand_id where p.id = any(?)",
                                        row -> Map.entry(row.getString(1), List.of(row.getString(2))),
                                        ids)
                                .stream()
                                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)))
                .events("products", event -> List.of(event.entity().id()))
                .events(
                        "brands",
                        event -> List.of(event.entity().id()),
                        "select id from product where brand_id = any(?)");
        try (Node node = new Node(
                        database.pool(6),
                        definition,
                        b -> b.stream("products", s -> s.entities("product")).stream(
                                "brands", s -> s.entities("brand")))
                .settled()) {
            node.fanout.inTransaction(tx -> {
                Sql.script(tx, "delete from product where id = 3; update brand set name = 'new' where id = 2");
                return node.fanout.append(
                        tx,
                        List.of(
                                Append.to("product", "3").deleted(),
                                Append.to("brand", "2").event("brand.renamed", 1)));
            });
            node.applied();
            assertThat(Node.stored(database)).isEqualTo(Map.of("1", "[\"new\"]", "2", "[\"brand 3\"]"));
            assertThat(database.number("select count(*) from pg_trigger where tgname like 'fanout%'"))
                    .isZero();
        }
    }
}
