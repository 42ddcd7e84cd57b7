// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.LibraryApplication.RUNNING_SWEEPS;
import static dev.fanout.postgres.tests.upgrade.LibraryApplication.TIMEOUT;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.HistoryPolicy;
import dev.fanout.Settings;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;

/**
 * Writes the dump that {@link LibraryUpgradeTest} opens. {@code .ci/write-upgrade-dump} runs it on the released jars.
 *
 * <ol>
 *   <li>The triggers for the derived lookups are installed, and the books 100 to 159 are backfilled.
 *   <li>The policy {@code latest} prunes two of three payments, and is set back to {@code all}. The loans always have the
 *       policy {@code all}, and one of them is erased.
 *   <li>The node stops after the sweep's first batch.
 *   <li>Two books change without a trigger: one that the sweep has passed, and one that it has not reached.
 *   <li>Four statements change the tables. Their recorded changes stay unresolved.
 * </ol>
 */
final class LibraryDumpGenerator {

    /** Retention runs every 60 reconcile intervals. */
    private static final Settings SETTINGS = Settings.defaults().reconcileInterval(Duration.ofMillis(50));

    private LibraryDumpGenerator() {}

    /** Takes the output directory. */
    public static void main(String[] args) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase();
                HikariDataSource pool = database.pool(16)) {
            database.execute("""
                    create table author (id integer primary key, name text);
                    create table book (id integer primary key, title text, author_id integer);
                    create index on book (author_id);
                    create table book_tag (book_id integer, tag text, primary key (book_id, tag));
                    create table search (id text primary key, document jsonb);
                    insert into author values (1, 'first'), (2, 'second');
                    insert into book select n, 'book ' || n, case n when 101 then 1 else 2 end from generate_series(100, 159) n""");
            try (LibraryApplication library = new LibraryApplication(
                    pool, SETTINGS, documents -> documents.installTriggers().sweepBudget(0))) {
                library.fanout.start();
                library.awaitDocuments();
                prunePayments(library.fanout, database);
            }
            stopDuringSweep(pool, database);
            database.execute("""
                    set session_replication_role = replica;
                    update book set title = 'unrecorded' where id in (100, 159);
                    reset session_replication_role""");
            database.execute("""
                    update author set name = 'renamed' where id = 1;
                    insert into book_tag values (102, 'new');
                    delete from book where id = 103;
                    insert into book values (160, 'book 160', 2)""");
            Dump.write(database, Path.of(args[0]), "library", List.of());
        }
    }

    private static void prunePayments(Fanout<Connection> fanout, TestDatabase database) throws Exception {
        fanout.rebuilds().setHistoryPolicy("payments", HistoryPolicy.latest());
        fanout.rebuilds().setHistoryPolicy("loans", HistoryPolicy.all());
        for (int i = 0; i < 3; i++) {
            fanout.inTransaction(tx -> {
                fanout.append(tx, Append.to("account", "a").eventJson("account.paid", "{\"amount\": 100}"));
                fanout.append(tx, Append.to("loan", "erased").eventJson("loan.extended", "{}"));
                return fanout.append(tx, Append.to("loan", "kept").eventJson("loan.extended", "{}"));
            });
        }
        Drained.await(fanout, TIMEOUT);
        fanout.erase(EntityRef.of("loan", "erased"));
        Drained.await(fanout, TIMEOUT);
        database.execute("update fanout.log set committed_at = committed_at - interval '30 days'"
                + " where stream = (select no from fanout.stream where name = 'payments')");
        await().atMost(TIMEOUT)
                .until(() ->
                        fanout.history(EntityRef.of("account", "a")).events().size() == 1);
        fanout.rebuilds().setHistoryPolicy("payments", HistoryPolicy.all());
    }

    /** A temporary trigger keeps the sweep at its first position, because a pass over so few books takes milliseconds. */
    private static void stopDuringSweep(HikariDataSource pool, TestDatabase database) {
        database.execute("""
                create function hold() returns trigger language plpgsql as 'begin return null; end';
                create trigger hold before update on fanout.document_sweep
                   for each row when (old.after_id is not null) execute function hold()""");
        try (LibraryApplication library =
                new LibraryApplication(pool, SETTINGS, documents -> documents.sweepBudget(0.5))) {
            library.fanout.start();
            await().atMost(TIMEOUT).until(() -> database.number(RUNNING_SWEEPS) == 1);
        }
        database.execute("drop function hold cascade");
    }
}
