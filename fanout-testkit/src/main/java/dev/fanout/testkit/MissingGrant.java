// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Fanout;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.testkit.internal.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;

/** Explains why a runner cannot reset a schema or advance its time. Both need privileges that production must not have. */
final class MissingGrant {

    private static final String INSUFFICIENT_PRIVILEGE = "42501";

    private MissingGrant() {}

    static boolean caused(SQLException failure) {
        return INSUFFICIENT_PRIVILEGE.equals(failure.getSQLState());
    }

    /** Returns the reason and the remedy. Needs a transaction of its own, because the failed one answers no query. */
    static String describe(Fanout<?> fanout) {
        try {
            return EngineAccess.of(fanout).inQuietTransaction(tx -> {
                Connection connection = (Connection) tx;
                try (PreparedStatement query = connection.prepareStatement(Sql.named("build-grant"))) {
                    query.setArray(
                            1,
                            connection.createArrayOf(
                                    "text", StoredTimes.schemas(connection).toArray()));
                    try (ResultSet row = query.executeQuery()) {
                        row.next();
                        return "the tests' role lacks privileges that only tests need. In the test database, and never in"
                                + " production, run this as the schema's owner: " + row.getString(1);
                    }
                }
            });
        } catch (Exception failure) {
            throw new IllegalStateException("could not read the tests' role: " + failure.getMessage(), failure);
        }
    }
}
