// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.benchmarks.Way.Appender;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;

/** The three rows, statement by statement, in one transaction. */
final class HandAppender implements Appender {

    private final Connection connection;
    private final PreparedStatement update;
    private final PreparedStatement insert;
    private final PreparedStatement event;
    private final PreparedStatement outbox;
    private final PreparedStatement wake;
    private final boolean notifying;

    private record Changed(long no, long version) {}

    HandAppender(Connection connection, boolean notifying) throws SQLException {
        this.connection = connection;
        this.notifying = notifying;
        connection.setAutoCommit(false);
        update = connection.prepareStatement(Sql.named("hand-update-entity"));
        insert = connection.prepareStatement(Sql.named("hand-insert-entity"));
        event = connection.prepareStatement(Sql.named("hand-insert-event"));
        outbox = connection.prepareStatement(Sql.named("hand-insert-outbox"));
        wake = connection.prepareStatement(Sql.named("hand-notify"));
    }

    @Override
    public long append(String entity, String payload) throws SQLException {
        ApplicationTable.update(connection, entity);
        Changed changed = change(entity);
        long seq = insertEvent(changed, payload);
        outbox.setLong(1, seq);
        outbox.executeUpdate();
        if (notifying) {
            wake.executeQuery().close();
        }
        connection.commit();
        return changed.version;
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }

    private Changed change(String entity) throws SQLException {
        update.setString(1, Way.ENTITY_TYPE);
        update.setString(2, entity);
        try (ResultSet row = update.executeQuery()) {
            if (row.next()) {
                return new Changed(row.getLong(1), row.getLong(2));
            }
        }
        insert.setString(1, Way.ENTITY_TYPE);
        insert.setString(2, entity);
        try (ResultSet row = insert.executeQuery()) {
            row.next();
            return new Changed(row.getLong(1), row.getLong(2));
        }
    }

    private long insertEvent(Changed changed, String payload) throws SQLException {
        event.setLong(1, changed.no);
        event.setLong(2, changed.version);
        event.setObject(3, UUID.randomUUID());
        event.setString(4, Way.EVENT_TYPE);
        event.setString(5, payload);
        try (ResultSet row = event.executeQuery()) {
            row.next();
            return row.getLong(1);
        }
    }
}
