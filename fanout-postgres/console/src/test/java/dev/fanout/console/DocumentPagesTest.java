// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Settings;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The console runs without declarations, beside a node with 30 documents. The table {@code visible} can hide some. */
@Tag("long")
@FanoutTest
class DocumentPagesTest {

    private static final String PAGE = "/documents?name=item";

    private final TestDatabase database;
    private Fanout<Connection> node;
    private Fanout<Connection> tool;
    private DocumentStream documents;
    private Browser writer;

    DocumentPagesTest(TestDatabase database) {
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
        tool = Fanout.builder(
                        PostgresStore.builder(database.pool(4)).administrative().build())
                .build();
        writer = new Browser(Console.builder(tool).writable(true).build());
    }

    @AfterEach
    void stop() {
        tool.close();
        node.close();
    }

    private static void eventually(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(60)).until(condition);
    }

    private String confirmed(String pattern) {
        return writer.follow(writer.submit(writer.submit(writer.get(PAGE), pattern), pattern, "confirmed", "yes"));
    }

    @Test
    void refreshes_and_confirms_only_the_reviewed_deletions() {
        assertThat(writer.page("/documents")).contains("/documents?name=item", "data-label=\"Documents\">30<");
        database.execute("update visible set maximum = 5");
        assertThat(writer.submit(writer.get(PAGE), "scope=ids", "ids", " \r\n").status())
                .isEqualTo(400);
        assertThat(writer.follow(writer.submit(writer.get(PAGE), "scope=ids", "ids", "29\r\n30\r\n")))
                .contains("Requested the refresh");
        eventually(
                () -> documents.state().documents() == 28 && documents.state().refreshes() == 0);

        assertThat(writer.submit(writer.get(PAGE), "scope=all").html()).contains("Refresh all documents item?");
        assertThat(documents.state().refreshes()).isZero();
        confirmed("scope=all");
        eventually(() -> documents.state().heldDeletions() == 23);
        assertThat(writer.page(PAGE)).contains("Deletions held", "28 of 28 loaded");
        Browser.Reply question = writer.submit(writer.get(PAGE), "confirm-deletions");
        assertThat(question.html()).contains("Delete 23 documents of item?");

        database.execute("update visible set maximum = 4");
        confirmed("scope=all");
        eventually(() -> documents.state().heldDeletions() == 24);
        assertThat(writer.submit(question, "confirm-deletions", "confirmed", "yes")
                        .status())
                .isEqualTo(409);
        assertThat(documents.state().heldDeletions()).isEqualTo(24);
        assertThat(confirmed("confirm-deletions")).contains("Confirmed the deletions");
        eventually(() -> documents.state().documents() == 4);
    }

    @Test
    void shows_failures_as_text_cancels_a_request_and_refuses_unauthorized_changes() {
        database.execute("insert into item values ('<img src=x>', 0)");
        eventually(() ->
                documents.state().failing() == 1 && !tool.status().problems().isEmpty());
        assertThat(writer.page(PAGE))
                .contains("&lt;img src=x&gt;", "division by zero")
                .doesNotContain("<img src=x>");
        assertThat(writer.page("/")).contains("Open documents", PAGE);

        node.close();
        confirmed("scope=all");
        assertThat(writer.page(PAGE)).contains("item.refresher has no node");
        assertThat(confirmed("cancel-refresh")).contains("Cancelled the refresh");

        Browser reader = new Browser(Console.builder(tool).build());
        String refresh = "/actions/refresh-documents?definition=item&scope=id&id=1";
        assertThat(reader.page(PAGE)).contains("division by zero").doesNotContain("<form");
        assertThat(reader.send("POST", refresh, Map.of()).status()).isEqualTo(403);
        assertThat(writer.send("POST", refresh, Map.of()).status()).isEqualTo(403);
        assertThat(writer.get("/documents?name=items").status()).isEqualTo(404);
        assertThat(database.number("select count(*) from fanout.document_refreshes where reason = 'request'"))
                .isZero();
        writer.follow(writer.submit(writer.get(PAGE), "scope=id&"));
        assertThat(database.text("select keys[1] from fanout.document_job where reason = 'request'"))
                .isEqualTo("<img src=x>");
    }
}
