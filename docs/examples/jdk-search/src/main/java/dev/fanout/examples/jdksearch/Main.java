// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdksearch;

import dev.fanout.Fanout;
import dev.fanout.console.Console;
import dev.fanout.console.ConsoleServer;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Level;
import java.util.logging.Logger;

/** Runs the demo on a temporary PostgreSQL server. */
public final class Main {

    // A field, because the JDK discards the level of a logger that nothing refers to.
    private static final Logger VECTOR_LOG = Logger.getLogger("org.apache.lucene.internal.vectorization");

    private Main() {}

    /**
     * Runs the demo. With the system property {@code keep=true}, then serves the console until the process is stopped.
     *
     * @throws Exception if a step fails or has a wrong result
     */
    static void main() throws Exception {
        // Lucene advises the incubating Vector API, which a demo of this size does not need.
        VECTOR_LOG.setLevel(Level.SEVERE);
        try (EmbeddedPostgres server = EmbeddedPostgres.start();
                TestDatabase database = server.createDatabase()) {
            JdkTables.create(database, module -> module.startsWith("java."));
            new Demo(database, System.out).run(fanout -> {
                if (Boolean.getBoolean("keep")) {
                    serve(fanout, database);
                } else {
                    System.out.println(
                            "To open fanout's web console or query the demo's temporary database, run mvn again with -Dkeep.");
                }
            });
        }
    }

    private static void serve(Fanout<?> fanout, TestDatabase database) {
        Console console =
                Console.builder(fanout).writable(true).showPayloads(true).build();
        try (ConsoleServer web = ConsoleServer.start(console, 0, null)) {
            System.out.println("Console:  " + web.loginUri());
            System.out.println("Database: psql -U " + database.user() + " -d "
                    + database.jdbcUrl().replace("jdbc:", ""));
            System.out.println("Press Ctrl-C to stop. That deletes the database.");
            new CompletableFuture<Void>().join();
        }
    }
}
