// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.lag;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.BufferedReader;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The views, read by an ordinary reader. */
@FanoutTest
@Tag("long")
class ViewsTest {

    private static final int WRITERS = 3;
    private static final int EACH = 400;

    private final TestDatabase database;
    private Watched watched;
    private Fanout<Connection> fanout;

    ViewsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void build() {
        watched = new Watched(database);
        fanout = watched.keep(watched.engine(
                        Storage.of(watched.store()),
                        event -> event.entity().id().startsWith("bad") ? Outcome.park("no good") : Outcome.applied())
                .settings(Engines.BRISK.awakeFor(Duration.ofMinutes(1)))
                .nodeName("node-a")
                .build());
    }

    @AfterEach
    void close() {
        watched.close();
    }

    @Test
    void the_account_of_each_child_adds_up_at_every_moment_under_load() {
        fanout.start();
        List<CompletableFuture<Void>> writers = new ArrayList<>();
        for (int writer = 0; writer < WRITERS; writer++) {
            int own = writer;
            writers.add(CompletableFuture.runAsync(() -> write(own), Engines.ASIDE));
        }
        CompletableFuture<Void> all = CompletableFuture.allOf(writers.toArray(CompletableFuture[]::new));
        int looks = 0;
        while (!all.isDone() || looks < 10) {
            watched.assertNone(
                    "select * from fanout.audit where not balanced or published <> applied + gated + skipped + filtered"
                            + " + parked + discarded + lost + pending");
            watched.assertNone("select * from fanout.lag where behind < 0 or late < '0'");
            watched.assertNone("select d.child, d.type, d.id, d.version from fanout.divergence d group by 1, 2, 3, 4"
                    + " having count(*) > 1");
            watched.assertNone(
                    "select kind from fanout.blockers where kind not in ('transaction', 'snapshot', 'prepared', 'lease',"
                            + " 'wake lock')");
            watched.assertNone(
                    "select * from (select a.parked + a.pending as counted, (select count(*) from fanout.divergence d"
                            + " where d.child = a.child and d.why <> 'unpublished') as listed from fanout.audit a"
                            + " where a.child = 'search') x where counted <> listed");
            looks++;
        }
        all.join();
        await().atMost(Engines.PATIENCE)
                .untilAsserted(
                        () -> watched.assertNone(
                                "select * from fanout.lag where behind > 0 or late > '0' or (parked = 0 and last_error is not null)"));

        assertThat(watched.read(
                        "select child, published, applied, parked, pending, balanced from fanout.audit order by child"))
                .containsExactly(
                        "reminders " + WRITERS * EACH + " 0 0 " + WRITERS * EACH + " t",
                        "search " + WRITERS * EACH + " " + (WRITERS * EACH - 2 * WRITERS) + " " + 2 * WRITERS + " 0 t");
        assertThat(watched.read("select id, version, why from fanout.divergence where child = 'search' order by 1, 2"))
                .containsExactly(
                        "bad0 1 parked",
                        "bad0 2 parked",
                        "bad1 1 parked",
                        "bad1 2 parked",
                        "bad2 1 parked",
                        "bad2 2 parked");
    }

    /** The embedded server brings no client, so this runs where one is installed. */
    @Test
    void psql_reads_each_view_under_load() throws Exception {
        Optional<Path> psql = Pattern.compile(File.pathSeparator)
                .splitAsStream(System.getenv("PATH"))
                .map(folder -> Path.of(folder, "psql"))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(psql.isPresent(), "psql is installed");
        ProcessBuilder look = new ProcessBuilder(
                        psql.get().toString(),
                        "-XAtw",
                        "-U",
                        watched.schema + "_anna",
                        "-d",
                        database.jdbcUrl().substring("jdbc:".length()),
                        "-c",
                        """
                select (select bool_and(balanced) from fanout.audit), (select bool_and(behind >= 0) from fanout.lag),
                       exists (select from fanout.divergence where id = 'bad' and why = 'parked'),
                       exists (select from fanout.blockers where kind = 'lease')""".replace("fanout.", watched.schema + "."))
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        fanout.start();
        append("bad");
        await().atMost(Engines.PATIENCE).until(() -> lacking("search").contains("bad 1 parked"));

        CompletableFuture<Void> load = CompletableFuture.runAsync(() -> write(0), Engines.ASIDE);
        do {
            try (BufferedReader answer = look.start().inputReader()) {
                assertThat(answer.lines()).containsExactly("t|t|t|t");
            }
        } while (!load.isDone());
        load.join();
    }

