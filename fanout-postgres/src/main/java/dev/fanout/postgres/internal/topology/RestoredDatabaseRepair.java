// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.topology;

import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.postgres.SqlFailedException;
import dev.fanout.postgres.internal.jdbc.MissingPrivilegeErrors;
import dev.fanout.postgres.internal.jdbc.ServerInfo;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repairs what a restore or a copy leaves behind: sequences that are behind their data, and a template's identity. */
public record RestoredDatabaseRepair(StoreContext storeContext) {

    private static final Logger LOG = LoggerFactory.getLogger(RestoredDatabaseRepair.class);

    /** How many queue instances and rollup parts a routine check reads. All other sequences are checked exactly. */
    private static final int SAMPLE = 2_000;

    private static final String MAY_NOT_RAISE = "FO008";

    /** Runs when the store opens, before this process draws from any sequence. */
    public void prepare(ServerInfo serverInfo) {
        try {
            adoptAndCheck();
        } catch (SqlFailedException e) {
            throw MissingPrivilegeErrors.toStartFailure(storeContext, serverInfo.role(), e);
        }
    }

    private void adoptAndCheck() {
        storeContext.connectionRunner().transaction("checking the sequences", connection -> {
            storeContext
                    .prepare(connection, "jdbc/begin-open", "topology/adopt-copy")
                    .run();
            checkSequences(connection);
            return true;
        });
    }

    /** Raises the sequences that a routine check finds behind, in the connection's transaction. */
    void checkSequences(Connection connection) throws SQLException {
        raise(connection, SAMPLE);
    }

    /** Raises all sequences that are behind, in the connection's transaction. */
    void checkAllSequences(Connection connection) throws SQLException {
        raise(connection, null);
    }

    private void raise(Connection connection, @Nullable Integer sample) throws SQLException {
        try (PreparedStatement statement =
                connection.prepareStatement(storeContext.statements().get("topology/raise-sequences"))) {
            statement.setObject(1, sample, Types.INTEGER);
            List<String> raised = MultiResults.of(statement).all(row -> row.getString(1));
            if (!raised.isEmpty()) {
                LOG.warn(
                        "sequences={} were behind their data and have been raised; if the database was restored and"
                                + " its incarnation has not risen, call Fanout.restored()",
                        raised);
            }
        } catch (SQLException e) {
            if (MAY_NOT_RAISE.equals(e.getSQLState())) {
                throw new StartRefusedException(String.valueOf(e.getMessage()), e);
            }
            if (SqlFailures.lockConflict(e)) {
                throw new StoreUnavailableException(
                        "sequences are behind their data, and an open transaction prevents raising them: end"
                                + " long transactions that have appended",
                        e);
            }
            throw e;
        }
    }
}
