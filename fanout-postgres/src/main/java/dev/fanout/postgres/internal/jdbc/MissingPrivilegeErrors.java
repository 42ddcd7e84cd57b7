// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.problem.RefusalReason;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** Builds the startup errors for missing database privileges. */
public final class MissingPrivilegeErrors {

    private MissingPrivilegeErrors() {}

    public static StartRefusedException refused(StoreContext storeContext, String role, String missing) {
        return refused(storeContext, role, missing, null);
    }

    /** Returns a refusal for a missing migration or grant, and adds the application's migration tool as a remedy. */
    public static StartRefusedException schemaNotPrepared(String problem, String remedy, @Nullable Throwable cause) {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        String alternative = loader != null && loader.getResource("org/flywaydb/core/Flyway.class") != null
                ? ". Alternatively, let the application's Flyway migrate the schema and grant the privileges: set"
                        + " fanout.migration=flyway in Spring Boot, or add FanoutCallback to Flyway and move your"
                        + " callbacks out of the package db.callback, where they make Flyway drop all others"
                : loader != null && loader.getResource("liquibase/Liquibase.class") != null
                        ? ". Alternatively, let Liquibase do this: set fanout.migration=liquibase in Spring Boot"
                        : "";
        return RefusalReason.SCHEMA_NOT_PREPARED.mark(StartRefusedException.of(problem, remedy + alternative, cause));
    }

    /** Converts an SQL failure to a {@link StartRefusedException}. Returns outages and other failures unchanged. */
    public static FanoutException toStartFailure(StoreContext storeContext, String role, FanoutException failure) {
        if (!(failure.getCause() instanceof SQLException sql) || SqlFailures.unavailable(sql)) {
            return failure;
        }
        if (SqlFailures.forbidden(sql)) {
            return refused(
                    storeContext,
                    role,
                    "a privilege in schema " + storeContext.schema().value(),
                    failure);
        }
        return new StartRefusedException("the store can't be opened: " + failure.getMessage(), failure);
    }

    private static StartRefusedException refused(
            StoreContext storeContext, String role, String missing, @Nullable Throwable cause) {
        String schema = storeContext.schema().value();
        return schemaNotPrepared(
                "role " + role + " lacks " + missing + ":",
                "grant it, or let a DBA run the script of PostgresStore.script() and make " + role
                        + " a member of " + schema + "_appender (append only) or " + schema + "_runner"
                        + " (or of the same roles under the prefix that the script was given)",
                cause);
    }
}
