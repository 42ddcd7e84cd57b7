// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import static dev.fanout.jdbc.internal.Proxies.forward;
import static dev.fanout.jdbc.internal.Proxies.newProxy;

import dev.fanout.FanoutException;
import dev.fanout.Work;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGStatement;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/**
 * Keeps a transaction open when a projection's reset closes its connection, as JDBI and MyBatis do. Unlike a delivery, the
 * reset may end the transaction explicitly.
 *
 * <p>MyBatis calls {@code setAutoCommit(true)} before it closes, which would commit. That call therefore takes effect at
 * the next use of the connection, and {@code close()} cancels it. After a write, MyBatis also rolls back first.
 */
public final class NoCloseConnectionProxy implements InvocationHandler {

    private final Connection connection;
    private boolean autoCommitPending;
    private boolean rolledBack;
    private boolean closedAfterRollback;

    private NoCloseConnectionProxy(Connection connection) {
        this.connection = connection;
    }

    /** Runs a reset on a proxy. It may roll back only a transaction that has failed or has written nothing. */
    public static <R> R run(Connection connection, Work<Connection, R> work) throws Exception {
        NoCloseConnectionProxy handler = new NoCloseConnectionProxy(connection);
        // Without a pool, applications can cast the connection to the driver's interfaces.
        Class<?> type = connection instanceof BaseConnection ? BaseConnection.class : Connection.class;
        R result = work.in((Connection) newProxy(handler, type));
        handler.requireUsable();
        return result;
    }

    /** Returns the connection behind such a proxy, or else the argument. */
    public static Connection target(Connection tx) {
        return Proxy.isProxyClass(tx.getClass())
                        && Proxy.getInvocationHandler(tx) instanceof NoCloseConnectionProxy lent
                ? target(lent.connection)
                : tx;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // identity is meant
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        // Other threads call isClosed(), so it must not count as a use.
        if (method.getDeclaringClass() == Object.class || name.equals("isClosed")) {
            return name.equals("equals") ? proxy == arguments[0] : forward(connection, method, arguments);
        }
        if (name.equals("close")) {
            autoCommitPending = false;
            closedAfterRollback = rolledBack;
            return null;
        }
        if (name.equals("setAutoCommit") && (Boolean) arguments[0]) {
            autoCommitPending = true;
            return null;
        }
        beforeUse();
        if (name.equals("rollback") && method.getParameterCount() == 0) {
            beforeRollback();
        }
        Object result = forward(connection, method, arguments);
        return result instanceof Statement statement ? wrap(statement, method.getReturnType(), proxy) : result;
    }

    @SuppressWarnings("ReferenceEquality") // identity is meant
    private Object wrap(Statement statement, Class<?> type, Object owner) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.getName().startsWith("execute")) {
                beforeUse();
            }
            return switch (method.getName()) {
                case "getConnection" -> owner;
                case "equals" -> proxy == arguments[0];
                default -> forward(statement, method, arguments);
            };
        };
        return statement instanceof PGStatement ? newProxy(handler, type, PGStatement.class) : newProxy(handler, type);
    }

    private void beforeUse() throws SQLException {
        requireUsable();
        if (autoCommitPending) {
            autoCommitPending = false;
            connection.setAutoCommit(true);
        }
    }

    private void beforeRollback() throws SQLException {
        if (connection.isWrapperFor(BaseConnection.class)
                && connection.unwrap(BaseConnection.class).getTransactionState() == TransactionState.OPEN
                && OutsideTransactionConnectionSource.hasWritten(connection)) {
            throw new SQLFeatureNotSupportedException("rollback() within a transactional projection's reset would keep"
                    + " the old rows: throw to roll it back, or use a savepoint");
        }
        rolledBack = true;
    }

    private void requireUsable() {
        if (closedAfterRollback) {
            throw new FanoutException("the reset rolled back its transaction and closed the connection, as a MyBatis"
                    + " session does after a write: give MyBatis a ManagedTransactionFactory, or throw to roll back");
        }
    }
}
