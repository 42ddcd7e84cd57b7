// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Sets the parameters of a statement one after another. */
public final class Parameters {

    private final PreparedStatement statement;
    private int bound;

    private Parameters(PreparedStatement statement) {
        this.statement = statement;
    }

    public static Parameters of(PreparedStatement statement) {
        return new Parameters(statement);
    }

    public Parameters add(int value) throws SQLException {
        statement.setInt(++bound, value);
        return this;
    }

    public Parameters add(long value) throws SQLException {
        statement.setLong(++bound, value);
        return this;
    }

    public Parameters add(boolean value) throws SQLException {
        statement.setBoolean(++bound, value);
        return this;
    }

    public Parameters add(@Nullable String value) throws SQLException {
        statement.setString(++bound, value);
        return this;
    }

    /** Sets diagnostic text, escaped where the database's encoding cannot hold it. */
    public Parameters addCause(@Nullable String cause) throws SQLException {
        return add(cause == null ? null : DiagnosticTextEscaper.escape(cause, statement.getConnection()));
    }

    /** As {@link #addCause}, for an array whose elements may be null. */
    public Parameters addCauses(String[] causes) throws SQLException {
        String[] escaped = causes.clone();
        for (int i = 0; i < escaped.length; i++) {
            if (escaped[i] != null) {
                escaped[i] = DiagnosticTextEscaper.escape(escaped[i], statement.getConnection());
            }
        }
        return add(escaped);
    }

    Parameters add(@Nullable UUID value) throws SQLException {
        statement.setObject(++bound, value, Types.OTHER);
        return this;
    }

    public Parameters add(int[] value) throws SQLException {
        statement.setObject(++bound, value);
        return this;
    }

    public Parameters add(String[] value) throws SQLException {
        statement.setObject(++bound, value);
        return this;
    }

    public Parameters add(boolean[] value) throws SQLException {
        statement.setObject(++bound, value);
        return this;
    }

    /** Returns the index of the next parameter, for code that binds it directly. */
    public int nextIndex() {
        return bound + 1;
    }

    /** Skips parameters that the caller has bound directly. */
    public void skip(int count) {
        bound += count;
    }

    public Parameters add(long[] value) throws SQLException {
        statement.setObject(++bound, value);
        return this;
    }
}
