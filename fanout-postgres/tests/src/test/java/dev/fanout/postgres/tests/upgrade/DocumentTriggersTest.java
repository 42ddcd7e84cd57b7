// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.InstalledPostgres;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Upgrades and restores a database with the triggers that the first release of documents generated. */
@Tag("long")
class DocumentTriggersTest {

    private static final String QUERY = "select id,"
            + " jsonb_build_array(name, (select sum(stars) from review where item_id = item.id)) as document from item";
    private static final String LOOKUP = "select id from item where id = any(?)";

    private static EmbeddedPostgres server;

    private TestDatabase database;
    private String firstFormat;

    @BeforeAll
    static void startServer() {
        server = InstalledPostgres.builder().start();
    }

    @AfterAll
    static void stopServer() {
        if (server != null) {
            server.close();
        }
    }

    @BeforeEach
    void createDatabase() throws IOException {
        database = server.createDatabase();
        database.execute("""
                create table store (id int primary key, document jsonb);
                create table item (id int primary key, name text);
                create table review (item_id int, stars int) partition by list (stars);
                create table review_0 partition of review default;
                insert into item select i, 'first' from generate_series(1, 100) i;
                insert into review select id, 1 from item;
                """);
        try (InputStream in = DocumentTriggersTest.class.getResourceAsStream("format1-triggers.sql")) {
            firstFormat = new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
        database.execute(firstFormat);
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    @Test
    void old_triggers_are_healthy_and_are_replaced_without_a_refresh() {
        List<String> markers = markers();
        catchUp(items(), fanout -> {});
        String refreshedAt = "select refreshed_at::text from fanout.document_status";
        String before = database.text(refreshedAt);

        catchUp(items().installTriggers(), fanout -> database.execute("update review set stars = 2 where item_id = 1"));

        assertThat(database.text(refreshedAt)).isEqualTo(before);
        assertThat(database.text("select string_agg(prosrc, '') from pg_proc where proname like 'fanout_item%'"))
                .contains(markers)
                .contains("-- records item", "-- records review");
    }

    @Test
    void old_triggers_can_be_replaced_by_a_generated_script() {
        catchUp(items(), fanout -> {});

        database.execute(items().triggerSql(database.dataSource()));

        catchUp(items(), fanout -> database.execute("update review set stars = 2 where item_id = 1"));
    }

    @Test
    void old_triggers_serve_a_definition_without_declared_tables() {
        Documents derived = Documents.of("item").query(QUERY).sweepBudget(0);
        catchUp(derived, fanout -> {});
        catchUp(derived, fanout -> database.execute("update review set item_id = 2 where item_id = 1"));
    }

    @Test
    void old_triggers_stay_healthy_without_the_key_of_a_derived_lookup() {
        // The derived lookup of the second use needs the key stars.
        Documents items = Documents.of("item")
                .query(QUERY + " where id > 0 or exists (select from review where stars = item.id)")
                .table("item", "id")
                .table("review", "item_id")
                .table("review", "item_id", LOOKUP);
        assertThat(items.triggerSql(database.dataSource())).contains("key (stars)");

        catchUp(items, fanout -> {});
        catchUp(items.installTriggers(), fanout -> database.execute("update review set stars = 2 where item_id = 1"));

        assertThat(database.text("select string_agg(prosrc, '') from pg_proc where proname like 'fanout_item%'"))
                .contains("key (stars)")
                .contains(markers());
        assertThat(database.number("select last_value from fanout.document_job_no_seq"))
                .as("only the backfill")
                .isOne();
    }

    @ParameterizedTest
    @CsvSource({"--data-only, false", "--data-only, true", "--data-only --disable-triggers, true", "--clean, false"})
    void a_restore_loads_every_row_and_documents_follow_later_changes(
            String mode, boolean upgraded, @TempDir Path directory) throws Exception {
        Documents items = upgraded ? items().installTriggers() : items();
        String rows = directory.resolve("rows").toString();
        String dump = directory.resolve("dump").toString();
        catchUp(items, fanout -> {});
        database.execute("update item set name = 'pending' where id = 1; delete from item where id = 2");
        client("pg_dump", "--format=custom", "--file=" + dump);
        client("pg_dump", "--format=custom", "--data-only", "--file=" + rows);
        catchUp(items, fanout -> database.execute("update item set name = 'lost'"));

        boolean dataOnly = mode.startsWith("--data-only");
        if (dataOnly) {
            client("pg_restore", "--clean", "--schema-only", dump);
        }
        List<String> arguments = new ArrayList<>(List.of(mode.split(" ")));
        // Only a dump without the schema orders the tables by their foreign keys.
        arguments.add("--data-only".equals(mode) ? rows : dump);
        client("pg_restore", arguments.toArray(String[]::new));

        assertThat(database.number("select count(*) from item join review on item_id = id"))
                .isEqualTo(99);
        catchUp(items, fanout -> {
            if (dataOnly) {
                fanout.restored();
            }
            database.execute("update review set stars = 5 where item_id = 3");
        });
    }

    private List<String> markers() {
        return Pattern.compile("version \\w+")
                .matcher(firstFormat)
                .results()
                .map(MatchResult::group)
                .toList();
    }

    private static Documents items() {
        return Documents.of("item")
                .query(QUERY)
                .table("item", "id")
                .table("review", "item_id")
                .table("review", "item_id", LOOKUP);
    }

    /** Runs a node until it has no work left, and compares its store with the query. */
    private void catchUp(Documents items, Consumer<Fanout<Connection>> beforeStart) {
        try (var pool = database.pool(6)) {
            FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool));
            DocumentStream documents = items.declare(builder);
            builder.child(
                    "store",
                    child -> child.of("item").transactional((event, tx) -> {
                        try (PreparedStatement upsert = tx.prepareStatement(
                                "insert into store values (?::int, ?::jsonb) on conflict (id) do update set document = excluded.document")) {
                            upsert.setString(1, event.entity().id());
                            upsert.setString(
                                    2, event.deleted() ? null : event.payload().json());
                            upsert.execute();
                        }
                        return Outcome.applied();
                    }));
            try (Fanout<Connection> fanout = builder.build()) {
                documents.open(fanout);
                beforeStart.accept(fanout);
                fanout.start();
                assertThat(documents.awaitApplied("store", Engines.PATIENCE)).isEqualTo(Applied.APPLIED);
                Awaitility.await()
                        .atMost(Engines.PATIENCE)
                        .until(() -> documents.state().refreshes() == 0);
                assertThat(fanout.status().problems()).isEmpty();
            }
        }
        assertThat(database.column("select s::text from store s where document is not null order by id"))
                .isEqualTo(database.column("select q::text from (" + QUERY + ") q order by id"));
    }

    private void client(String program, String... arguments) throws Exception {
        InstalledPostgres.runClient(database, program, arguments);
    }
}
