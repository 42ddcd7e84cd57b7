// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.benchmarks.Ways.Address;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;

/** A minimal hand-written outbox: prepared statements, an event table and an outbox table with one index each. */
final class HandWay implements Way {

    private static final String TABLES = Sql.named("hand-create-tables");

    /** Entities change in turn; each transaction takes a thousand rows, so that no row changes twice in one. */
    private static final String FILL = Sql.named("hand-fill-outbox");

    private final HikariDataSource pool;
    private final boolean notifying;

    HandWay(Address address, boolean notifying) {
        this.pool = Connections.pool(address);
        this.notifying = notifying;
        ApplicationTable.create(pool);
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(TABLES);
        } catch (SQLException e) {
            pool.close();
            throw new IllegalStateException(e);
        }
    }

    @Override
    public Appender appender() throws SQLException {
        return new HandAppender(pool.getConnection(), notifying);
    }

    @Override
    public void fill(long events) throws SQLException {
        try (Connection connection = pool.getConnection();
                PreparedStatement statement = connection.prepareStatement(FILL)) {
            for (long left = events; left > 0; left -= Payloads.ENTITIES) {
                statement.setInt(1, (int) Math.min(left, Payloads.ENTITIES));
                statement.setString(2, Payloads.document());
                statement.executeUpdate();
            }
        }
    }

    @Override
    public Delivery deliver(Handler handler) throws SQLException {
        if (!notifying) {
            throw new UnsupportedOperationException("rows by hand are not delivered");
        }
        return HandLoop.start(pool.getConnection(), handler);
    }

    @Override
    public void close() {
        pool.close();
    }
}
