// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Fanout;
import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.documents.internal.analysis.DefinitionAnalyzer;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class DefinitionTest {

    private static final String NAMES = "select id, jsonb_build_object('name', name) as document from product";

    private final TestDatabase database;

    DefinitionTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() {
        Node.reset(database);
        Shop.create(database, 5);
    }

    @Test
    void a_lookup_with_a_single_question_mark_as_an_operator_is_told_to_double_it() {
        Documents names = Documents.of("product").query(NAMES);
        @SuppressWarnings("InlineFormatString")
        String lookup = "select id from product where to_jsonb(name) %s and brand_id = any(?)";
        for (String operator : new String[] {"? 'a'", "?| array['a']", "?& array['a']", "@? '$.a'"}) {
            refused(names.table("brand", "id", lookup.formatted(operator)), "jsonb's ? as ??");
        }
    }

    @Test
    void a_definition_that_does_not_fit_the_database_is_refused_with_its_cause() {
        Documents names = Documents.of("product").query(NAMES);
        refused(Documents.of("product").table("product", "id"), "nothing to load");
        refused(Documents.of("product").loader(NAMES, (ids, tx) -> Map.of()), "nothing notices changes");
        refused(Documents.of("product").query("select 1 as id, to_jsonb(1) as document"), "nothing notices changes");
        refused(Documents.of("product").view("absent").table("product", "id"), "view absent does not exist");
        refused(names.table("no such table", "id"), "table no such table does not exist");
        refused(names.table("product", "nr"), "has no column nr, only id, name");
        refused(names.table("product", "name"), "gives [name text], but the id is [id bigint]");
        refused(names.table("product_search", "id"), "is not a table");
        refused(names.table("product", "id").unwatched("typo"), "unwatched(..) names typo");
        refused(names.table("brand", "id", "select id from product"), "has 0 parameters");
        refused(names.table("brand", "id", "select id, name from product where brand_id = any(?)"), "select the ids");
        refused(
                names.table("brand", "id", "select id from product where brand = any(?)"),
                "lookup of table brand fails");
        refused(Documents.of("product").query("select id from product").table("product", "id"), "no column document");
        refused(
                Documents.of("product")
                        .query("select id, name as document from product")
                        .table("product", "id"),
                "type text");
        refused(
                Documents.of("product")
                        .loader("select id from product_search", (ids, tx) -> Map.of())
                        .table("product", "id"),
                "reads public.brand, public.maker");
    }

    @Test
    void the_columns_of_a_view_without_a_document_are_its_fields() throws Exception {
        refused(Documents.of("product").query("select id, to_jsonb(name) as doc from product"), "no column document");
        String columns =
                "select 'p-' || p.id as id, p.name as d, b.name as \"Brand name\" from product p left join brand b on b.id = p.brand_id";
        String expected =
                "select v.id, jsonb_build_object('id', v.id, 'd', v.d, 'Brand name', v.\"Brand name\") as document from ("
                        + columns + ") v";
        database.execute("create view plain as " + columns);
        try (Node node = new Node(
                database.dataSource(), Documents.of("product").view("plain").installTriggers())) {
            node.settled();
            database.execute("update brand set name = name || '!'; update product set name = 'changed' where id = 1");
            Node.eventually(
                    () -> assertThat(Node.stored(database)).hasSize(5).isEqualTo(Node.rows(database, expected)));
        }
    }

    @Test
    void a_lookup_that_takes_a_single_value_is_refused_with_the_remedy() {
        for (String condition : List.of("brand_id = ?", "brand_id in (?)", "name = ?")) {
            refused(
                    Documents.of("product")
                            .query(NAMES)
                            .table("brand", "id", "select id from product where " + condition),
                    "write = any(?)");
        }
    }

    @Test
    void a_document_that_depends_on_the_rows_of_others_is_refused() {
        database.execute("create view top as select name, id from product order by views desc, id limit 3;"
                + " create view top_documents as select to_jsonb(name) as document, id from top");
        refused(Documents.of("product").view("top_documents").table("product", "id"), "uses LIMIT");
        for (String query : List.of(
                NAMES + " order by views desc, id limit 3",
                NAMES + " fetch first 3 rows only",
                NAMES + " where id in (select id from top)",
                NAMES + " p where exists (select from top t where t.id = p.id)",
                NAMES + " join (select id from top) t using (id)",
                NAMES + " where id < 0 union all (" + NAMES + " limit 1)",
                "with t as (" + NAMES + " limit 3) select * from t")) {
            refused(query(query), "uses LIMIT");
        }
        refused(query(NAMES + " offset 1"), "uses OFFSET");
        refused(query(NAMES + " tablesample system (50)"), "uses TABLESAMPLE");
        refused(query(NAMES.replace("select", "select distinct on (brand_id)")), "uses DISTINCT ON");
        for (String window : List.of("order by views", "partition by brand_id")) {
            refused(query("select id, to_jsonb(rank() over (" + window + ")) as document from product"), "window");
        }
    }

    @Test
    void clauses_within_one_document_are_accepted_and_doubtful_ones_cause_a_warning() throws SQLException {
        for (String query : List.of(
                NAMES + " group by id order by id limit all offset 0",
                NAMES.replace("select", "select distinct on (id)"),
                NAMES + " p, lateral (select stars as \":a (b}\" from review where product_id = p.id limit 1) r",
                NAMES + " p where 1 = (select stars from review where product_id = p.id order by id limit 1)",
                NAMES + " p where exists (with r as (select * from review where product_id = p.id)"
                        + " select from (select * from r limit 2) s)",
                NAMES
                        + " p left join (select distinct on (product_id) product_id from review) r on r.product_id = p.id",
                "with recursive r (n) as (select 1 union all select n + 1 from r where n < 1) " + NAMES + ", r",
                "select distinct p.id, to_jsonb(sum(stars) over (partition by r.product_id)) as document"
                        + " from product p join review r on r.product_id = p.id")) {
            assertThat(warnings(query)).as(query).isEmpty();
        }
        for (String query : List.of(
                NAMES + " where views >= (select views from product order by 1 desc offset 2 limit 1)",
                "select p.* from brand b, lateral (" + NAMES + " where brand_id = b.id limit 1) p")) {
            assertThat(warnings(query)).as(query).containsExactly("document_query");
        }
    }

    private static Documents query(String query) {
        return Documents.of("product").query(query).table("product", "id");
    }

    private List<String> warnings(String query) throws SQLException {
        try (Connection tx = database.connect()) {
            tx.setAutoCommit(false);
            Definition definition = new Definition("product");
            definition.query = query;
            definition.events.add(new Definition.Events("products", event -> List.of(), null));
            return new DefinitionAnalyzer(definition, new Sql("fanout"), tx)
                    .analyze().warnings().stream().map(Status.Problem::kind).toList();
        }
    }

    @Test
    void duplicate_ids_a_shared_entity_type_and_a_wrong_schema_are_refused_at_start() {
        Documents twice = Documents.of("product")
                .query(NAMES + " cross join generate_series(1, 2)")
                .table("product", "id");
        assertThatThrownBy(() -> new Node(database.dataSource(), twice))
                .hasMessageContaining("several rows with the id");
        assertThatThrownBy(
                        () -> new Node(database.dataSource(), Shop.documents().schema("other")))
                .hasMessageContaining("Documents.schema(..)");
        assertThatThrownBy(() -> new Node(
                        database.dataSource(), Shop.documents(), b -> b.stream("mine", s -> s.entities("product"))))
                .hasMessageContaining("stream mine carries the entity type product");
    }

    @Test
    void a_missing_privilege_is_named() throws SQLException {
        try (Connection tx = database.connect()) {
            tx.setAutoCommit(false);
            Sql.script(tx, "set local role pg_monitor");
            Definition definition = new Definition("product");
            definition.view = "product_search";
            assertThatThrownBy(() -> new DefinitionAnalyzer(definition, new Sql("fanout"), tx).analyze())
                    .hasMessageContaining("permission denied for view product_search")
                    .hasMessageContaining("grant");
        }
    }

    @Test
    void printed_triggers_let_writes_pass_without_fanouts_schema_and_after_a_column_is_renamed() {
        String script = Shop.documents().triggerSql(database.dataSource());
        database.execute(script);
        database.execute(script);
        assertThat(script).doesNotContain("views");
        assertThat(database.execute("update product set name = 'before the streams exist'"))
                .isEqualTo(5);
        assertThat(database.number("select count(*) from fanout.document_change"))
                .isEqualTo(1);

        database.execute(
                "alter table product rename column name to title; alter table review rename column stars to points");
        assertThat(database.execute("update product set title = 'renamed'")).isEqualTo(5);
        assertThat(database.execute("update review set points = 1")).isEqualTo(5);

        database.execute("drop schema fanout cascade");
        database.execute(script);
        assertThat(database.execute("delete from product")).isEqualTo(5);
    }

    @Test
    void a_whole_row_or_a_function_makes_all_columns_count() {
        database.execute(
                "create function label(bigint) returns text language sql stable as 'select views::text from product where id = $1'");
        for (String document : List.of("to_jsonb(p)", "to_jsonb(label(id))")) {
            assertThat(Documents.of("product")
                            .query("select id, " + document + " as document from product p")
                            .table("product", "id")
                            .triggerSql(database.dataSource()))
                    .contains("\"views\"");
        }
    }

    @Test
    void documents_that_were_never_opened_say_so() {
        var builder = Fanout.builder(PostgresStore.of(database.dataSource()));
        DocumentStream documents = Shop.documents().declare(builder);
        try (Fanout<Connection> fanout = builder.build()) {
            assertThatThrownBy(documents::refresh).hasMessageContaining("call DocumentStream.open");
            fanout.start();
            Node.eventually(() -> assertThat(fanout.status().problems())
                    .anyMatch(problem -> problem.cause().contains("call DocumentStream.open")));
        }
    }

    private void refused(Documents documents, String cause) {
        assertThatThrownBy(() -> documents.triggerSql(database.dataSource()))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageStartingWith("documents product: ")
                .hasMessageContaining(cause);
    }
}
