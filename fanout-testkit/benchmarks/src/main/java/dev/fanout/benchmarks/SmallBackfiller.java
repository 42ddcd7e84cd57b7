// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.benchmarks.Ways.Address;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicLong;

/** A process with a small heap that backfills the product documents, and reads their view for comparison. */
public final class SmallBackfiller {

    private static final int FETCH = 4_096;
    private static final int WARM_UP = 100_000;

    private final BitSet seen = new BitSet();
    private final AtomicLong distinct = new AtomicLong();

    private SmallBackfiller() {}

    /**
     * Prints the nanoseconds from the engine's start until the child has every document, and those of reading the view.
     *
     * @param args the database's URL, user and password, the number of documents, and whether to read the view first
     * @throws SQLException if the view cannot be read
     */
    public static void main(String[] args) throws SQLException {
        int documents = Integer.parseInt(args[3]);
        boolean readFirst = Boolean.parseBoolean(args[4]);
        SmallBackfiller child = new SmallBackfiller();
        try (ProductNode node = ProductNode.reporting(new Address(args[0], args[1], args[2]), child::applied)) {
            read(node, Math.min(documents, WARM_UP)); // warms the JVM and the connection
            long read = readFirst ? read(node, documents) : 0;
            long start = System.nanoTime();
            node.start();
            Bench.await("the backfill", child.distinct::get, documents);
            long backfill = System.nanoTime() - start;
            node.awaitIdle();
            System.out.println("backfilled " + backfill + " " + (readFirst ? read : read(node, documents)));
        }
    }

    private synchronized void applied(long product) {
        int index = Math.toIntExact(product);
        if (!seen.get(index)) {
            seen.set(index);
            distinct.incrementAndGet();
        }
    }

    private static long read(ProductNode node, int documents) throws SQLException {
        try (Connection connection = node.connect();
                Statement statement = connection.createStatement()) {
            statement.setFetchSize(FETCH);
            long start = System.nanoTime();
            int count = 0;
            try (ResultSet rows = statement.executeQuery(Sql.named("documents-read-view"))) {
                while (count < documents && rows.next()) {
                    if (!rows.getString(1).isEmpty() && !rows.getString(2).isEmpty()) {
                        count++;
                    }
                }
            }
            if (count != documents) {
                throw new IllegalStateException("the view has " + count + " documents instead of " + documents);
            }
            return System.nanoTime() - start;
        }
    }
}
