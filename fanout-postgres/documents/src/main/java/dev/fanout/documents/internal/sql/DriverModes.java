// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sql;

import dev.fanout.jdbc.internal.MultiResults;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Callable;
import org.postgresql.jdbc.AutoSave;
import org.postgresql.jdbc.PgConnection;

/** Works around the driver options that change how statements reach the server. */
public final class DriverModes {

    private DriverModes() {}

    /**
     * Runs work without {@code prepareThreshold=-1}. With it, the driver describes chained statements first, which takes a
     * snapshot before SET TRANSACTION and mixes up the columns of their results.
     */
    public static <R> R withoutEarlyDescribe(Connection tx, Callable<R> work) throws Exception {
        if (!tx.isWrapperFor(PgConnection.class)) {
            return work.call();
        }
        PgConnection driver = tx.unwrap(PgConnection.class);
        int threshold = driver.getPrepareThreshold();
        boolean forceBinary = driver.getForceBinary();
        driver.setPrepareThreshold(threshold < 0 ? 1 : threshold);
        driver.setForceBinary(false);
        try {
            return work.call();
        } finally {
            driver.setPrepareThreshold(threshold);
            driver.setForceBinary(forceBinary);
        }
    }

    /** Runs SET TRANSACTION and the query after it. The former would fail after the savepoint of {@code autosave}. */
    public static <R> List<R> begin(Connection tx, String sql, MultiResults.Reader<R> mapper, Object... parameters)
            throws SQLException {
        if (!tx.isWrapperFor(PgConnection.class)) {
            return Sql.queryAfterCommand(tx, sql, mapper, parameters);
        }
        PgConnection driver = tx.unwrap(PgConnection.class);
        AutoSave autosave = driver.getAutosave();
        driver.setAutosave(AutoSave.NEVER);
        try {
            return Sql.queryAfterCommand(tx, sql, mapper, parameters);
        } finally {
            driver.setAutosave(autosave);
        }
    }

    /** Returns whether the driver writes parameters into the SQL, as with {@code preferQueryMode=simple}. */
    public static boolean inlinesParameters(Connection tx, Sql sql) throws SQLException {
        return !sql.column(tx, "echo-query", "").getFirst().contains("$1");
    }
}
