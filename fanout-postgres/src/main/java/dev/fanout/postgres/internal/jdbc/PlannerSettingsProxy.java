// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import static dev.fanout.jdbc.internal.Proxies.forward;
import static dev.fanout.jdbc.internal.Proxies.newProxy;

import dev.fanout.jdbc.internal.MultiResults;
import java.lang.reflect.InvocationHandler;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.regex.Pattern;

/**
 * Gives the store's statements their default planner settings, so that no statement triggers JIT because its caller omitted them.
 *
 * <p>A query or data change that is prepared on the wrapped connection is sent behind {@code plan-per-call.sql}, in the same round trip
 * and transaction. The caller does not see the additional result. The settings end with the transaction, so this class must wrap only
 * connections whose transactions are the store's own.
 */
final class PlannerSettingsProxy {

    private static final String DEFAULTS = new Statements(new SchemaName("fanout")).get("jdbc/plan-per-call") + ";\n";

    /** The exempt statements call functions that apply their own settings. */
    private static final Pattern PLANNED = Pattern.compile(
            "/\\* fanout (?!(?:probe-outbox|probe-document-changes|poll-timers|publish-few|begin-publication) )"
                    + "[a-z-]+ \\*/ (select|with|insert|update|delete)\\b");

    private static final String OWN_SETTINGS = "set_config('jit'";

    private PlannerSettingsProxy() {}

    /** Wraps a connection for the duration of one step. */
    static Connection on(Connection connection) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (!method.getName().equals("prepareStatement") || !needsDefaults((String) arguments[0])) {
                return forward(connection, method, arguments);
            }
            return hidingFirstResult(connection.prepareStatement(DEFAULTS + arguments[0]));
        };
        return (Connection) newProxy(handler, Connection.class);
    }

    private static boolean needsDefaults(String sql) {
        return PLANNED.matcher(sql).lookingAt() && !sql.contains(OWN_SETTINGS);
    }

    private static PreparedStatement hidingFirstResult(PreparedStatement statement) {
        InvocationHandler handler = (proxy, method, arguments) -> switch (method.getName()) {
            case "execute" -> execute(statement);
            case "executeQuery" -> MultiResults.of(statement).skip(1).rows();
            case "executeUpdate" -> {
                execute(statement);
                yield statement.getUpdateCount();
            }
            case "executeLargeUpdate" -> {
                execute(statement);
                yield statement.getLargeUpdateCount();
            }
            default -> forward(statement, method, arguments);
        };
        return (PreparedStatement) newProxy(handler, PreparedStatement.class);
    }

    private static boolean execute(PreparedStatement statement) throws SQLException {
        statement.execute();
        return statement.getMoreResults();
    }
}
