// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import java.io.InputStream;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/** A prepared statement that knows the names of its parameters. The driver refuses to run it while one is unbound. */
public final class NamedStatement extends Parameters implements AutoCloseable {

    NamedStatement(PreparedStatement statement, List<Map<String, List<Integer>>> scopes) {
        super(statement, scopes);
    }

    /** Binds a stream. It can be read only once, so its name must occur once. */
    public void setStream(String name, InputStream bytes, int length) throws SQLException {
        statement.setBinaryStream(indexes(name).getFirst(), bytes, length);
    }

    public void setFetchSize(int rows) throws SQLException {
        statement.setFetchSize(rows);
    }

    public boolean execute() throws SQLException {
        return statement.execute();
    }

    public ResultSet executeQuery() throws SQLException {
        return statement.executeQuery();
    }

    public int executeUpdate() throws SQLException {
        return statement.executeUpdate();
    }

    /** Makes {@link #results} and the queries start behind the results of the opening statements. */
    public NamedStatement skipping(int results) {
        skipped = results;
        return this;
    }

    @Override
    public void close() throws SQLException {
        statement.close();
    }
}
