// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.fanout.Status;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.DefinitionAnalyzer;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.load.ScanCheck;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.platform.commons.support.ReflectionSupport;

/** Follows the remedies for queries whose lookups fanout cannot derive. */
@FanoutTest
@Tag("long")
class RemediesTest {

    private static final String TRANSLATED = """
            select l.code, p.id, jsonb_build_object('name', coalesce(t.name, p.name), 'category', c.name) as document
              from product p
             cross join "Language" l
              left join translation t on t.product_id = p.id and t.code = l.code
              left join category c on c.id = p.category_id
            """;
    private static final String BREADCRUMBS = """
            select p.id, jsonb_build_object('breadcrumbs', (
                       with recursive up as (
                           select c.name, c.parent_id, 0 as depth from category c where c.id = p.category_id
                           union all
                           select c.name, c.parent_id, depth + 1 from category c join up on c.id = up.parent_id)
                       select jsonb_agg(name order by depth desc) from up)) as document
              from product p
            """;

    private final TestDatabase database;

    @TempDir
    Path classes;

    RemediesTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() {
        Node.reset(database);
        database.execute("""
                create table category (id int primary key, parent_id int references category on delete cascade, name text);
                create table product (id bigint primary key, category_id int, name text);
                create table "Language" (code char(2) primary key);
                create table translation (product_id bigint, code char(2), name text, primary key (product_id, code));
                create index on category (parent_id);
                create index on product (category_id);
                insert into category values (1, null, 'all'), (2, 1, 'tools'), (3, 2, 'saws'), (4, 1, 'toys');
                insert into product select i, i, 'product ' || i from generate_series(1, 4) i;
                insert into "Language" values ('de'), ('en');
                insert into translation values (1, 'de', 'eins')
                """);
    }

    @Test
    void the_printed_java_gives_one_document_per_product_and_language() throws Exception {
        Documents refused = documents(TRANSLATED).idColumns("code", "id");
        String remedy = java(refused);
        assertThat(remedy)
                .contains(".table(\"public.product\", \"id\", ", ".refreshAllOn(\"public.\\\"Language\\\"\")");

        assertFollows(
                paste(refused, remedy),
                "select code || ':' || id, document from (" + TRANSLATED + ") d",
                "insert into product values (5, 3, 'new')",
                "update category set name = 'renamed' where id = 3",
                "update translation set product_id = 2, code = 'en'",
                "update product set id = 6 where id = 2",
                "delete from product where id = 1",
                "insert into \"Language\" values ('fr')",
                "delete from product where id = 3; delete from \"Language\" where code = 'de'");
    }

    @Test
    void the_remedy_continues_what_is_declared() {
        database.execute("create view translated as " + TRANSLATED);
        Documents declared = Documents.of("product")
                .query("select id, code, document from translated")
                .idColumns("id", "code")
                .table("translation", List.of("product_id", "code"))
                .refreshAllOn("category");
        assertThat(refusal(declared))
                .contains(
                        "`fanout.documents.product.tables[1].name=public.product`",
                        "`fanout.documents.product.refresh-all-on=category,public.\"Language\"`")
                .doesNotContain("tables[0]", "tables[2]");
        assertThat(java(documents(BREADCRUMBS))).isEqualTo(".refreshAllOn(\"public.category\")");

        database.execute("create materialized view frozen as select 1 as one");
        assertThat(java(documents("select id, to_jsonb(one) as document from product, frozen")))
                .isEqualTo(".unwatched(\"public.frozen\")");
    }

    @Test
    void the_remedy_for_many_tables_is_not_cut_in_the_middle() {
        List<String> tables =
                IntStream.range(0, 12).mapToObj(i -> "detail_" + i).toList();
        tables.forEach(table -> database.execute("create table " + table + " (product_id bigint)"));
        String query = tables.stream()
                .map(table -> " left join " + table + " on " + table + ".product_id = p.id")
                .collect(Collectors.joining(
                        "",
                        "select p.id, l.code, to_jsonb(1) as document from product p cross join \"Language\" l",
                        ""));
        assertThat(refusal(documents(query).idColumns("id", "code")))
                .doesNotContain("…")
                .endsWith("`");
    }

