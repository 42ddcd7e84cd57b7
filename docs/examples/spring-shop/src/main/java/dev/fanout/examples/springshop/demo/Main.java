// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop.demo;

import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;

/** Runs the demo on a temporary PostgreSQL server. */
public final class Main {

    private Main() {}

    /**
     * Runs the demo. With the system property {@code keep=true}, the shop then runs until the process is stopped.
     *
     * @throws Exception if a step fails or has a wrong result
     */
    static void main() throws Exception {
        LoggingSystem.get(Main.class.getClassLoader()).setLogLevel(Logger.ROOT_LOGGER_NAME, LogLevel.ERROR);
        try (EmbeddedPostgres server = EmbeddedPostgres.start();
                TestDatabase database = server.createDatabase();
                Demo demo = new Demo(database, IO::println)) {
            demo.run();
            if (!Boolean.getBoolean("keep")) {
                IO.println("To open the shop's page and fanout's console, run mvn again with -Dkeep.");
                return;
            }
            IO.println("Shop:     " + demo.address() + "/");
            IO.println("Console:  " + demo.address() + "/fanout");
            IO.println("Database: psql -U " + database.user() + " -d "
                    + database.jdbcUrl().replace("jdbc:", ""));
            IO.println("Press Ctrl-C to stop. That deletes the database.");
            new CompletableFuture<Void>().join();
        }
    }
}
