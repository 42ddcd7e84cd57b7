// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.error;

import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads what an SQL exception points to. Uses reflection, because the core does not depend on JDBC. */
public final class SqlErrors {

    private SqlErrors() {}

    /** Classifies an exception by its {@link #code}. */
    public static SqlState stateOf(@Nullable Throwable failure) {
        return SqlState.of(code(failure));
    }

    /**
     * Returns an exception's SQLState, or the empty string. Two groups of codes are replaced, because they mislead:
     *
     * <ul>
     *   <li>PgBouncer ends a connection with a FATAL 08P01, and Supavisor with a FATAL XX000, which HikariCP's timeout copies.
     *       These become 08006, a lost connection. With the severity ERROR, the statement is at fault.
     *   <li>pgJDBC fails a conversion with 42846, 42821 or 07006. These become 22000, a data error, unless the server sent them.
     * </ul>
     */
    public static String code(@Nullable Throwable failure) {
        String code = SqlErrorRedactor.text(failure, "getSQLState");
        return switch (code) {
            case "08P01", "XX000" ->
                isPoolTimeout(failure) || severity(failure).matches("FATAL|PANIC") ? "08006" : code;
            case "42846", "42821", "07006" -> severity(failure).isEmpty() ? "22000" : code;
            default -> code;
        };
    }

    /** Returns whether an exception says that a pool had no connection to give, whatever SQLState it has copied. */
    public static boolean isPoolTimeout(@Nullable Throwable failure) {
        return failure != null
                && Stream.<Class<?>>iterate(failure.getClass(), Objects::nonNull, Class::getSuperclass)
                        .anyMatch(type -> type.getName().equals("java.sql.SQLTransientConnectionException"));
    }

    /** Searches the causes, because a wrapper copies the SQLState without the server's fields. */
    private static String severity(@Nullable Throwable failure) {
        return CauseChain.of(failure).stream()
                .map(link -> SqlErrorRedactor.text(SqlErrorRedactor.call(link, "getServerErrorMessage"), "getSeverity"))
                .reduce("", (outer, inner) -> inner.isEmpty() ? outer : inner);
    }
}
