// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdksearch;

import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.PrintStream;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;

/** Indexes three tables in Lucene, changes them with plain SQL, and prints what searches find. */
public final class Main {

    /** One document per class. A lookup leads from a changed parent row to the ids of its documents. */
    private static final Documents CLASSES = Documents.of("class")
            .query("""
                    select c.id, jsonb_build_object('name', c.name, 'package', p.name, 'module', m.name) as document
                      from class c
                      join package p on p.id = c.package_id
                      join module m on m.id = p.module_id
                    """)
            .table("class", "id")
            .table("package", "id", "select id from class where package_id = any(?)")
            .table("module", "id", """
                    select c.id from class c join package p on p.id = c.package_id where p.module_id = any(?)
                    """)
            .installTriggers();

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private Main() {}

    /**
     * Runs the example on a temporary PostgreSQL server.
     *
     * @param args ignored
     * @throws IOException if the JDK's classes cannot be read
     */
    public static void main(String[] args) throws IOException {
        try (EmbeddedPostgres server = EmbeddedPostgres.start();
                TestDatabase database = server.createDatabase()) {
            JdkTables.create(database, module -> true);
            run(database, System.out);
        }
    }

    static void run(TestDatabase database, PrintStream out) throws IOException {
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(database.pool(8)));
        DocumentStream classes = CLASSES.declare(builder);
        try (ClassIndex index = new ClassIndex();
                Fanout<Connection> fanout = builder.child(
                                "search", c -> c.of("class").selfGated(index).latestOnly())
                        .build()) {
            classes.open(fanout);
            fanout.start();

            out.println("Indexing the " + database.number("select count(*) from class") + " existing classes");
            show(classes, index, out);

            for (String sql : List.of(
                    "update module set name = 'java.database' where name = 'java.sql'",
                    "update package set name = 'jdbc' where name = 'java.sql'",
                    "delete from package where name = 'javax.sql'")) {
                out.println("\n" + sql);
                database.execute(sql);
                show(classes, index, out);
            }
        }
    }

    /** Waits until the index has all committed changes, and searches it. */
    private static void show(DocumentStream classes, ClassIndex index, PrintStream out) throws IOException {
        Applied result = classes.awaitApplied("search", TIMEOUT);
        if (result != Applied.APPLIED) {
            throw new IllegalStateException("The index is not current: " + result + ", " + classes.state());
        }
        out.println("  module:java.sql       " + index.search("module", "java.sql"));
        out.println("  module:java.database  " + index.search("module", "java.database"));
        out.println("  name:ResultSet        " + index.search("name", "ResultSet"));
    }
}
