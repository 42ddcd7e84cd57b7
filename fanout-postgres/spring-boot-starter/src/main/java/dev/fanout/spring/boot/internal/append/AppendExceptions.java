// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import dev.fanout.AppendRefusedException;
import dev.fanout.CodecException;
import dev.fanout.FanoutException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.VersionConflictException;
import dev.fanout.internal.error.SqlState;
import java.sql.SQLException;
import java.util.Objects;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.dao.PermissionDeniedDataAccessException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.jdbc.support.SQLExceptionTranslator;

/** Translates the failures of an append into Spring's exception hierarchy. */
final class AppendExceptions {

    private static final SQLExceptionTranslator STANDARD = new SQLExceptionSubclassTranslator();

    private AppendExceptions() {}

    static DataAccessException translate(FanoutException failure) {
        String message = String.valueOf(failure.getMessage());
        return switch (failure) {
            case VersionConflictException _ -> new OptimisticLockingFailureException(message, failure);
            case StoreUnavailableException _ -> new DataAccessResourceFailureException(message, failure);
            case AppendRefusedException _, CodecException _ -> new InvalidDataAccessApiUsageException(message, failure);
            default ->
                failure.getCause() instanceof SQLException cause
                        ? translate(message, cause)
                        : new InvalidDataAccessApiUsageException(message, failure);
        };
    }

    static DataAccessException translate(String message, SQLException failure) {
        // insufficient_privilege
        if ("42501".equals(failure.getSQLState())) {
            return new PermissionDeniedDataAccessException(message, failure);
        }
        return switch (SqlState.of(failure.getSQLState())) {
            case CONFLICT -> new CannotAcquireLockException(message, failure);
            case CANCELED -> new QueryTimeoutException(message, failure);
            default ->
                Objects.requireNonNullElseGet(
                        STANDARD.translate(message, null, failure),
                        () -> new UncategorizedSQLException(message, null, failure));
        };
    }
}
