// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import dev.fanout.benchmarks.InsertApplication.Ordered;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Drains an outbox table on one connection. A transaction takes four round trips: it selects 100 rows, writes their events
 * with the list handler's {@code batchUpdate}, deletes the rows and commits.
 *
 * @param workload the table and the pool
 */
record HandLists(InsertWorkload workload) implements InsertWorkload.Source {

    private static final String READ = Sql.named("transactions-read-outbox");
    private static final String DELETE = Sql.named("transactions-delete-outbox");
    private static final ObjectReader JSON = new ObjectMapper().readerFor(Ordered.class);

    @Override
    public boolean insertsLists() {
        return true;
    }

    @Override
    public void submit(long from, long to) {
        try (Connection connection = workload.pool().getConnection()) {
            JdbcTemplate jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, false));
            jdbc.update(Sql.named("transactions-fill-outbox"), Payloads.ENTITIES, from, to);
            jdbc.execute(Sql.named("transactions-analyze-outbox"));
            connection.setAutoCommit(false);
            drain(connection, jdbc, from - 1);
        } catch (SQLException | IOException e) {
            throw new IllegalStateException("the hand-written loop failed", e);
        }
    }

    private void drain(Connection connection, JdbcTemplate jdbc, long after) throws SQLException, IOException {
        try (PreparedStatement read = connection.prepareStatement(READ);
                PreparedStatement delete = connection.prepareStatement(DELETE)) {
            read.setLong(1, after);
            while (true) {
                List<Long> ids = new ArrayList<>();
                List<Ordered> events = new ArrayList<>();
                try (ResultSet rows = read.executeQuery()) {
                    while (rows.next()) {
                        ids.add(rows.getLong(1));
                        events.add(JSON.readValue(rows.getString(2)));
                    }
                }
                if (ids.isEmpty()) {
                    connection.commit();
                    return;
                }
                workload.insertAll(jdbc, events);
                delete.setObject(1, ids.stream().mapToLong(Long::longValue).toArray());
                delete.executeUpdate();
                connection.commit();
                read.setLong(1, ids.get(ids.size() - 1));
            }
        }
    }
}
