// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import dev.fanout.AppendRefusedException;
import dev.fanout.CodecException;
import dev.fanout.FanoutException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.VersionConflictException;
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
        if (failure instanceof VersionConflictException) {
            return new OptimisticLockingFailureException(message, failure);
        }
        if (failure instanceof StoreUnavailableException) {
            return new DataAccessResourceFailureException(message, failure);
        }
        if (!(failure instanceof AppendRefusedException || failure instanceof CodecException)
                && failure.getCause() instanceof SQLException cause) {
            return translate(message, cause);
        }
        return new InvalidDataAccessApiUsageException(message, failure);
    }

    static DataAccessException translate(String message, SQLException failure) {
        return switch (String.valueOf(failure.getSQLState())) {
            // serialization_failure, deadlock_detected, lock_not_available
            case "40001", "40P01", "55P03" -> new CannotAcquireLockException(message, failure);
            // query_canceled
            case "57014" -> new QueryTimeoutException(message, failure);
            // insufficient_privilege
            case "42501" -> new PermissionDeniedDataAccessException(message, failure);
            default ->
                Objects.requireNonNullElseGet(
                        STANDARD.translate(message, null, failure),
                        () -> new UncategorizedSQLException(message, null, failure));
        };
    }
}
