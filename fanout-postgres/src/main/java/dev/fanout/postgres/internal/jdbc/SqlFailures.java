// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.FanoutException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.error.CauseChain;
import dev.fanout.internal.error.SqlErrors;
import dev.fanout.internal.error.SqlState;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.UnreadableException;
import dev.fanout.postgres.SqlFailedException;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** Classifies and translates driver exceptions, by SQLState where possible. */
public final class SqlFailures {

    /** idle_in_transaction_session_timeout, transaction_timeout: both end the session. */
    private static final Set<String> SESSION_ENDED = Set.of("25P03", "25P04");

    /** read_only_sql_transaction. */
    static final String READ_ONLY = "25006";

    private static final Set<String> RESULT_TOO_LARGE = Set.of("54000", "53200");

    /** The state that the function refuse_writes raises. */
    private static final String SEQUENCES_BEHIND = "53000";

    private SqlFailures() {}

    /** Translates a driver exception. {@code what} names the failed operation. */
    public static FanoutException of(String what, SQLException failure) {
        if (!unavailable(failure)) {
            return new SqlFailedException(what + remedy(failure), failure);
        }
        String why = readOnly(failure)
                ? StandbyGuard.REFUSED
                : state(failure).equals(SEQUENCES_BEHIND)
                        ? reason(failure)
                        : "the database can't be reached or the connection was lost: " + reason(failure);
        return new StoreUnavailableException(what + ": " + why, failure);
    }

    /** Names the setting behind a failure whose own message does not. */
    private static String remedy(SQLException failure) {
        return switch (state(failure)) {
            case "22P05" ->
                " (the text has a character that the database's encoding, server_encoding, cannot store:"
                        + " use a UTF8 database or, if the text is yours, remove the character)";
            case "25001" ->
                " (if the driver has autosave on, turn it off, or use a DataSource whose connections support unwrap)";
            default -> "";
        };
    }

    /** Returns the message of the root cause, because pools wrap the server's error. */
    public static String reason(Throwable failure) {
        List<Throwable> chain = CauseChain.of(failure);
        Throwable deepest = chain.getLast();
        return Objects.requireNonNullElse(
                deepest.getMessage(), deepest.getClass().getName());
    }

    /**
     * Checks whether a read failed because its result was too large, and otherwise returns the failure.
     *
     * @throws UnreadableException if a smaller read may succeed
     */
    public static SQLException ofReading(String what, SQLException failure) {
        if (unreadable(failure)) {
            throw new UnreadableException(what + ": the stored data is too large to read at once", failure);
        }
        return failure;
    }

    /**
     * Returns whether the failure is transient: the database is unreachable, out of resources, or the connection broke.
     */
    public static boolean unavailable(SQLException failure) {
        return failure instanceof SQLTransientConnectionException
                || (SqlErrors.stateOf(failure) == SqlState.UNAVAILABLE && !unreadable(failure));
    }

    /**
     * Returns whether a result exceeded a server limit (program_limit_exceeded) or the memory of the server or driver
     * (out_of_memory). A smaller read may succeed.
     */
    static boolean unreadable(SQLException failure) {
        return RESULT_TOO_LARGE.contains(state(failure)) || exceedsResultBuffer(failure);
    }

    /** The driver reports this limit as a communication error, so only the option's name in the message identifies it. */
    private static boolean exceedsResultBuffer(SQLException failure) {
        return state(failure).equals("08S01")
                && String.valueOf(failure.getMessage()).contains("maxResultBuffer");
    }

    /** Returns whether a write failed because the transaction is read-only. */
    public static boolean readOnly(SQLException failure) {
        return state(failure).equals(READ_ONLY);
    }

    /** Returns whether an earlier statement had aborted the transaction. */
    public static boolean failedTransaction(SQLException failure) {
        return state(failure).equals("25P02");
    }

    /**
     * Returns whether the login failed because of the user, password or database name (class 28, invalid_catalog_name).
     */
    public static boolean refusesLogin(SQLException failure) {
        return state(failure).startsWith("28") || state(failure).equals("3D000");
    }

    /** Returns whether a schema, table or function is missing. */
    public static boolean missing(SQLException failure) {
        return Set.of("3F000", "42P01", "42883").contains(state(failure));
    }

    /** Returns whether a privilege is missing. */
    public static boolean forbidden(SQLException failure) {
        return state(failure).equals("42501");
    }

    /** Returns whether a statement has failed with lock_not_available. */
    public static boolean lockTimeout(SQLException failure) {
        return state(failure).equals("55P03");
    }

    /** Returns whether a statement has failed with lock_not_available or deadlock_detected. */
    public static boolean lockConflict(SQLException failure) {
        return lockTimeout(failure) || state(failure).equals("40P01");
    }

    /** Throws if the write was rejected because another node owns the lease. */
    public static void throwIfFenced(SQLException failure, Lease lease) {
        if (state(failure).equals("FO002")) {
            throw new FencedException(lease);
        }
    }

    /** Returns whether a write was rejected because the database has lost commits. */
    static boolean lostCommits(SQLException failure) {
        return state(failure).equals("FO003");
    }

    /**
     * Returns whether an implicit transaction was rejected because of the session's isolation or read-only default.
     */
    static boolean unsuitableDefaults(SQLException failure) {
        return state(failure).equals("FO004");
    }

    /** Returns whether the server ended the session because a transaction or idle-in-transaction timeout expired. */
    public static boolean sessionEnded(SQLException failure) {
        return SESSION_ENDED.contains(state(failure));
    }

    /** Returns whether a checkpoint was rejected because it is not in the transaction that the delivery began. */
    public static boolean otherTransaction(SQLException failure) {
        return state(failure).equals("FO005");
    }

    private static String state(SQLException failure) {
        return Objects.requireNonNullElse(failure.getSQLState(), "");
    }
}
