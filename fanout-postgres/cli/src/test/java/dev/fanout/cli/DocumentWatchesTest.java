// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Prints the triggers of a view, and shows what a node watches with them. */
@Tag("long")
@FanoutTest
class DocumentWatchesTest {

    private static final String VIEW = "documents trigger-sql product --view product_document --id-columns sku";

    private final TestDatabase database;

    DocumentWatchesTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() throws SQLException {
        database.reset();
        execute("""
                create table brand (id integer primary key, "name,\033[2J" text, unused text);
                create table product (sku integer primary key, brand_id integer);
                create table settings (currency text);
                create table "tax,rate" (percent integer);
                insert into brand values (1, 'Acme');
                insert into product values (1, 1);
                create view product_document as
                select p.sku, jsonb_build_array(b."name,\033[2J", (select currency from settings),
                                                (select percent from "tax,rate")) as document
                  from product p join brand b on b.id = p.brand_id
                """);
    }

    @AfterEach
    void dropRoles() throws SQLException {
        for (String suffix : List.of("_runner", "_appender", "_reader")) {
            String role = database.name() + suffix;
            if (database.number("select count(*) from pg_roles where rolname = ?", role) > 0) {
                execute("drop owned by " + role + "; drop role " + role);
            }
        }
    }

    private void execute(String script) throws SQLException {
        try (Connection connection = database.dataSource().getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(script);
        }
    }

    private Run run(String line, String... more) {
        return Run.of(
                Run.environment(database),
                Stream.concat(Stream.of(line.split(" ")), Stream.of(more)).toArray(String[]::new));
    }

    private static Documents products() {
        return Documents.of("product").view("product_document").idColumns("sku");
    }

    @Test
    void a_node_accepts_triggers_that_precede_its_schema_and_a_reader_sees_its_lookups() throws SQLException {
        Run printed = run(VIEW + " --schema shop --refresh-all-on settings --unwatched \"tax,rate\"")
                .exits(0);
        assertThat(printed.err()).isEmpty();
        execute(printed.out());
        String roles = database.name();
        execute(PostgresStore.script("shop", roles));
        execute("alter role " + roles + "_reader login password 'secret'");
        Map<String, String> reader =
                Map.of("DATABASE_URL", database.jdbcUrl(), "PGUSER", roles + "_reader", "PGPASSWORD", "secret");
        String show = "documents show product --schema shop";

        FanoutBuilder<Connection> builder = Fanout.builder(
                PostgresStore.builder(database.pool(8)).schema("shop").build());
        DocumentStream documents = products()
                .schema("shop")
                .refreshAllOn("settings")
                .unwatched("\"tax,rate\"")
                .sweepBudget(0)
                .declare(builder);
        try (Fanout<Connection> node = builder.build()) {
            documents.open(node);
            node.start();
            eventually(() -> documents.state().backfilled());
            JsonNode brand = run(show, "--json").exits(0).json().at("/watches/0");
            assertThat(brand.path("table").asString()).isEqualTo("public.brand");
            assertThat(brand.path("derived").asBoolean()).isTrue();
            assertThat(brand.path("columns")).extracting(JsonNode::asString).containsExactly("id", "name,\033[2J");
            String index = brand.at("/missingIndexes/0").asString();
            assertThat(run(show).out()).contains(index + ";\n");

            execute(index);
            execute("insert into product values (2, 1)");
            eventually(() -> documents.state().documents() == 2
                    && EngineAccess.of(node.inspect())
                            .documentWatches("product")
                            .get(0)
                            .missingIndexes()
                            .isEmpty());
            assertThat(database.number("select count(*) from shop.document_problems"))
                    .isZero();
        }

        execute("begin; set local role " + roles + "_reader; select * from shop.document_watches; commit");
        // The command line needs the grants of a read-only login, which exceed those of the reader role.
        execute("grant select on all tables in schema shop to " + roles + "_reader");
        assertThat(Run.of(reader, show.split(" ")).exits(0).out())
                .contains("public.brand (derived)", "brand_id", "name,\\u001b[2J", "the key is the id")
                .contains("public.settings (declared)", "refreshes all documents")
                .doesNotContain("\033", "create index", "tax,rate");

        assertThat(run(show, "--json").json().path("sweepAgeMillis").isNull()).isTrue();
        execute("insert into shop.document_sweep (definition, fingerprint, swept_at, repairs)"
                + " select name, fingerprint, now() - interval '3 hours', 7 from shop.document_definition");
        JsonNode swept = Run.of(reader, (show + " --json").split(" ")).json();
        assertThat(swept.path("sweepAgeMillis").asLong()).isBetween(10_800_000L, 14_400_000L);
        assertThat(swept.path("sweepRepairs").asLong()).isEqualTo(7);
        assertThat(run("documents list --schema shop").out()).containsPattern("3 ?h.* ago +7\n");

        execute("update shop.document_definition set fingerprint = 'of an earlier release'");
        assertThat(run(show, "--json").json().path("watches")).isEmpty();
    }

    @Test
    void the_options_give_the_same_sql_as_the_java_definition() {
        String lookup = "select sku from product where brand_id = any(?)";
        String expected = products()
                .table("\"tax,rate\"", "percent")
                .table("product", "brand_id")
                .table("\"tax,rate\"", List.of("percent"), lookup)
                .columns("brand", "unused", "id")
                .unwatched("settings")
                .triggerSql(database.dataSource());

        Run printed = run(
                VIEW + " --json --table \"tax,rate\" percent --table product brand_id --columns brand unused,id"
                        + " --unwatched settings --lookup \"tax,rate\" percent",
                lookup);

        assertThat(printed.exits(0).json().path("sql").asString()).isEqualTo(expected);
        assertThat(run(
                                "documents trigger-sql p --id-columns sku,brand_id --query",
                                "select sku, brand_id, '{}'::jsonb as document from product")
                        .exits(0)
                        .out())
                .contains("key (sku,brand_id)");
    }

    @Test
    void the_sql_is_escaped_on_a_terminal() {
        String[] arguments = (VIEW + " --unwatched settings,\"tax,rate\"").split(" ");

        assertThat(Run.answering("", Run.environment(database), arguments)
                        .exits(0)
                        .out())
                .contains("name,\\u001b[2J")
                .doesNotContain("\033");
    }

    @Test
    void only_a_refusal_of_the_settings_lists_the_matching_options() {
        assertThat(run("documents trigger-sql product --view product_document --id-columns absent")
                        .exits(4)
                        .err())
                .contains("has no column absent", "The matching options");
        assertThat(run(VIEW + " --unwatched absent").exits(4).err()).contains("The matching options");
        assertThat(run("documents trigger-sql product --view", "\"absent(..)\"")
                        .exits(4)
                        .err())
                .contains("absent(..)", "does not exist")
                .doesNotContain("The matching options");
    }

    @Test
    void a_refusal_names_the_options_and_prints_no_sql() {
        Run unbound = run(VIEW).exits(4);

        assertThat(unbound.out()).isEmpty();
        assertThat(unbound.err()).contains("settings", "--refresh-all-on");
        assertThat(run("documents trigger-sql product --view absent").exits(4).err())
                .contains("does not exist");
        run("documents trigger-sql product").exits(64);
        run("documents trigger-sql a/b --view product_document").exits(64);
        run(VIEW + " --table brand").exits(64);
    }
}
