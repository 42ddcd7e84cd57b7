// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Runs the commands beside an application with 30 documents. The unwatched table {@code visible} can hide some. */
@Tag("long")
@FanoutTest
class DocumentCommandsTest {

    private final TestDatabase database;
    private Fanout<Connection> node;
    private DocumentStream documents;

    DocumentCommandsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void start() {
        database.reset();
        database.execute("create table item (id text primary key, divisor integer not null default 1)");
        database.execute("create table visible (maximum integer)");
        database.execute("insert into visible values (30)");
        database.execute("insert into item select n::text from generate_series(1, 30) n");
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(database.pool(8)))
                .settings(Settings.defaults()
                        .pollInterval(Duration.ofMillis(100))
                        .reconcileInterval(Duration.ofMillis(100)));
        documents = Documents.of("item")
                .query(
                        "select id, jsonb_build_object('n', 10 / divisor) as document from item"
                                + " where id !~ '^[0-9]+$' or lpad(id, 2, '0') <= (select lpad(maximum::text, 2, '0') from visible)")
                .table("item", "id")
                .unwatched("visible")
                .sweepBudget(0)
                .installTriggers()
                .declare(builder);
        node = builder.build();
        documents.open(node);
        node.start();
        eventually(() -> documents.state().backfilled() && documents.state().refreshes() == 0);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private Run run(String line) {
        return Run.of(Run.environment(database), line.split(" "));
    }

    private JsonNode show() {
        return run("documents show item --json").exits(0).json();
    }

    @Test
    void refreshes_by_id_and_confirms_only_the_reviewed_deletions() {
        JsonNode listed = run("documents list --json").exits(0).json().at("/definitions/0");
        assertThat(listed.path("documents").asInt()).isEqualTo(30);
        assertThat(listed.path("backfilled").asBoolean()).isTrue();
        assertThat(run("documents confirm-deletions item").exits(0).out()).contains("no held deletions");

        database.execute("update visible set maximum = 5");
        assertThat(run("documents refresh item 29 30 30").exits(0).out()).contains("2 documents");
        eventually(
                () -> documents.state().documents() == 28 && documents.state().refreshes() == 0);

        run("documents refresh item --all").exits(5);
        assertThat(documents.state().refreshes()).isZero();
        run("documents refresh item --all --yes").exits(0);
        eventually(() -> documents.state().heldDeletions() == 23);
        assertThat(show().at("/unfinishedRefreshes/0/state").asString()).isEqualTo("held");
        assertThat(run("documents show item").exits(0).out())
                .contains("28/28", "fanout documents confirm-deletions item");

        assertThat(run("documents confirm-deletions item").exits(5).err()).contains("delete 23 documents");
        assertThatThrownBy(() -> node.rebuilds().confirmDocumentDeletions("item", 22))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("23 held deletions");
        assertThat(documents.state().heldDeletions()).isEqualTo(23);
        assertThat(run("documents confirm-deletions item --yes --json")
                        .exits(0)
                        .json()
                        .path("deletions")
                        .asInt())
                .isEqualTo(23);
        eventually(() -> documents.state().documents() == 5);
    }

    @Test
    void shows_failures_and_unresolved_changes_and_cancels_only_requests() {
        database.execute("insert into item values (?, 0), ('zero', 0)", "a\033[2J");
        eventually(() -> documents.state().failing() == 2);
        assertThat(run("documents show item").exits(0).out())
                .contains("a\\u001b[2J", "division by zero")
                .containsPattern("run: fanout documents refresh item .*zero")
                .doesNotContain("\033");
        JsonNode limited = run("documents show item --limit 1 --json").exits(0).json();
        assertThat(limited.path("failures").size()).isEqualTo(1);
        assertThat(limited.path("truncated").asBoolean()).isTrue();
        eventually(() -> !node.status().problems().isEmpty());
        assertThat(run("status").exits(2).out()).contains("fanout documents show item");

        run("pause item.resolver").exits(0);
        run("pause item.refresher").exits(0);
        eventually(() -> database.execute("update item set divisor = divisor + 1 where id = '1'") == 1
                && show().path("changes").asInt() > 0);
        node.close();
        assertThat(run("documents refresh item --all -y").exits(0).err()).contains("fanout resume item.refresher");
        long request = database.number("select refresh from fanout.document_refreshes where reason = 'request'");
        run("documents cancel item " + request).exits(5);
        assertThat(run("documents cancel item -y --json " + request)
                        .exits(0)
                        .json()
                        .path("changed")
                        .asBoolean())
                .isTrue();
        assertThat(run("documents cancel item -y --json " + request)
                        .exits(0)
                        .json()
                        .path("changed")
                        .asBoolean())
                .isFalse();

        long required = database.number(
                "insert into fanout.document_job (definition, reason) values ('item', 'missed') returning no");
        assertThat(run("documents cancel item -y " + required).exits(4).err()).contains("must finish");
        assertThat(run("documents refresh items 1").exits(4).err()).contains("no documents 'items'", "[item]");
        run("documents refresh item").exits(64);
        run("documents refresh item 1 --all").exits(64);
        run("documents cancel item first").exits(64);
    }

    @Test
    void a_reader_can_show_documents_but_not_refresh_them() {
        String role = "reader_" + database.name();
        database.execute("create role " + role + " login password 'secret'");
        try {
            database.execute("grant usage on schema fanout to " + role);
            database.execute("grant select on all tables in schema fanout to " + role);
            Map<String, String> reader =
                    Map.of("DATABASE_URL", database.jdbcUrl(), "PGUSER", role, "PGPASSWORD", "secret");

            assertThat(Run.of(reader, "documents", "show", "item").exits(0).out())
                    .contains("item", "30");
            assertThat(Run.of(reader, "documents", "refresh", "item", "1")
                            .exits(4)
                            .err())
                    .contains("document_job");
        } finally {
            database.execute("drop owned by " + role);
            database.execute("drop role " + role);
        }
    }
}
