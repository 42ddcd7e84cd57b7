// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.FanoutException;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.rebuild.TableSet.Table;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Creates and drops the schemas that hold the copies of a handler's tables. The copies get the owners and privileges of their
 * tables, so that the application's other logins can use them, and a backup can read them.
 *
 * @param prefix the start of these schemas' names
 */
record CopySchemas(StoreContext context, String prefix) {

    /** A row of {@code find-other-owner.sql}. */
    private record OtherOwner(String owner, String login, boolean usable) {}

    /** Creates the empty copies. Their schema stays in the transaction's search_path, so the caller MUST NOT resolve names again. */
    void create(Connection connection, TableSet set) throws SQLException {
        List<String> definitions = statements(connection, "copies/list-definitions", set);
        TableSet.execute(connection, "create schema " + set.schema());
        TableSet.execute(
                connection,
                "select set_config('search_path', '" + set.schema() + ", ' || current_setting('search_path'), true)");
        execute(connection, definitions);
        execute(connection, statements(connection, "copies/list-owners", set));
        copyPrivileges(connection, set);
    }

    /** Brings the copies' privileges up to date with those of their tables, if this role may change them. */
    void copyPrivileges(Connection connection, TableSet set) throws SQLException {
        execute(connection, statements(connection, "copies/list-grants", set));
    }

    private List<String> statements(Connection connection, String query, TableSet set) throws SQLException {
        try (NamedStatement call = context.prepare(connection, query)) {
            call.set("copies", set.schema()).setTexts("tables", set.tables(), Table::live);
            return call.results().all(row -> row.getString(1));
        }
    }

    private static void execute(Connection connection, List<String> statements) throws SQLException {
        for (String statement : statements) {
            TableSet.execute(connection, statement);
        }
    }

    /** Returns why this role cannot use the copies, to follow the words "the new generation". */
    Optional<String> accessRefusal(Connection connection, String schema) throws SQLException {
        return otherOwner(connection, schema)
                .filter(other -> !other.usable())
                .map(other -> "belongs to the role " + other.owner() + ", and the role " + other.login()
                        + " cannot use it (make every login of the application a member of the tables' owner)");
    }

    /** Drops the copies of every rebuild that was cancelled, has ended, or no longer exists. */
    void dropAbandoned(Connection connection, String child) throws SQLException {
        List<String> unused = context.prepare(connection, "copies/list-abandoned")
                .set("prefix", prefix)
                .set("child", child)
                .query(row -> row.getString(1));
        for (String schema : unused) {
            drop(connection, schema);
        }
    }

    void drop(Connection connection, String schema) throws SQLException {
        Optional<OtherOwner> other = otherOwner(connection, schema);
        if (other.isPresent()) {
            throw new FanoutException("the role " + other.get().login()
                    + " cannot drop the unused copies. The live tables" + " are not affected. Run `drop schema "
                    + schema + " cascade` as the role " + other.get().owner());
        }
        TableSet.execute(connection, "drop schema if exists " + schema + " cascade");
    }

    private Optional<OtherOwner> otherOwner(Connection connection, String schema) throws SQLException {
        return context.prepare(connection, "copies/find-other-owner")
                .set("copies", schema)
                .queryFirst(row -> new OtherOwner(row.getString(1), row.getString(2), row.getBoolean(3)));
    }
}
