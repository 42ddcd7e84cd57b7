// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdksearch;

import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Audits;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.documents.DocumentStream;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.awaitility.Awaitility;

/** The six steps of the demo. Each prints what it observes, and throws if that is wrong. */
final class Demo {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final TestDatabase database;
    private final DataSource pool;
    private final PrintStream out;

    Demo(TestDatabase database, PrintStream out) {
        this.database = database;
        this.pool = database.pool(8);
        this.out = out;
    }

    /** Runs the steps, and then passes the running engine to the caller. */
    void run(Consumer<Fanout<?>> afterwards) throws Exception {
        out.println("In this demo, fanout updates counters and a search index when tables in PostgreSQL change.");
        out.println("The sample application lets users search and bookmark the " + rows("class") + " classes in "
                + rows("package") + " packages of your JDK.");
        database.execute(Bookmarks.TABLES);
        try (Fanout<Connection> fanout =
                Bookmarks.engine(pool, Bookmarks::count).build()) {
            fanout.start();
            commit(fanout);
            rollBack(fanout);
        }

        // The application restarts with a search index.
        try (ClassIndex index = new ClassIndex()) {
            FanoutBuilder<Connection> builder = Bookmarks.engine(pool, Bookmarks::count);
            DocumentStream classes = ClassSearch.declare(builder, index);
            try (Fanout<Connection> fanout = builder.build()) {
                classes.open(fanout);
                fanout.start();
                backfill(classes, index);
                rename(classes, index);
                killNode(fanout);
                repair(fanout.audits(), index);
                out.println("\nAll checks passed: the counters and the index match the tables.");
                afterwards.accept(fanout);
            }
        }
    }

    private void commit(Fanout<Connection> fanout) throws Exception {
        out.println("\n1. Ada bookmarks the class String. One transaction saves the bookmark and an event about it.");
        out.println("   After the commit, fanout calls the application's handler, which adds 1 to her counter row.");
        awaitCounted(fanout, fanout.inTransaction(tx -> Bookmarks.add(fanout, tx, "Ada", "String")));
        showBookmarks("Ada", 1);
    }

    private void rollBack(Fanout<Connection> fanout) throws Exception {
        out.println("\n2. Bob bookmarks Vector, but his transaction rolls back, so the handler gets no event.");
        try (Connection tx = pool.getConnection()) {
            tx.setAutoCommit(false);
            Bookmarks.add(fanout, tx, "Bob", "Vector");
            tx.rollback();
        }
        // The stream has one partition, so Bob's event would arrive before this one.
        awaitCounted(fanout, fanout.inTransaction(tx -> Bookmarks.add(fanout, tx, "Ada", "List")));
        showBookmarks("Bob", 0);
    }

    private void backfill(DocumentStream classes, ClassIndex index) throws IOException {
        out.println("\n3. fanout fills a Lucene search index from one SQL query that joins classes and packages.");
        expect(Applied.APPLIED, classes.awaitApplied(ClassSearch.NAME, TIMEOUT));
        out.println("   Classes in the index: " + expect(rows("class"), index.size()));
        search(index, "ResultSet", "java.sql.ResultSet");
    }

    private void rename(DocumentStream classes, ClassIndex index) throws IOException {
        String sql = "update package set name = 'jdbc' where name = 'java.sql'";
        out.println("\n4. Plain SQL renames one package: " + sql);
        database.execute(sql);
        expect(Applied.APPLIED, classes.awaitApplied(ClassSearch.NAME, TIMEOUT));
        int members = rows("class c join package p on p.id = c.package_id where p.name = 'jdbc'");
        out.println("   fanout's database trigger records the change, and fanout reindexes the package's "
                + expect(members, index.search("package", "jdbc").size()) + " classes.");
        search(index, "ResultSet", "jdbc.ResultSet");
    }

    private void killNode(Fanout<Connection> fanout) throws Exception {
        List<String> names = database.column("select name from class order by id limit 1000");
        out.println("\n5. Eve bookmarks " + names.size() + " classes, and the handler now runs in a second JVM.");
        expect(true, fanout.stop(TIMEOUT));
        Appended last = fanout.inTransaction(tx -> bookmarkAll(fanout, tx, names));
        try (ChildJvm node = ChildJvm.running(SecondNode.class)
                .arguments(database.jdbcUrl(), database.user(), database.password())
                .start()) {
            node.awaitLine("ready to be killed", TIMEOUT);
            node.kill();
        }
        out.println("   The handler commits events in batches. The demo kills that JVM at event " + SecondNode.HANGS_AT
                + ".");
        out.println(
                "   PostgreSQL rolls back the unfinished batch, which leaves Eve's counter at " + counted("Eve") + ".");
        out.println("   The demo's own JVM then repeats that batch, so no event is lost or counted twice.");
        fanout.start();
        awaitCounted(fanout, last);
        showBookmarks("Eve", names.size());
    }

    private void repair(Audits audits, ClassIndex index) throws Exception {
        out.println("\n6. The demo imitates a bug: it deletes ResultSet from the index, but not from the tables.");
        index.damage("ResultSet");
        search(index, "ResultSet", "nothing");
        long pass = audits.repair(ClassSearch.NAME, 10);
        Audits.Summary audit = awaitPass(audits, pass);
        out.println("   The demo starts fanout's audit, which compares the index with the tables and repairs "
                + expect(1L, audit.repaired()) + " entry.");
        expect(0L, audit.findings());
        search(index, "ResultSet", "jdbc.ResultSet");
    }

    private static Appended bookmarkAll(Fanout<Connection> fanout, Connection tx, List<String> names)
            throws SQLException {
        for (String name : names.subList(1, names.size())) {
            Bookmarks.add(fanout, tx, "Eve", name);
        }
        return Bookmarks.add(fanout, tx, "Eve", names.getFirst());
    }

    private static Audits.Summary awaitPass(Audits audits, long number) {
        return Awaitility.await("the audit's pass")
                .atMost(TIMEOUT)
                .until(
                        () -> audits.find(ClassSearch.NAME).orElseThrow(),
                        audit -> audit.lastPass()
                                .filter(pass -> pass.number() >= number)
                                .isPresent());
    }

    private static void awaitCounted(Fanout<Connection> fanout, Appended event) {
        expect(Applied.APPLIED, fanout.awaitApplied(Bookmarks.COUNTER, event, TIMEOUT));
    }

    private void showBookmarks(String reader, long expected) {
        long saved = database.number("select count(*) from bookmark where reader = ?", reader);
        out.println("   " + reader + "'s bookmarks: " + expect(expected, saved) + " in the bookmark table, "
                + expect(expected, counted(reader)) + " counted by the handler");
    }

    private void search(ClassIndex index, String name, String expected) throws IOException {
        List<String> found = index.search("name", name);
        out.println("   A search for " + name + " finds "
                + expect(expected, found.isEmpty() ? "nothing" : String.join(", ", found)));
    }

    private long counted(String reader) {
        return database.number("select coalesce(sum(total), 0) from bookmark_count where reader = ?", reader);
    }

    private int rows(String from) {
        return Math.toIntExact(database.number("select count(*) from " + from));
    }

    private static <T> T expect(T expected, T actual) {
        if (!expected.equals(actual)) {
            throw new IllegalStateException("The demo expected " + expected + ", but found " + actual);
        }
        return actual;
    }
}
