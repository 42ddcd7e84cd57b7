// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.topology;

import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Gains;
import dev.fanout.postgres.internal.jdbc.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Adds {@link Gains} in the caller's transaction. */
record GainStatements(Statements statements) {

    void beforeFilter(Connection connection, Declaration.Child child) throws SQLException {
        add(connection, child.name(), Objects.requireNonNullElse(child.filter(), ""), false, false);
    }

    void beforeEntityTypes(Connection connection, int stream) throws SQLException {
        add(connection, null, null, false, false, stream);
    }

    void beforeSources(Connection connection, int[] streams) throws SQLException {
        add(connection, null, null, false, true, streams);
    }

    void startedAtTail(Connection connection, String child) throws SQLException {
        add(connection, child, null, true, true);
    }

    private void add(
            Connection connection,
            @Nullable String child,
            @Nullable String filter,
            boolean atTail,
            boolean addsRoots,
            int... streams)
            throws SQLException {
        statements
                .prepare(connection, "topology/add-gain")
                .set("child", child)
                .set("filter", filter)
                .set("at_tail", atTail)
                .set("adds_roots", addsRoots)
                .set("streams", streams)
                .run();
    }
}