    @Test
    void the_recipe_for_a_tree_follows_renames_moves_and_deletions() {
        assertFollows(
                tree(documents(BREADCRUMBS)),
                BREADCRUMBS,
                "update category set name = 'everything' where id = 1",
                "update category set parent_id = 4 where id = 2",
                "delete from category where id = 4");
    }

    @ParameterizedTest
    @CsvSource({"4, 40, 4", "295, 40, 4", "1, 1, 1", "4, 4, 1", "4, 40, 1", "295, 20000, 295"})
    void a_tree_causes_a_warning_only_without_an_index(int categories, int products, int used) throws Exception {
        database.execute("""
                truncate category, product;
                insert into category select i, nullif((i + 1) / 3, 0), 'category' from generate_series(1, %d) i;
                insert into product select i, 1 + i %% %d, 'product' from generate_series(1, %d) i;
                analyze category, product
                """.formatted(categories, used, products));
        Documents joined = documents(BREADCRUMBS).table("category", "id", """
                with recursive below (id) as (
                    select unnest(?::int[]) union select c.id from category c join below on c.parent_id = below.id)
                select p.id from product p join below on p.category_id = below.id
                """);
        assertThat(warnings(joined, false)).isEmpty();
        assertThat(warnings(tree(documents(BREADCRUMBS)), true)).isEmpty();

        database.execute("drop index category_parent_id_idx");
        assertThat(warnings(joined, false)).singleElement().asString().contains("reads all of category");
        database.execute("create index on category (parent_id); drop index product_category_id_idx");
        assertThat(warnings(joined, false)).singleElement().asString().contains("reads all of product");
    }

    private List<Status.Problem> warnings(Documents documents, boolean withScans) throws Exception {
        Definition definition = (Definition)
                ReflectionSupport.tryToReadFieldValue(Documents.class.getDeclaredField("definition"), documents)
                        .get();
        try (Connection tx = database.connect()) {
            tx.setAutoCommit(false);
            Sql sql = new Sql("fanout");
            AnalyzedDefinition plan = new DefinitionAnalyzer(definition, sql, tx).analyze();
            List<Status.Problem> warnings = new ArrayList<>(plan.warnings());
            if (withScans) {
                new ScanCheck(definition, plan, ScanCheck.LARGE, sql, tx).run().ifPresent(warnings::add);
            }
            return warnings;
        }
    }

    private static Documents tree(Documents definition) {
        return definition.table("category", "id", """
                with recursive below (id) as (
                    select unnest(?::int[])
                    union
                    select c.id from category c join below on c.parent_id = below.id)
                select id from product where category_id = any(array(select id from below))
                """);
    }

    private void assertFollows(Documents definition, String expected, String... changes) {
        try (Node node = new Node(database.pool(8), definition).settled()) {
            for (String change : changes) {
                database.execute(change);
                Node.eventually(
                        () -> assertThat(Node.stored(database)).as(change).isEqualTo(Node.rows(database, expected)));
            }
            assertThat(Node.rows(database, "select kind, cause from fanout.document_problems"))
                    .isEmpty();
            assertThat(node.documents.state().backfilled()).isTrue();
        }
    }

    private static Documents documents(String query) {
        return Documents.of("product").query(query).sweepBudget(0).installTriggers();
    }

    private String refusal(Documents definition) {
        return catchThrowable(() -> definition.triggerSql(database.dataSource()))
                .getMessage();
    }

    private String java(Documents definition) {
        return refusal(definition).split("`", 3)[1];
    }

    private Documents paste(Documents definition, String calls) throws Exception {
        Path source = Files.writeString(classes.resolve("Pasted.java"), """
                import dev.fanout.documents.Documents;
                import java.util.List;
                public class Pasted { public static Documents into(Documents definition) { return definition%s; } }
                """.formatted(calls));
        Path library = Path.of(Documents.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-cp", library.toString(), source.toString()))
                .isZero();
        try (URLClassLoader loader = new URLClassLoader(
                new URL[] {classes.toUri().toURL()}, getClass().getClassLoader())) {
            return (Documents) loader.loadClass("Pasted")
                    .getMethod("into", Documents.class)
                    .invoke(null, definition);
        }
    }
}
