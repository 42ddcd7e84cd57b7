// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;

/**
 * The consumer that most teams write first: in one transaction, SELECT a hundred jobs by id FOR UPDATE SKIP LOCKED, handle them, DELETE
 * them. It knows no instances, no order per entity, no attempts and no leases, and holds a connection and locks while it works.
 */
final class HandJobs implements Crew.Worker {

    private static final String TABLE = Sql.named("hand-create-jobs");

    private static final String FILL = Sql.named("hand-fill-jobs");

    private final Connection connection;
    private final PreparedStatement select;
    private final PreparedStatement delete;

    HandJobs(Connection connection) throws SQLException {
        this.connection = connection;
        connection.setAutoCommit(false);
        select = connection.prepareStatement(Sql.named("hand-claim-jobs"));
        delete = connection.prepareStatement(Sql.named("hand-delete-jobs"));
    }

    /** Writes events, and a job of each for each instance. */
    static void fill(Way way, TestDatabase database, int instances, int jobs) throws SQLException {
        long before = database.number(Sql.named("hand-read-last-event"));
        way.fill(jobs / instances);
        database.execute(TABLE);
        database.execute(FILL, instances, before);
    }

    @Override
    public int batch() throws SQLException {
        long[] ids = new long[QueueFigure.BATCH];
        int count = 0;
        try (ResultSet row = select.executeQuery()) {
            while (row.next()) {
                ids[count++] = row.getLong(1);
                if (row.getString(5).isEmpty()) {
                    throw new IllegalStateException("no payload");
                }
            }
        }
        delete.setObject(1, Arrays.copyOf(ids, count));
        delete.executeUpdate();
        connection.commit();
        return count;
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
