// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import dev.fanout.Appended;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The appends that one transaction has written, and that an {@link AppendCollector} receives at its commit.
 *
 * <p>Spring does not see every rollback. SQL can roll back to a savepoint, and the commit of an aborted transaction returns normally.
 * So each write increments a transaction-local setting, which PostgreSQL rolls back together with the write. Reading the events
 * instead would take predicate locks in a serializable transaction, and make its peers fail.
 */
final class UncommittedAppends {

    private static final String IN_FAILED_TRANSACTION = "25P02";

    private static final String INCREMENT = "select set_config('fanout.collected_writes',"
            + " (concat('0', current_setting('fanout.collected_writes', true))::int + 1)::text, true)::int";

    private final Connection connection;

    /** By the counter's value after the write. */
    private final NavigableMap<Integer, List<Appended>> written = new TreeMap<>();

    UncommittedAppends(Connection connection) {
        this.connection = connection;
    }

    void add(List<Appended> appends) {
        written.put(dropUndone(), appends);
    }

    /** Drops the writes that were rolled back, and returns the counter's next value. Drops all if the transaction is aborted. */
    int dropUndone() {
        int next = increment();
        written.tailMap(next).clear();
        return next;
    }

    private int increment() {
        try (PreparedStatement statement = connection.prepareStatement(INCREMENT);
                ResultSet row = statement.executeQuery()) {
            row.next();
            return row.getInt(1);
        } catch (SQLException e) {
            if (IN_FAILED_TRANSACTION.equals(e.getSQLState())) {
                return 0;
            }
            // MUST reach the caller: this statement has aborted the transaction, whose commit would lose it silently.
            throw AppendExceptions.translate("checking which appends the transaction still has", e);
        }
    }

    void commit() {
        written.values().forEach(AppendCollector::committed);
    }
}
