// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.FanoutException;
import dev.fanout.Work;
import dev.fanout.jdbc.internal.OutsideTransactionConnectionSource;
import dev.fanout.jdbc.internal.ThreadTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Borrows a connection from the application's pool for one step at a time. Never holds two connections or keeps one
 * between steps, so a pool of size 1 is enough. Restores the autocommit mode and network timeout before returning a
 * connection. Thread-safe.
 */
public final class PooledConnectionRunner {

    private static final Logger LOG = LoggerFactory.getLogger(PooledConnectionRunner.class);

    /** The timeout for table scans: longer than any scan, but finite in case the network fails. */
    private static final Duration LONG_TIMEOUT = Duration.ofHours(1);

    private final OutsideTransactionConnectionSource source;
    private final Supplier<Duration> networkTimeout;
    private final CopyGuard copyGuard;

    /** Creates the sessions. {@code networkTimeout} supplies the network timeout for the engine's statements. */
    public PooledConnectionRunner(DataSource pool, Supplier<Duration> networkTimeout, CopyGuard copyGuard) {
        this.copyGuard = copyGuard;
        this.source = new OutsideTransactionConnectionSource(pool);
        this.networkTimeout = networkTimeout;
    }

    /** Borrows a connection that is outside any transaction of the application. The caller closes it. */
    public Connection borrow() throws SQLException {
        return source.borrow();
    }

    /** Work that runs on a borrowed connection. */
    @FunctionalInterface
    public interface Step<R, X extends Exception> {

        /**
         * Runs the work. The connection is valid only during the call. The caller translates any {@link SQLException}.
         */
        R on(Connection connection) throws SQLException, X;
    }

    /** Work on a connection that the engine and application code use in turn. */
    @FunctionalInterface
    public interface SharedStep<R, X extends Exception> {

        R on(Connection connection, NetworkTimeout limit) throws SQLException, X;
    }

    /** A {@link SharedStep} that may commit by itself. It disarms the cancel request before it does. */
    @FunctionalInterface
    public interface CommittingStep<R, X extends Exception> {

        R on(Connection connection, NetworkTimeout limit, BackendCancel cancel) throws SQLException, X;
    }

    /**
     * Runs a step in autocommit mode. Statements that are sent together commit together. If the driver's options do not
     * ensure that, the whole step runs in one explicit transaction, which costs a second round trip.
     *
     * @param what the operation, for error messages, such as "reading the log"
     */
    public <R, X extends Exception> R autocommit(String what, Step<R, X> step) throws X {
        return autocommit(what, networkTimeout.get(), step);
    }

    /** Runs a step in autocommit mode with a one-hour timeout, for administrative calls that scan whole tables. */
    public <R, X extends Exception> R withLongTimeout(String what, Step<R, X> step) throws X {
        return autocommit(what, LONG_TIMEOUT, step);
    }

    /**
     * Throws if the schema is being restored, copied or replicated. All later steps then fail until that has ended.
     *
     * @param refuse whether a copy without rows refuses the start, instead of counting as an outage
     */
    public void requireNoCopy(boolean refuse) {
        unguarded("checking for a restore", networkTimeout.get(), connection -> copyGuard.check(connection, refuse));
    }

    private void recheckCopy() {
        if (copyGuard.isSuspected()) {
            requireNoCopy(false);
        }
    }

    private <R, X extends Exception> R autocommit(String what, Duration timeout, Step<R, X> step) throws X {
        recheckCopy();
        return unguarded(what, timeout, step);
    }

    private <R, X extends Exception> R unguarded(String what, Duration timeout, Step<R, X> step) throws X {
        try (Connection connection = source.borrow()) {
            StandbyGuard.requirePrimary(connection);
            NetworkTimeout limit = new NetworkTimeout(connection, timeout);
            BackendCancel cancel = new BackendCancel(connection);
            boolean before = connection.getAutoCommit();
            limit.useForEngine();
            try {
                boolean implicit = limit.options().sendsChainsAtomically();
                connection.setAutoCommit(implicit);
                Connection planned = PlannerSettingsProxy.on(connection);
                return implicit ? step.on(planned) : committed(planned, step);
            } finally {
                restore(connection, before);
                limit.restore();
                cancel.cancelIfClosed();
            }
        } catch (SQLException e) {
            if (SqlFailures.missing(e)) {
                copyGuard.suspect(); // a restore drops the tables first
            }
            throw SqlFailures.of(what, e);
        }
    }

    private static <R, X extends Exception> R committed(Connection connection, Step<R, X> step) throws SQLException, X {
        try {
            R result = step.on(connection);
            connection.commit();
            return result;
        } catch (Throwable e) {
            rollback(connection, e);
            throw e;
        }
    }

    /**
     * Runs a step in a transaction and commits it, or rolls back if the step throws. The driver sends BEGIN with the
     * first statement. A step that must not depend on the pool's isolation and durability starts with {@code
     * begin-engine.sql}.
     */
    public <R, X extends Exception> R transaction(String what, Step<R, X> step) throws X {
        return this.<R, X>sharedTransaction(what, (connection, limit) -> {
            limit.useForEngine();
            R result = step.on(PlannerSettingsProxy.on(connection));
            // Committed here, as part of the step, so that a commit that times out is cancelled too.
            connection.commit();
            return result;
        });
    }

