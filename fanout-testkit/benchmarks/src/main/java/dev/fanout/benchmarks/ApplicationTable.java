// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;

/** The application's own table. Every contender updates one row of it in each transaction that appends. */
final class ApplicationTable {

    private static final String UPDATE = Sql.named("update-application-row");

    private ApplicationTable() {}

    static void create(DataSource source) {
        try (Connection connection = source.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(Sql.named("create-application-table"));
        } catch (SQLException e) {
            throw new IllegalStateException("the application table cannot be created", e);
        }
    }

    /** Locks and updates an entity's row, and returns how often it has changed. */
    static long update(Connection connection, String entity) throws SQLException {
        try (PreparedStatement update = connection.prepareStatement(UPDATE)) {
            update.setString(1, entity);
            try (ResultSet row = update.executeQuery()) {
                row.next();
                return row.getLong(1);
            }
        }
    }
}
