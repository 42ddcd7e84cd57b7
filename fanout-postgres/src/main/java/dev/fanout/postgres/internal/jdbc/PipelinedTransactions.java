// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.StaleStateException;
import dev.fanout.postgres.internal.jdbc.StoreContext.Call;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Runs an engine transaction in one round trip, including BEGIN and COMMIT, usually under a lease. Thread-safe.
 *
 * <p>The statements are concatenated. In autocommit mode the driver sends a single Sync after the last one, so the
 * server runs them as one implicit transaction and commits unless one fails. Preconditions are therefore checked by
 * statements that raise an error ({@code assert-lease.sql}, {@code assert-tails.sql}), and this class maps their
 * SQLStates to exceptions. An owner that stalls after sending holds no locks.
 *
 * <p>An implicit transaction uses the session's defaults. If these are read-only or not READ COMMITTED, {@code
 * begin-step.sql} fails before anything is written. That pipeline and all later ones then use an explicit transaction,
 * which costs a second round trip.
 */
public final class PipelinedTransactions {

    /** The statements of one transaction. */
    @FunctionalInterface
    public interface Pipeline<R> {

        /**
         * Sends the statements and reads their results.
         *
         * @param opening the name of the statement that MUST come first
         * @param openingResults the number of results that the opening statement returns
         */
        R on(Connection connection, String opening, int openingResults) throws SQLException;
    }

    private final StoreContext context;
    private volatile boolean explicit;

    public PipelinedTransactions(StoreContext context) {
        this.context = context;
    }

    /** Runs statements after the opening one, as {@link StoreContext#engineTransaction} does. */
    public <R> R call(String what, List<String> names, Call<R> work) {
        return run(what, pipeline(names, work));
    }

    public <R> R call(String what, Lease lease, List<String> names, Call<R> work) {
        return run(what, lease, pipeline(names, work));
    }

    public <R> Pipeline<R> pipeline(List<String> names, Call<R> work) {
        return (connection, opening, openingResults) ->
                context.callInEngine(connection, openingResults, work, StoreContext.prepend(opening, names));
    }

    public <R> R run(String what, Lease lease, Pipeline<R> pipeline) {
        return run(
                what,
                (connection, opening, openingResults) ->
                        translateFailures(lease, () -> pipeline.on(connection, opening, openingResults)));
    }

    /** Runs a pipeline that needs no lease. */
    public <R> R run(String what, Pipeline<R> pipeline) {
        PooledConnectionRunner connectionRunner = context.connectionRunner();
        if (!explicit) {
            try {
                return connectionRunner.autocommit(what, connection -> implicit(pipeline, connection));
            } catch (UnsuitableDefaults refused) {
                explicit = true;
            }
        }
        return connectionRunner.transaction(what, connection -> pipeline.on(connection, "jdbc/begin-engine", 2));
    }

    private static <R> R implicit(Pipeline<R> pipeline, Connection connection) throws SQLException {
        try {
            return pipeline.on(connection, "jdbc/begin-step", 1);
        } catch (SQLException e) {
            if (SqlFailures.unsuitableDefaults(e)) {
                throw new UnsuitableDefaults(e);
            }
            throw e;
        }
    }

    /** Runs statements, and turns their failed preconditions into the store's exceptions. */
    public static <R> R translateFailures(Lease lease, SqlCall<R> pipeline) throws SQLException {
        try {
            return pipeline.call();
        } catch (SQLException e) {
            SqlFailures.throwIfFenced(e, lease);
            if (SqlFailures.lostCommits(e)) {
                throw new StaleStateException(String.valueOf(e.getMessage()));
            }
            throw SqlFailures.ofReading("reading the result for " + lease.resource(), e);
        }
    }

    /** Sends statements. */
    @FunctionalInterface
    public interface SqlCall<R> {
        R call() throws SQLException;
    }

    /** Signals that the session's defaults are unsuitable for an implicit transaction. */
    private static final class UnsuitableDefaults extends RuntimeException {

        private static final long serialVersionUID = 1L;

        private UnsuitableDefaults(SQLException refusal) {
            super(refusal);
        }
    }
}