    /** Like {@link #transaction}, with a one-hour timeout for a step that scans whole tables. */
    public <R, X extends Exception> R longTransaction(String what, Step<R, X> step) throws X {
        return this.<R, X>sharedTransaction(what, (connection, limit) -> {
            limit.useForEngine(LONG_TIMEOUT);
            R result = step.on(PlannerSettingsProxy.on(connection));
            limit.useForEngine();
            connection.commit();
            return result;
        });
    }

    /**
     * Runs a transaction that includes application code, which may be slow. The step manages the network timeout, and
     * its last setting also applies to the commit.
     */
    public <R, X extends Exception> R sharedTransaction(String what, SharedStep<R, X> step) throws X {
        return this.<R, X>committing(what, (connection, limit, cancel) -> step.on(connection, limit));
    }

    /** Like {@link #sharedTransaction(String, SharedStep)}, for a step that may commit by itself. */
    public <R, X extends Exception> R committing(String what, CommittingStep<R, X> step) throws X {
        recheckCopy();
        return sharedTransaction(what, source::borrow, step);
    }

    private <R, X extends Exception> R sharedTransaction(
            String what, TimeLimitedConnector.Source from, CommittingStep<R, X> step) throws X {
        try (Connection connection = from.connect()) {
            StandbyGuard.requirePrimary(connection);
            NetworkTimeout limit = new NetworkTimeout(connection, networkTimeout.get());
            boolean before = connection.getAutoCommit();
            connection.setAutoCommit(false);
            try {
                // Never cancel the commit: that would expose the data before a synchronous standby has it.
                R result = cancelledIfAbandoned(connection, limit, step);
                connection.commit();
                return result;
            } catch (Throwable e) {
                limit.useForEngine();
                rollback(connection, e);
                throw e;
            } finally {
                restore(connection, before);
                limit.restore();
            }
        } catch (SQLException e) {
            throw SqlFailures.of(what, e);
        }
    }

    private static <R, X extends Exception> R cancelledIfAbandoned(
            Connection connection, NetworkTimeout limit, CommittingStep<R, X> step) throws SQLException, X {
        BackendCancel cancel = new BackendCancel(connection);
        ThreadTransaction transaction = new ThreadTransaction(() -> connection);
        try (transaction) {
            return step.on(connection, limit, cancel);
        } finally {
            cancel.cancelIfClosed();
        }
    }

    /**
     * Runs application work in a transaction and commits it. If the work throws, rolls back and rethrows the exception
     * unchanged, even an {@link SQLException}. Only failures to borrow or commit are translated.
     */
    public <R> R applicationTransaction(String what, Work<Connection, R> work) throws Exception {
        recheckCopy();
        try {
            return this.<R, RuntimeException>sharedTransaction(
                    what, source::borrowForApplication, (connection, limit, cancel) -> {
                        R result = wrapChecked(work, connection);
                        refuseIfFailed(connection);
                        return result;
                    });
        } catch (WrappedException e) {
            throw e.thrown;
        }
    }

    /**
     * Throws if the transaction is aborted. The driver would report a successful commit while the server rolls back.
     */
    public static void refuseIfFailed(Connection connection) throws SQLException {
        if (!connection.getAutoCommit() && isFailed(connection)) {
            throw new FanoutException(
                    "nothing was committed: a statement of the transaction failed, and the work continued"
                            + " and returned: propagate the exception, or roll back to a savepoint set before the statement");
        }
    }

    private static boolean isFailed(Connection connection) throws SQLException {
        if (connection.isWrapperFor(BaseConnection.class)) {
            return connection.unwrap(BaseConnection.class).getTransactionState() == TransactionState.FAILED;
        }
        return probeAborted(connection);
    }

    /**
     * Probes with a savepoint if a wrapper hides the driver's connection. {@code isValid} ignores aborted transactions.
     */
    private static boolean probeAborted(Connection connection) throws SQLException {
        try {
            connection.setSavepoint();
            return false;
        } catch (SQLException e) {
            if (SqlFailures.failedTransaction(e)) {
                return true;
            }
            throw e;
        }
    }

    private static <R> R wrapChecked(Work<Connection, R> work, Connection connection) {
        try {
            return work.in(connection);
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new WrappedException(e);
        }
    }

    /** Wraps a checked exception of the application, so that it bypasses the translation of driver exceptions. */
    private static final class WrappedException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        private final Exception thrown;

        private WrappedException(Exception thrown) {
            super(thrown);
            this.thrown = thrown;
        }
    }

    private static void rollback(Connection connection, Throwable cause) {
        try {
            connection.rollback();
        } catch (SQLException e) {
            cause.addSuppressed(e);
        }
    }

    /** Restores the autocommit mode. Ignores a broken connection, which the pool discards. */
    private static void restore(Connection connection, boolean autoCommit) {
        try {
            if (connection.getAutoCommit() != autoCommit) {
                connection.setAutoCommit(autoCommit);
            }
        } catch (SQLException broken) {
            LOG.debug("the autocommit mode of a broken connection cannot be restored", broken);
        }
    }
}
