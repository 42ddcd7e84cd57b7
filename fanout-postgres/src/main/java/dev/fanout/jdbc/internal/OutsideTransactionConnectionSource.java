// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import dev.fanout.FanoutException;
import dev.fanout.internal.call.FanoutThread;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import javax.sql.DataSource;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Borrows connections that are not part of a transaction of the application. Thread-safe.
 *
 * <p>Some data sources, such as Spring's {@code TransactionAwareDataSourceProxy}, return the connection of the calling
 * thread's transaction. JDBC cannot distinguish that connection from one of a pool with {@code autoCommit=false}. So this class
 * returns any suspect connection unused and borrows again on a new thread, which has no transaction. The caller then uses that
 * second connection on its own thread. If the second connection is also in a transaction, the call is refused.
 *
 * <p>A JTA transaction is suspended instead: see {@link JtaSuspension}.
 */
public final class OutsideTransactionConnectionSource {

    private static final Logger LOG = LoggerFactory.getLogger(OutsideTransactionConnectionSource.class);

    private static final String HAS_WRITTEN =
            SqlFiles.read(SqlFiles.class, "/dev/fanout/postgres/sql/jdbc/has-written.sql");

    private final DataSource pool;

    /** HikariCP never shares a connection. Compared by name because HikariCP may be absent at run time. */
    private final boolean exclusive;

    /** Whether the data source has returned a connection in autocommit mode, which then is its default. */
    private volatile boolean autoCommitByDefault;

    public OutsideTransactionConnectionSource(DataSource pool) {
        this.pool = pool;
        this.exclusive = pool.getClass().getName().equals("com.zaxxer.hikari.HikariDataSource");
    }

    /** Borrows a connection for the store's own statements. */
    public Connection borrow() throws SQLException {
        // The engine's threads start no transactions of their own, and should not pay for a new thread per statement.
        return borrow(FanoutThread.isCurrent());
    }

    /**
     * Borrows a connection for the application's statements. Stays on the calling thread where it can, because a routing data
     * source chooses the database by thread-local state.
     */
    public Connection borrowForApplication() throws SQLException {
        return borrow(exclusive || !inSpringTransaction());
    }

    /** Like {@link #borrowForApplication}, but returns nothing if the only connection is inside a transaction. */
    public Optional<Connection> tryBorrowForApplication() throws SQLException {
        try {
            return Optional.of(borrowForApplication());
        } catch (FanoutException refused) {
            return Optional.empty();
        }
    }

    /** If {@code trustIdle}, an idle connection of a pool with {@code autoCommit=false} counts as free. */
    private Connection borrow(boolean trustIdle) throws SQLException {
        if (exclusive) {
            return pool.getConnection();
        }
        return JtaSuspension.inTransaction() ? borrowOutsideJta(trustIdle) : borrowFree(trustIdle);
    }

    private Connection borrowOutsideJta(boolean trustIdle) throws SQLException {
        try {
            // On this thread, Spring's proxy would keep the unenlisted connection for the application's later
            // statements.
            return JtaSuspension.borrow(() -> inSpringTransaction() ? borrowSecond(false) : borrowFree(trustIdle));
        } catch (SQLException e) {
            // Agroal's timeout has no type or SQL state of its own.
            throw String.valueOf(e.getMessage()).contains("acquisition timeout") ? poolExhausted(e) : e;
        }
    }

    private Connection borrowFree(boolean trustIdle) throws SQLException {
        Connection first = pool.getConnection();
        try {
            if (isFree(first, trustIdle)) {
                return first;
            }
        } catch (SQLException | RuntimeException e) {
            release(first);
            throw e;
        }
        release(first);
        return borrowSecond(!first.isClosed());
    }

    private Connection borrowSecond(boolean shared) throws SQLException {
        Connection second = borrowOnNewThread();
        try {
            refuseIfInTransaction(second, shared);
            return second;
        } catch (SQLException | RuntimeException e) {
            release(second);
            throw e;
        }
    }

    private boolean isFree(Connection connection, boolean trustIdle) throws SQLException {
        // Must come first: a lazy proxy reports the pool's default autocommit mode until it has fetched its target.
        boolean visible = connection.isWrapperFor(BaseConnection.class);
        if (visible && state(connection) != TransactionState.IDLE) {
            return false;
        }
        if (connection.getAutoCommit()) {
            autoCommitByDefault = true;
            return true;
        }
        return trustIdle && !autoCommitByDefault;
    }

