// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.postgresql.jdbc.AutoSave;
import org.postgresql.jdbc.PgConnection;

/** Works around the driver options that change how statements reach the server. */
public final class DriverModes {

    private DriverModes() {}

    /**
     * Runs SET TRANSACTION and the query after it. The former would fail after the savepoint of {@code autosave}, and
     * with {@code prepareThreshold=-1}, which takes a snapshot by describing the query first.
     */
    public static <R> List<R> begin(Connection tx, String sql, Sql.Row<R> mapper, Object... parameters)
            throws SQLException {
        if (!tx.isWrapperFor(PgConnection.class)) {
            return Sql.queryAfterCommand(tx, sql, mapper, parameters);
        }
        PgConnection driver = tx.unwrap(PgConnection.class);
        AutoSave autosave = driver.getAutosave();
        int threshold = driver.getPrepareThreshold();
        boolean forceBinary = driver.getForceBinary();
        driver.setAutosave(AutoSave.NEVER);
        driver.setPrepareThreshold(threshold < 0 ? 1 : threshold);
        driver.setForceBinary(false);
        try {
            return Sql.queryAfterCommand(tx, sql, mapper, parameters);
        } finally {
            driver.setAutosave(autosave);
            driver.setPrepareThreshold(threshold);
            driver.setForceBinary(forceBinary);
        }
    }

    /** Returns whether the driver writes parameters into the SQL, as with {@code preferQueryMode=simple}. */
    public static boolean inlinesParameters(Connection tx, Sql sql) throws SQLException {
        return !Sql.texts(tx, sql.get("echo-query"), "").get(0).contains("$1");
    }
}
