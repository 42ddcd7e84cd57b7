// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.LibraryApplication.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Opens a dump of schema V35 that the fourth release wrote. {@code LibraryDumpGenerator} describes its contents. */
@FanoutTest
@Tag("long")
class LibraryUpgradeTest {

    private static final String DERIVED = "select table_name from fanout.document_watches where derived";

    private final TestDatabase database;

    LibraryUpgradeTest(PostgresServer server) throws Exception {
        database = server.createDatabase();
        Dump.load(database, "library", Duration.ofHours(2));
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    @Test
    void recorded_changes_derived_lookups_and_the_sweep_continue() {
        assertThat(database.number(LibraryApplication.RUNNING_SWEEPS)).isEqualTo(1);
        assertThat(database.number("select count(*) from fanout.document_change"))
                .isGreaterThanOrEqualTo(4);
        List<String> derived = database.column(DERIVED);
        assertThat(derived).contains("public.author", "public.book", "public.book_tag");
        String fingerprint = database.text("select fingerprint from fanout.document_definition");

        try (LibraryApplication library = open(0)) {
            // The restored triggers have new object ids. That starts a refresh, which would hide a lost change.
            library.fanout.children().pause("book.refresher");
            String published = publishedFromNow();
            library.fanout.start();
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(database.column(published))
                            .containsExactlyInAnyOrder("101", "102", "103", "160"));
            library.fanout.children().resume("book.refresher");
            await().atMost(TIMEOUT).until(() -> database.column(published).containsAll(List.of("100", "159")));
            library.awaitDocuments();
        }
        database.execute("""
                set session_replication_role = replica;
                update book set title = 'for the sweep' where id in (100, 159);
                reset session_replication_role""");

        try (LibraryApplication library = open(0.5)) {
            String published = publishedFromNow();
            library.fanout.start();
            await().atMost(TIMEOUT).until(() -> library.books.sweepRepairs() == 2);
            assertThat(database.column(published))
                    .as("the sweep ends its pass before it returns to the first book")
                    .containsExactly("159", "100");

            database.execute("""
                    update author set name = 'after the upgrade' where id = 1;
                    insert into book_tag values (104, 'after the upgrade')""");
            library.awaitDocuments();
            assertThat(database.column("select id || document::text from search"))
                    .containsExactlyInAnyOrderElementsOf(
                            database.column("select id || document::text from (" + LibraryApplication.QUERY + ") q"));
            assertThat(library.books.sweepRepairs()).isEqualTo(2);
            assertThat(database.column("select kind from fanout.document_problems"))
                    .containsExactly("document_drift");
            assertThat(database.column(DERIVED)).containsExactlyInAnyOrderElementsOf(derived);
            assertThat(database.text("select fingerprint from fanout.document_definition"))
                    .isEqualTo(fingerprint);
        }
    }

    @Test
    void install_triggers_replaces_the_released_functions_without_a_refresh_and_keeps_their_markers() {
        try (LibraryApplication library = open(0)) {
            library.fanout.start();
            library.awaitDocuments();
            await().atMost(TIMEOUT).until(() -> library.books.state().refreshes() == 0);
        }
        String functions = " from pg_proc where proname like 'fanout_book%'";
        String markers = "select (regexp_matches(prosrc, 'version [0-9a-f]{16}', 'g'))[1]" + functions;
        String comparesPointers = "select distinct (prosrc like '%pg_column_toast_chunk_id%')::text" + functions
                + " and prosrc like '%\"title\"%'";
        String lastJob = "select last_value from fanout.document_job_no_seq";
        List<String> released = database.column(markers);
        long job = database.number(lastJob);
        assertThat(database.column(comparesPointers)).containsExactly("false");

        try (LibraryApplication library = new LibraryApplication(
                database.pool(12),
                Settings.defaults(),
                documents -> documents.sweepBudget(0).installTriggers())) {
            library.fanout.start();
            library.awaitDocuments();
        }

        assertThat(database.column(comparesPointers)).containsExactly("true");
        assertThat(database.column(markers)).containsAll(released);
        assertThat(database.number(lastJob)).isEqualTo(job);
        assertThat(database.column("select kind from fanout.document_problems")).isEmpty();
    }

    @Test
    @Tag("sample")
    void only_the_stream_that_the_release_pruned_has_an_incomplete_rebuild() {
        try (LibraryApplication library = open(0)) {
            Fanout<Connection> fanout = library.fanout;
            fanout.start();
            assertThat(fanout.status().historyFrom()).isPresent();

            assertThat(rebuild(fanout, "due").cause()).isEmpty();
            assertThat(rebuild(fanout, "balances").cause().orElse("")).contains("'latest'");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(fanout.status().problems())
                            .filteredOn(problem -> problem.kind().equals("rebuild_incomplete"))
                            .extracting(Status.Problem::subject)
                            .containsExactly("balances"));
        }
    }

    /** Returns a query for the ids of the entities that get an event after this call, in order. */
    private String publishedFromNow() {
        return "select n.id from fanout.event e join fanout.entity n on n.no = e.entity_no where n.type = 'book' and e.seq > "
                + database.number("select max(seq) from fanout.event") + " order by e.seq";
    }

    private static Rebuild rebuild(Fanout<Connection> fanout, String child) {
        fanout.rebuilds().start(child);
        Rebuild rebuild =
                fanout.rebuilds().await(child, TIMEOUT, progress -> {}).orElseThrow();
        assertThat(rebuild.state()).isEqualTo(Rebuild.State.DONE);
        return rebuild;
    }

    private LibraryApplication open(double sweepBudget) {
        return new LibraryApplication(
                database.pool(12), Settings.defaults(), documents -> documents.sweepBudget(sweepBudget));
    }
}
