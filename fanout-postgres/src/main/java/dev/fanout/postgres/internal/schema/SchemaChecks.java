// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.schema;

import dev.fanout.StartRefusedException;
import dev.fanout.postgres.internal.jdbc.MissingPrivilegeErrors;
import dev.fanout.postgres.internal.jdbc.ServerInfo;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** Checks privileges and sequence settings at startup, because errors in either would only surface later. */
record SchemaChecks(StoreContext storeContext) {

    void check(ServerInfo serverInfo) {
        storeContext.connectionRunner().autocommit("checking the schema", connection -> {
            refuseIfAny(column(connection, "schema/missing-rights"), serverInfo);
            checkSequences(connection);
            return true;
        });
    }

    void checkRunner(ServerInfo serverInfo) {
        storeContext.connectionRunner().autocommit("checking the runner role's privileges", connection -> {
            refuseIfAny(column(connection, "schema/missing-runner-rights"), serverInfo);
            return true;
        });
    }

    private void refuseIfAny(List<String> missing, ServerInfo serverInfo) {
        if (!missing.isEmpty()) {
            throw MissingPrivilegeErrors.refused(
                    storeContext,
                    serverInfo.role(),
                    String.join(", ", missing) + " in schema "
                            + storeContext.schema().value());
        }
    }

    private void checkSequences(Connection connection) throws SQLException {
        List<String> misconfigured = column(connection, "schema/misconfigured-sequences");
        if (!misconfigured.isEmpty()) {
            throw StartRefusedException.of(
                    "sequences of schema "
                            + storeContext.schema().value()
                            + " must have CACHE 1, INCREMENT 1 and NO CYCLE, or the order of ids"
                            + " would no longer be the order of commits; but: " + String.join(", ", misconfigured)
                            + ".",
                    "Use ALTER SEQUENCE .. CACHE 1 INCREMENT 1 NO CYCLE, and open again");
        }
    }

    List<String> column(Connection connection, String statement) throws SQLException {
        return storeContext.prepare(connection, statement).query(row -> row.getString(1));
    }
}
