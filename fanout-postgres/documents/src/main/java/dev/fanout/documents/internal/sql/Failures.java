// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sql;

import dev.fanout.ClosedException;
import dev.fanout.FanoutException;
import dev.fanout.OutageException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.error.CauseChain;
import dev.fanout.internal.error.SqlErrorRedactor;
import dev.fanout.internal.error.SqlErrors;
import dev.fanout.internal.error.SqlState;
import dev.fanout.internal.store.StoredCauses;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** Tells the failure of one document from a failure of all, and describes failures without the data that caused them. */
public final class Failures {

    /** The SQLSTATE of a missing privilege, and of a read that row-level security would filter. */
    public static final String DENIED = "42501";

    private static final int MAX_LENGTH = 500;

    private Failures() {}

    /** Returns whether a later attempt can succeed, as after a failure of the connection, the transaction or the server. */
    public static boolean isTransient(Throwable failure) {
        SqlState state = state(failure);
        return find(failure, OutageException.class) != null
                || find(failure, StoreUnavailableException.class) != null
                || find(failure, ClosedException.class) != null
                || find(failure, InterruptedException.class) != null
                || find(failure, SQLTransientException.class) != null
                || state.isTransient()
                || state == SqlState.SERVER
                || state == SqlState.TRANSACTION;
    }

    /** Returns whether other documents would fail in the same way. */
    public static boolean isGeneral(Throwable failure) {
        return isTransient(failure) || state(failure) == SqlState.SETUP || state(failure) == SqlState.UNSUPPORTED;
    }

    private static SqlState state(Throwable failure) {
        return SqlErrors.stateOf(find(failure, SQLException.class));
    }

    /** Returns whether a statement was cancelled, as by {@code statement_timeout}. */
    public static boolean isTimeout(Throwable failure) {
        return state(failure) == SqlState.CANCELED;
    }

    /** Returns whether a statement ran out of memory or exceeded {@code temp_file_limit}, which one document can cause. */
    public static boolean isResourceLimit(Throwable failure) {
        return hasState(failure, "53200", "53400");
    }

    /** Returns whether a value can also cause this statement error, as NaN does in a cast or bad syntax in {@code to_tsquery}. */
    public static boolean mayDependOnValue(Throwable failure) {
        return hasState(failure, "0A000", "42601", "42602", "42704");
    }

    private static boolean hasState(Throwable failure, String... states) {
        SQLException sql = find(failure, SQLException.class);
        return sql != null && List.of(states).contains(Objects.toString(sql.getSQLState(), ""));
    }

    /** Describes the failure of one document, whose message may quote a value whatever its SQLSTATE. */
    public static String describeDocument(Throwable failure) {
        String line = describe(failure);
        return mayDependOnValue(failure) ? line.replaceAll("[\"«»].*[\"«»]|[\"«»].*(?= \\(SQLSTATE)", "\"...\"") : line;
    }

    public static String describeTimeout(Throwable failure) {
        return "the document takes too long to load: " + describe(failure)
                + "; make its query faster, or raise statement_timeout, and Settings.handlerTimeout for a Java loader or for over a minute";
    }

    /** Returns the first two characters of the SQLSTATE, or an empty string. */
    public static String stateClass(Throwable failure) {
        SQLException sql = find(failure, SQLException.class);
        String state = sql == null ? null : sql.getSQLState();
        return state == null || state.length() < 2 ? "" : state.substring(0, 2);
    }

    /** Returns one line. Quoted text is removed unless it is a name, because PostgreSQL quotes the value that it rejects. */
    public static String describe(Throwable failure) {
        SQLException sql = find(failure, SQLException.class);
        // A syntax error keeps its quoted token, which is usually from the definition's query.
        String text = sql == null
                ? message(failure)
                : hasState(sql, "42601", "42602") ? message(sql) : SqlErrorRedactor.message(sql);
        String line = text.lines().findFirst().orElse("");
        if (sql == null && !isGeneral(failure) && !(failure instanceof FanoutException)) {
            line = line.replaceAll("\".*\"|\".*", "\"...\"");
        }
        line = FanoutException.oneLine(line.substring(0, Math.min(line.length(), MAX_LENGTH)));
        if (sql != null) {
            return line.replaceFirst("^ERROR: ", "") + StoredCauses.SQL_STATE + sql.getSQLState() + ")"
                    + rowSecurityRemedy(sql);
        }
        return failure instanceof FanoutException ? line : failure.getClass().getName() + ": " + line;
    }

    public static boolean isDenied(Throwable failure) {
        SQLException sql = find(failure, SQLException.class);
        return sql != null && DENIED.equals(sql.getSQLState());
    }

    /** The server's message may be translated, but the name of its routine is not. */
    private static String rowSecurityRemedy(SQLException failure) {
        ServerErrorMessage server = failure instanceof PSQLException driver ? driver.getServerErrorMessage() : null;
        boolean filtered = server == null
                ? message(failure).contains("row-level security")
                : "check_enable_rls".equals(server.getRoutine());
        return filtered
                ? "; give the role that reads the table (for a view, its owner) BYPASSRLS or a policy USING (true),"
                        + " or call allowRowSecurity() (in Spring, set allow-row-security) to publish only the visible rows"
                        + " and delete the other documents from the stores"
                : "";
    }

    public static String message(Throwable failure) {
        return Objects.toString(failure.getMessage(), "");
    }

    private static <E extends Throwable> @Nullable E find(Throwable failure, Class<E> type) {
        for (Throwable cause : CauseChain.of(failure)) {
            if (type.isInstance(cause)) {
                return type.cast(cause);
            }
        }
        return null;
    }
}
