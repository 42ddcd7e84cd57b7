// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.benchmarks.Way.Appender;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/**
 * Runs three statements in one transaction: the application's UPDATE, which returns the version, the event's INSERT
 * and the outbox row's INSERT.
 */
final class HandAppender implements Appender {

    private final Connection connection;
    private final PreparedStatement event;
    private final PreparedStatement outbox;

    HandAppender(Connection connection, boolean notifying) throws SQLException {
        this.connection = connection;
        connection.setAutoCommit(false);
        event = connection.prepareStatement(Sql.named("hand-insert-event"));
        outbox = connection.prepareStatement(
                Sql.named(notifying ? "hand-insert-outbox-and-notify" : "hand-insert-outbox"));
    }

    @Override
    public long append(String entity, String payload) throws SQLException {
        long version = ApplicationTable.update(connection, entity);
        event.setString(1, entity);
        event.setLong(2, version);
        event.setString(3, Way.EVENT_TYPE);
        event.setString(4, payload);
        event.executeUpdate();
        outbox.setString(1, entity);
        outbox.setLong(2, version);
        outbox.execute();
        connection.commit();
        return version;
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
