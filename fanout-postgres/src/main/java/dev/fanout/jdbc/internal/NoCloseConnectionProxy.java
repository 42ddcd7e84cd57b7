// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import dev.fanout.FanoutException;
import dev.fanout.spi.Appends;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/**
 * Keeps a transaction open when application work closes its connection, as JDBI and MyBatis do. Unlike a delivery, the
 * work may end the transaction explicitly.
 *
 * <p>MyBatis calls {@code setAutoCommit(true)} before it closes, which would commit. That call therefore takes effect at
 * the next use of the connection, and {@code close()} cancels it. After a write, MyBatis also rolls back first.
 */
public final class NoCloseConnectionProxy implements InvocationHandler {

    private final Connection connection;
    private final boolean isReset;
    private @Nullable Statement lastStatement;
    private boolean autoCommitPending;
    private boolean rolledBack;
    private boolean closedAfterRollback;

    private NoCloseConnectionProxy(Connection connection, boolean isReset) {
        this.connection = connection;
        this.isReset = isReset;
    }

    /** Runs the work on a proxy. A projection's reset may roll back only a transaction that has failed or is empty. */
    public static <R> R run(Connection connection, boolean isReset, Appends.Work<Connection, R> work) throws Exception {
        NoCloseConnectionProxy handler = new NoCloseConnectionProxy(connection, isReset);
        // Without a pool, applications can cast the connection to the driver's interfaces.
        Class<?>[] type = {connection instanceof BaseConnection ? BaseConnection.class : Connection.class};
        R result = work.in(
                (Connection) Proxy.newProxyInstance(NoCloseConnectionProxy.class.getClassLoader(), type, handler));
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
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        // Other threads call isClosed(), so it must not count as a use.
        if (method.getDeclaringClass() == Object.class || name.equals("isClosed")) {
            return name.equals("equals") ? proxy == arguments[0] : forward(method, arguments);
        }
        if (name.equals("close")) {
            autoCommitPending = false;
            closedAfterRollback = rolledBack;
            return null;
        }
        requireUsable();
        // An open statement can run without another call of the connection, so it needs the new mode at once.
        if (name.equals("setAutoCommit")
                && (Boolean) arguments[0]
                && (lastStatement == null || lastStatement.isClosed())) {
            autoCommitPending = true;
            return null;
        }
        if (autoCommitPending) {
            autoCommitPending = false;
            connection.setAutoCommit(true);
        }
        if (name.equals("rollback") && method.getParameterCount() == 0) {
            beforeRollback();
        }
        return forward(method, arguments);
    }

    private @Nullable Object forward(Method method, Object[] arguments) throws Throwable {
        try {
            Object result = method.invoke(connection, arguments);
            if (result instanceof Statement statement) {
                lastStatement = statement;
            }
            return result;
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private void beforeRollback() throws SQLException {
        if (isReset
                && connection.isWrapperFor(BaseConnection.class)
                && connection.unwrap(BaseConnection.class).getTransactionState() == TransactionState.OPEN) {
            throw new SQLFeatureNotSupportedException("rollback() within a transactional projection's reset would keep"
                    + " the old rows: throw to roll it back, or use a savepoint");
        }
        rolledBack = true;
    }

    private void requireUsable() {
        if (closedAfterRollback) {
            throw new FanoutException("the work rolled back its transaction and closed the connection, as a MyBatis"
                    + " session does after a write: give MyBatis a ManagedTransactionFactory, or throw to roll back");
        }
    }
}
