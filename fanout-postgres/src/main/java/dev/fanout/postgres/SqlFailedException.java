// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import dev.fanout.FanoutException;
import java.sql.SQLException;
import java.util.Objects;

/**
 * Thrown when PostgreSQL rejects a statement for a reason outside this library, such as a serialization failure, a
 * deadlock with the application's locks, a statement timeout or an already aborted transaction.
 *
 * <p>If an append throws it, the application's transaction is aborted. Roll it back, and run it again if {@link
 * #retryable()} is true. The cause is the driver's exception.
 */
public final class SqlFailedException extends FanoutException {

    private static final long serialVersionUID = 1L;

    private final String sqlState;

    /**
     * Creates the exception.
     *
     * @param what the operation that failed
     * @param cause the driver's exception
     */
    public SqlFailedException(String what, SQLException cause) {
        super(what + ": SQLState " + cause.getSQLState() + ", " + cause.getMessage() + remedy(cause), cause);
        this.sqlState = Objects.requireNonNullElse(cause.getSQLState(), "");
    }

    /** Explains duplicate_prepared_statement and invalid_sql_statement_name. */
    private static String remedy(SQLException cause) {
        return "42P05".equals(cause.getSQLState()) || "26000".equals(cause.getSQLState())
                ? ". A transaction pooler such as PgBouncer causes this when it does not track prepared statements:"
                        + " add prepareThreshold=0 to the JDBC URL"
                : "";
    }

    /**
     * Returns PostgreSQL's error code.
     *
     * @return the five-character SQLState, or an empty string if the driver reported none
     */
    public String sqlState() {
        return sqlState;
    }

    /**
     * Returns whether the transaction may succeed if it is run again from the start.
     *
     * @return true for a serialization failure or a deadlock (SQLState class 40)
     */
    public boolean retryable() {
        return sqlState.startsWith("40");
    }
}