    private void write(int writer) {
        for (int i = 0; i < EACH; i++) {
            append((i == 7 || i == 70 ? "bad" + writer : "good" + i % 20));
        }
    }

    @Test
    void an_event_that_is_parked_ahead_of_the_cursor_is_listed_once() {
        append("a");
        append("a");
        fanout.children().pause("search");
        fanout.start();
        await().atMost(Engines.PATIENCE).until(() -> fanout.status().waiting() == 0);

        database.execute("""
                insert into %1$s.parked_event (attachment, partition, entity_no, version, position, committed_at, replayed)
                select a.no, l.partition, e.entity_no, e.version, l.position, l.committed_at, false
                  from %1$s.attachment a
                  join %1$s.log l on l.stream = a.stream
                  join %1$s.event e on e.seq = l.event_seq
                 where a.child = 'search' and e.version = 2
                """.formatted(watched.schema));

        assertThat(lacking("search")).containsExactly("a 1 pending", "a 2 parked");
    }

    @Test
    void the_very_events_that_a_child_lacks_are_named_with_the_reason() {
        append("a");
        append("a");
        assertThat(lacking("search")).containsExactly("a 1 unpublished", "a 2 unpublished");
        assertThat(
                        watched.read(
                                "select resource, behind, late > '0', silence, owner from fanout.lag where resource = 'lane/0'"))
                .containsExactly("lane/0 2 t null null");

        fanout.children().pause("search");
        fanout.start();
        await().atMost(Engines.PATIENCE).until(() -> fanout.status().waiting() == 0);
        assertThat(lacking("search")).containsExactly("a 1 pending", "a 2 pending");
        assertThat(lacking("reminders")).isEmpty();

        append("bad");
        fanout.children().resume("search");
        await().atMost(Engines.PATIENCE)
                .untilAsserted(() -> assertThat(lacking("search")).containsExactly("bad 1 parked"));
        await().atMost(Engines.PATIENCE)
                .untilAsserted(() -> assertThat(watched.read(
                                "select behind, parked, owner, last_error from fanout.lag where parked > 0"))
                        .containsExactly("0 1 node-a no good"));
    }

    private List<String> lacking(String child) {
        return watched.read(
                "select id, version, why from fanout.divergence where child = '" + child + "' order by id, version");
    }

    @Test
    void who_holds_what_is_told() throws Exception {
        fanout.start();
        try (Connection writer = Engines.writer(database.dataSource());
                Connection reader = database.connect();
                Statement statement = reader.createStatement()) {
            reader.setAutoCommit(false);
            reader.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            statement.execute("set local application_name = 'a report'; select 1");
            writer.createStatement().execute("set application_name = 'an import'");
            // others on this server may hold older ones for a while: theirs are then told
            await().atMost(Engines.PATIENCE)
                    .untilAsserted(() -> assertThat(
                                    watched.read(
                                            "select kind, held_by from fanout.blockers where pid is not null and kind in ('transaction', 'snapshot')"))
                            .containsExactly("transaction an import", "snapshot a report"));
            await().atMost(Engines.PATIENCE)
                    .until(() -> watched.read(
                                    "select what from fanout.blockers where kind = 'lease' and held_by = 'node-a'")
                            .containsAll(List.of("lane/0", "retention", "child/search/0", "child/search/1")));
            await().atMost(Engines.PATIENCE)
                    .until(() -> watched.read("select what, held_by from fanout.blockers where kind = 'wake lock'")
                            .equals(List.of("lane/0 node-a")));
            writer.rollback();
        }
    }

    @Test
    void a_reader_reads_no_table() {
        for (String table : List.of("event", "entity", "outbox", "parked_event", "node")) {
            assertThatThrownBy(() -> watched.read("select * from fanout." + table))
                    .hasMessageContaining("permission denied for table " + table);
        }
    }

    private void append(String id) {
        try {
            fanout.inTransaction(tx ->
                    fanout.append(tx, Append.to("asset", id).eventJson("asset.renamed", "{\"name\": \"" + id + "\"}")));
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
