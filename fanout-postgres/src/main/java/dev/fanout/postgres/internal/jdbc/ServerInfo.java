// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.problem.RefusalReason;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;

/**
 * Describes the server and the session's role at startup.
 *
 * @param version the numeric server version, such as 170011
 * @param displayVersion the server version for display
 * @param readOnly whether sessions are read-only
 * @param role the role that statements run as
 * @param hasSchema whether the schema exists
 * @param mayUse whether the role has USAGE on the schema
 * @param hasHistory whether the migration history table exists
 */
public record ServerInfo(
        int version,
        String displayVersion,
        boolean readOnly,
        String role,
        boolean hasSchema,
        boolean mayUse,
        boolean hasHistory) {

    private static final int MIN_VERSION = 150_000;

    public static ServerInfo read(StoreContext storeContext) {
        return storeContext.connectionRunner().autocommit("checking the server", connection -> {
            storeContext.channelNames(connection);
            return read(connection, storeContext.statements().get("jdbc/check-server"));
        });
    }

    private static ServerInfo read(Connection connection, String sql) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(sql);
                ResultSet row = query.executeQuery()) {
            row.next();
            refuseUnsupportedSettings(connection, row);
            return new ServerInfo(
                    row.getInt("version_num"),
                    row.getString("version"),
                    row.getBoolean("read_only"),
                    row.getString("role"),
                    row.getBoolean("has_schema"),
                    row.getBoolean("may_use"),
                    row.getBoolean("has_history"));
        }
    }

    private static void refuseUnsupportedSettings(Connection connection, ResultSet row) throws SQLException {
        if (connection.isReadOnly()) {
            throw RefusalReason.READ_ONLY.mark(StartRefusedException.of(
                    "the DataSource returns read-only connections, and the store writes:",
                    "remove readOnly=true from the JDBC URL and from the pool's settings"));
        }
        if (!row.getBoolean("array_nulls")) {
            throw StartRefusedException.of(
                    "array_nulls is off, so the server would read a null in an array parameter as the text NULL:",
                    "set array_nulls to on for this role or database");
        }
        // Only the first installation parses a string literal with a backslash.
        if (!row.getBoolean("standard_strings") && !row.getBoolean("has_history")) {
            throw StartRefusedException.of(
                    "standard_conforming_strings is off, and the schema cannot be installed that way:",
                    "set standard_conforming_strings to on for this role or database");
        }
    }

    /**
     * Checks that the server is supported, and returns this object.
     *
     * @throws StartRefusedException if the server is too old or read-only
     */
    public ServerInfo check() {
        if (version < MIN_VERSION) {
            throw StartRefusedException.of(
                    "PostgreSQL " + displayVersion + " is older than 15, the oldest supported:", "upgrade");
        }
        if (readOnly) {
            throw RefusalReason.READ_ONLY.mark(StartRefusedException.of(
                    "sessions of role " + role + " are read-only, and a store writes:",
                    "set default_transaction_read_only to off, and the pool's read-only flag"));
        }
        return this;
    }
}