    /**
     * A pool with {@code autoCommit=false} may leave its own validation query or initial SQL uncommitted. That transaction has
     * written nothing, and it is committed so that its session settings remain.
     */
    private void refuseIfInTransaction(Connection connection, boolean shared) throws SQLException {
        boolean visible = connection.isWrapperFor(BaseConnection.class);
        boolean autoCommit = connection.getAutoCommit();
        if (visible ? state(connection) == TransactionState.IDLE : autoCommit) {
            return;
        }
        boolean inApplicationTransaction = visible && (shared || autoCommit || autoCommitByDefault);
        if (inApplicationTransaction || hasWritten(connection)) {
            throw new FanoutException("the DataSource (" + pool.getClass().getName()
                    + ") returns only a connection that is inside a transaction of the application, and fanout will not"
                    + " commit or roll back that transaction: make this call outside the transaction, or give"
                    + " fanout a connection pool");
        }
        connection.commit();
    }

    static boolean hasWritten(Connection connection) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(HAS_WRITTEN);
                ResultSet row = statement.executeQuery()) {
            return row.next() && row.getBoolean(1);
        }
    }

    private static TransactionState state(Connection connection) throws SQLException {
        return connection.unwrap(BaseConnection.class).getTransactionState();
    }

    /** Waits as long as the data source does, like a direct call of {@code getConnection}. */
    private Connection borrowOnNewThread() throws SQLException {
        CompletableFuture<Connection> result = new CompletableFuture<>();
        Thread thread = FanoutThread.withoutThreadLocals(() -> fetch(result), "fanout-borrow");
        thread.setDaemon(true);
        thread.start();
        try {
            return result.get();
        } catch (InterruptedException e) {
            if (!result.cancel(false) && !result.isCompletedExceptionally()) {
                release(result.join());
            }
            thread.interrupt();
            Thread.currentThread().interrupt();
            throw new SQLTransientConnectionException("interrupted while waiting for a connection", "08001", e);
        } catch (ExecutionException e) {
            throw explained(e);
        }
    }

    private void fetch(CompletableFuture<Connection> result) {
        try {
            Connection connection = pool.getConnection();
            try {
                // Makes a lazy proxy fetch its target here. On the caller's thread it would join the transaction.
                connection.getMetaData();
            } catch (SQLException | RuntimeException e) {
                release(connection);
                throw e;
            }
            if (!result.complete(connection)) {
                release(connection);
            }
        } catch (SQLException | RuntimeException | Error e) {
            result.completeExceptionally(e);
        }
    }

    private static SQLException explained(ExecutionException failure) {
        if (failure.getCause() instanceof SQLTransientConnectionException timeout && timeout.getCause() == null) {
            return poolExhausted(timeout);
        }
        return failure.getCause() instanceof SQLException sql
                ? sql
                : new SQLException(
                        "borrowing a connection outside the calling thread's transaction failed: " + failure.getCause(),
                        failure.getCause());
    }

    private static SQLException poolExhausted(SQLException timeout) {
        SQLException explained = new SQLTransientConnectionException(
                timeout.getMessage() + " (a call inside a transaction of the application needs a second connection:"
                        + " enlarge the pool, or make the call outside the transaction)",
                timeout.getSQLState());
        explained.addSuppressed(timeout);
        return explained;
    }

    private static void release(Connection connection) {
        try {
            connection.close();
        } catch (SQLException e) {
            LOG.debug("an unused connection could not be returned to its data source", e);
        }
    }

    /** Uses reflection because Spring is optional. */
    private boolean inSpringTransaction() {
        try {
            ClassLoader loader = pool.getClass().getClassLoader();
            Class<?> proxy =
                    Class.forName("org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy", false, loader);
            Class<?> transactions = Class.forName(
                    "org.springframework.transaction.support.TransactionSynchronizationManager", true, loader);
            return Boolean.TRUE.equals(
                            transactions.getMethod("isActualTransactionActive").invoke(null))
                    && pool.isWrapperFor(proxy);
        } catch (ReflectiveOperationException | SQLException absent) {
            return false;
        }
    }
}
