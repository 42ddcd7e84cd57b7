// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class EmptiedTablesTest {

    @Test
    void the_same_row_is_delivered_again_after_a_cleaner_has_emptied_every_schema(TestDatabase database)
            throws IOException {
        Node.reset(database);
        database.execute("create table note (id int primary key, text text);"
                + " create view note_document as select id, to_jsonb(n) as document from note n");
        Documents definition = Documents.of("note").view("note_document").installTriggers();
        try (Node node = new Node(database.pool(6), definition)) {
            for (String option : new String[] {"restart identity", "", "restart identity"}) {
                database.execute("insert into note values (1, 'fixture')");
                node.applied();
                assertThat(Node.stored(database)).containsOnlyKeys("1");
                database.execute(cleaner().replace("restart identity", option));
            }
            database.execute("insert into note values (2, 'fixture')");
            node.applied();
            assertThat(Node.stored(database)).containsOnlyKeys("2");
            assertThat(node.settled().problemKinds()).isEmpty();
        }
    }

    /** A waiting statement checks for a deadlock only once, so the server aborts the cleaner if the cycle closes later. */
    @Test
    void the_cleaner_survives_a_deadlock_that_closes_late(TestDatabase database) throws Exception {
        Node.reset(database);
        database.execute("create table a as select 1; create table b as select 1; create table c as select 1");
        List<String> tables = database.column("select tablename from pg_tables where tablename in ('a', 'b', 'c')");
        String cleaner = cleaner();
        try (Connection delaying = database.connect();
                Connection crossing = database.connect()) {
            Sql.script(delaying, "begin; lock " + tables.get(1));
            Sql.script(crossing, "set deadlock_timeout = '10min'; begin; lock " + tables.get(2));
            FutureTask<?> cleaning = start(() -> {
                database.execute(cleaner);
                return null;
            });
            awaitWaitingLocks(database, 1);
            FutureTask<?> locking = start(() -> {
                Sql.script(crossing, "lock " + tables.get(0) + "; commit");
                return null;
            });
            awaitWaitingLocks(database, 2);
            Sql.script(delaying, "commit");

            locking.get(2, TimeUnit.MINUTES);
            cleaning.get(2, TimeUnit.MINUTES);
        }
        assertThat(database.column("table a union all table b union all table c"))
                .isEmpty();
    }

    /** Returns the manual's recipe. */
    private static String cleaner() throws IOException {
        String page = Files.readString(Path.of("../../docs/reference/testing.md"));
        int start = page.indexOf("do $$", page.indexOf("## Clean the database with another tool"));
        return page.substring(start, page.indexOf("```", start));
    }

    private static FutureTask<?> start(Callable<?> work) {
        FutureTask<?> task = new FutureTask<>(work);
        new Thread(task).start();
        return task;
    }

    private static void awaitWaitingLocks(TestDatabase database, int count) {
        await().atMost(Duration.ofMinutes(1)).until(() -> database.number("""
                select count(*) from pg_locks join pg_database d on d.oid = database
                 where not granted and d.datname = current_database()""") == count);
    }
}
