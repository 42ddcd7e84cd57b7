// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.LongConsumer;
import javax.sql.DataSource;

/** A job queue that the group {@code jobs} measures. It runs once, on its own database. */
interface JobQueue extends AutoCloseable {
    /** The handler threads of every contender. */
    int THREADS = 8;

    /** A JSON document of 200 bytes. */
    String PAYLOAD = "{\"text\": \"" + "x".repeat(188) + "\"}";

    /** Creates a contender's tables, and starts nothing. */
    @FunctionalInterface
    interface Factory {
        JobQueue open(TestDatabase database, DataSource pool);
    }

    /** Enqueues a job in the application's transaction. */
    void enqueue(Connection transaction, long id) throws SQLException;

    /** Wakes the queue after a commit. */
    void committed();

    /** Starts the library and its handler threads. */
    void consume(LongConsumer handler);

    @Override
    void close();
}
