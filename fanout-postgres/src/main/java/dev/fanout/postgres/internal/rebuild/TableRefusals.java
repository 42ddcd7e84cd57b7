// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.internal.store.TableCopies.Truncation;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds out why a handler's tables cannot be rebuilt. Changes nothing. */
record TableRefusals(StoreContext context) {

    /** The server checks a foreign key against 8 to 30 million deleted rows a second. */
    private static final long MAX_SCANNED_ROWS = 50_000_000;

    /** The states with which the server rejects a statement because of a table's definition. */
    private static final Set<String> REJECTED = Set.of("55000", "42P10", "0A000");

    /** A row of {@code list-unindexed-keys.sql}. */
    private record UnindexedKey(String name, String createIndex, String countScannedRows) {}

    private interface Probe {
        Optional<String> refusal(Statement statement) throws SQLException;
    }

    /** Adds a check to {@link #ofCopying} that may scan a million rows of each table, so a running rebuild does not repeat it. */
    Optional<String> ofStarting(Connection connection, List<String> tables) throws SQLException {
        Optional<String> refusal = ofCopying(connection, tables);
        if (refusal.isPresent()) {
            return refusal;
        }
        List<UnindexedKey> keys = prepare(connection, "copies/list-unindexed-keys", tables)
                .query(row -> new UnindexedKey(row.getString(1), row.getString(2), row.getString(3)));
        List<String> reasons = new ArrayList<>();
        for (UnindexedKey key : keys) {
            probe(connection, statement -> slowKey(statement, key)).ifPresent(reasons::add);
        }
        return join(reasons);
    }

    private static Optional<String> slowKey(Statement statement, UnindexedKey key) throws SQLException {
        try (ResultSet row = statement.executeQuery(key.countScannedRows())) {
            row.next();
            long scanned = row.getLong(1);
            return scanned <= MAX_SCANNED_ROWS
                    ? Optional.empty()
                    : Optional.of("the foreign key " + key.name() + " needs an index (`" + key.createIndex()
                            + "`), or the switch scans " + scanned + " rows to check it");
        }
    }

    /** Returns why the tables cannot be copied, or why their rows could not be replaced safely. Needs a transaction. */
    Optional<String> ofCopying(Connection connection, List<String> tables) throws SQLException {
        List<String> reasons = new ArrayList<>(list(connection, "copies/list-refusals", tables));
        if (reasons.isEmpty()) {
            for (String table : tables) {
                probe(connection, statement -> rejectedDelete(statement, table)).ifPresent(reasons::add);
            }
        }
        return join(reasons);
    }

    /** Asks the server, whose rules for published tables involve their keys, row filters and column lists. */
    private static Optional<String> rejectedDelete(Statement statement, String table) throws SQLException {
        try {
            statement.execute("explain delete from " + table);
            return Optional.empty();
        } catch (SQLException failure) {
            if (!REJECTED.contains(String.valueOf(failure.getSQLState()))) {
                throw failure;
            }
            String why = String.valueOf(failure.getMessage()).replaceAll("\\s*\n\\s*", " ");
            return Optional.of("PostgreSQL would reject the switch's delete from " + table + " (" + why + ")");
        }
    }

    /**
     * Runs a check that locks a table, and releases the lock. Skips it if a migration or a switch holds the table, because
     * the application's start must not wait for those. A switch that fails for an undetected reason changes nothing.
     */
    private static Optional<String> probe(Connection connection, Probe probe) throws SQLException {
        Savepoint before = connection.setSavepoint();
        Optional<String> refusal = Optional.empty();
        try (Statement statement = connection.createStatement()) {
            statement.execute("set local lock_timeout = '500ms'; set local statement_timeout = 0");
            refusal = probe.refusal(statement);
        } catch (SQLException failure) {
            if (!SqlFailures.lockTimeout(failure)) {
                throw failure;
            }
        }
        connection.rollback(before);
        connection.releaseSavepoint(before);
        return refusal;
    }

    /** Checks whether the tables can be emptied for a rebuild in place. */
    Truncation ofTruncating(Connection connection, List<String> tables) throws SQLException {
        Optional<String> refusal = join(list(connection, "copies/list-truncate-refusals", tables));
        boolean rowSecurity =
                prepare(connection, "copies/has-row-security", tables).queryAny();
        return new Truncation(refusal, rowSecurity);
    }

    private List<String> list(Connection connection, String statement, List<String> tables) throws SQLException {
        return prepare(connection, statement, tables).query(row -> row.getString(1));
    }

    private Parameters prepare(Connection connection, String statement, List<String> tables) throws SQLException {
        return context.prepare(connection, statement).setTexts("tables", tables, name -> name);
    }

    private static Optional<String> join(List<String> reasons) {
        return reasons.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", reasons));
    }
}
