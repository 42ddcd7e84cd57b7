// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.HandlerTimeoutException;
import dev.fanout.postgres.DeliveryInterceptor;
import dev.fanout.postgres.SqlFailedException;
import dev.fanout.postgres.internal.jdbc.BackendCancel;
import dev.fanout.postgres.internal.jdbc.MultiResults;
import dev.fanout.postgres.internal.jdbc.NetworkTimeout;
import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.postgres.internal.jdbc.Sessions;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Appends;
import dev.fanout.spi.Cursors;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.ForgottenException;
import dev.fanout.spi.Layout.Attachment;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Cursors and gates, as ledgers: a step inserts the new row and removes the one that it replaces, and the highest counts. A row
 * updated in place would grow a chain of dead versions under its key for as long as any old snapshot is held; a reader of a
 * ledger's head comes upon the newest row first.
 *
 * <p>The usual step, which moves the cursor and gates, is one round trip, and shares its commit with those of other children that
 * come at the same time ({@link CheckpointBatcher}). Any other is a transaction of two round trips ({@link AdvanceCall}): the first
 * carries BEGIN and all statements, whose answers are judged; the second is COMMIT, or ROLLBACK. Both go by the same statement,
 * which refuses:
 * <ul>
 *   <li><i>stale</i>: another owns the child's partition, or the epoch is over ({@link FencedException});
 *   <li><i>forgotten</i>: the ledger's head is not where the step begins, or the log does not hold the step's last record as it
 *       was delivered ({@link ForgottenException}): an asynchronous commit was lost, or another process wrote meanwhile.
 * </ul>
 *
 * <p>Invariants: within an attachment the head only grows, since a step compares the head with where it begins. Gates and cursor
 * are never there without each other. Each attachment has numbers of its own, so that nothing of one epoch is read in another.
 *
 * <p>Steps do not wait for the disk. What is lost then is a suffix of them, the events are delivered again, and the gates
 * that were lost with the cursor let them through; a transactional child's own rows were written by the same transactions, and
 * are lost with them. The exception is a delivery that appended events: it commits synchronously ({@code end-delivery.sql}).
 */
public final class PostgresCursors implements Cursors<Connection> {

    private final StoreContext storeContext;
    private final Sessions sessions;
    private final Statements statements;
    private final CheckpointBatcher usual;
    private final DeliveryPermits deliveryPermits;
    private final @Nullable DeliveryInterceptor interceptor;

    /**
     * Makes the cursors.
     *
     * @param storeContext the shared parts of the store
     * @param deliveries how many transactional deliveries may hold a connection at a time
     */
    public PostgresCursors(StoreContext storeContext, int deliveries) {
        this(storeContext, deliveries, null);
    }

    /**
     * Makes the cursors with an interceptor.
     *
     * @param storeContext the shared parts of the store
     * @param deliveries how many transactional deliveries may hold a connection at a time
     * @param interceptor wraps the transactions of transactional projections, or null
     */
    public PostgresCursors(StoreContext storeContext, int deliveries, @Nullable DeliveryInterceptor interceptor) {
        this.interceptor = interceptor;
        this.storeContext = storeContext;
        this.sessions = storeContext.sessions();
        this.statements = storeContext.statements();
        this.usual = new CheckpointBatcher(storeContext);
        this.deliveryPermits = new DeliveryPermits(deliveries);
    }

    @Override
    public Cursor cursor(Attachment attachment, int partition) {
        return sessions.autocommit("reading a cursor", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(statements.get("cursor/read-cursor"))) {
                Parameters.of(statement).add(attachment.no()).add(partition);
                try (ResultSet row = statement.executeQuery()) {
                    return row.next() ? cursor(row) : Cursor.START;
                }
            }
        });
    }

    private static Cursor cursor(ResultSet row) throws SQLException {
        Counts counts = new Counts(
                row.getLong(3),
                row.getLong(4),
                row.getLong(5),
                row.getLong(6),
                row.getLong(7),
                row.getLong(8),
                row.getLong(9));
        return new Cursor(row.getLong(1), row.getLong(2), counts);
    }

    @Override
    public Map<Long, Gate> gates(Attachment attachment, Collection<Long> entities) {
        if (entities.isEmpty()) {
            return Map.of();
        }
        long[] numbers = entities.stream().mapToLong(Long::longValue).toArray();
        return sessions.autocommit("reading gates", connection -> {
            try (PreparedStatement statement =
                    connection.prepareStatement(statements.chain("jdbc/plan-by-index", "cursor/read-gates"))) {
                Parameters.of(statement).add(numbers).add(attachment.no()).add(attachment.no());
                try (ResultSet rows = MultiResults.of(statement).skip(1).rows()) {
                    return gates(rows);
                }
            }
        });
    }

    private static Map<Long, Gate> gates(ResultSet rows) throws SQLException {
        Map<Long, Gate> gates = new HashMap<>();
        while (rows.next()) {
            gates.put(rows.getLong(1), new Gate(rows.getLong(2), rows.getBoolean(3)));
        }
        return gates;
    }

    @Override
    public Earlier earlier(Attachment attachment, int partition, Collection<Long> entities) {
        long[] numbers = entities.stream().mapToLong(Long::longValue).toArray();
        return sessions.autocommit("reading gates of before", connection -> {
            String sql = statements.chain("jdbc/plan-by-index", "cursor/read-earlier");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                Parameters.of(statement).add(numbers).add(attachment.no()).add(partition);
                try (ResultSet rows = MultiResults.of(statement).skip(1).rows()) {
                    return earlier(rows);
                }
            }
        });
    }

    private static Earlier earlier(ResultSet rows) throws SQLException {
        long until = 0;
        Map<Long, Long> versions = new HashMap<>();
        while (rows.next()) {
            until = Math.max(until, rows.getLong(1));
            long entity = rows.getLong(2);
            if (!rows.wasNull()) {
                versions.merge(entity, rows.getLong(3), Math::max);
            }
        }
        return new Earlier(until, versions);
    }

    @Override
    public void delivered(Attachment attachment, Map<Long, Long> versions) {
        List<Long> entities = List.copyOf(versions.keySet());
        sessions.autocommit("noting what was delivered", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(statements.get("cursor/note-delivered"))) {
                Parameters.of(statement)
                        .add(attachment.no())
                        .add(entities.stream().mapToLong(Long::longValue).toArray())
                        .add(entities.stream().mapToLong(versions::get).toArray())
                        .add(attachment.no());
                return statement.executeUpdate();
            }
        });
    }

    @Override
    public void advance(Advance advance) {
        if (CheckpointBatcher.isUsual(advance)) {
            usual.write(advance);
            return;
        }
        if (!advance.forwarded().isEmpty()) {
            // asked for now, if ever: within the transaction it would come before the isolation is set
            storeContext.channelNames();
        }
        sessions.transaction("advancing " + advance.attachment().child(), connection -> {
            new AdvanceCall(storeContext, advance)
                    .run(connection, "jdbc/begin-engine", List.of(storeContext.idleTimeout()), 2);
            return advance;
        });
    }

    @Override
    public boolean advance(String child, Delivery<Connection> delivery) throws Exception {
        deliveryPermits.take(child);
        try {
            return sessions.<Boolean, Exception>committing(
                    "delivering", (connection, limit, cancel) -> deliver(connection, limit, cancel, delivery));
        } catch (Failed failed) {
            throw failed.asThrown();
        } catch (Nothing nothing) {
            return false;
        } finally {
            deliveryPermits.end(child);
        }
    }

    @Override
    public Duration patience(Connection tx) {
        return ((GuardedConnection) tx).idleTimer().patience();
    }

    private boolean deliver(
            Connection connection, NetworkTimeout limit, BackendCancel cancel, Delivery<Connection> delivery)
            throws Exception {
        limit.set();
        try (PreparedStatement begin = connection.prepareStatement(statements.get("cursor/begin-delivery"))) {
            Parameters.of(begin).add(storeContext.idleTimeout());
            begin.execute();
        }
        limit.lend(storeContext.settings().handlerTimeout());
        IdleTimer idleTimer = new IdleTimer(storeContext.idleLimit());
        if (interceptor == null) {
            writeCheckpoint(
                    connection, limit, idleTimer, applied(new GuardedConnection(connection, idleTimer), delivery));
            return true;
        }
        InterceptedTransaction.Steps steps = new InterceptedTransaction.Steps() {
            private @Nullable Advance advance;

            @Override
            public void work(GuardedConnection tx) throws Failed, Nothing {
                advance = applied(tx, delivery);
            }

            @Override
            public void beforeCommit() {
                writeCheckpoint(connection, limit, idleTimer, Objects.requireNonNull(advance));
                // Cancelling the commit would expose the data before a synchronous standby has it.
                cancel.disarm();
            }

            @Override
            public void afterCommit() {
                limit.lend(storeContext.settings().handlerTimeout());
            }
        };
        new InterceptedTransaction(connection, idleTimer, steps)
                .run(interceptor, lost -> judged(lost, true, idleTimer.isOver()));
        return true;
    }

    private void writeCheckpoint(Connection connection, NetworkTimeout limit, IdleTimer idleTimer, Advance advance) {
        boolean isGone = false;
        boolean isOver = idleTimer.isOver();
        try {
            isGone = connection.isClosed();
            limit.set();
            new AdvanceCall(storeContext, advance)
                    .run(connection, "cursor/end-delivery", List.of(storeContext.idleTimeout()), 1);
        } catch (SQLException e) {
            throw judged(e, isGone, isOver);
        }
    }

    /**
     * Runs the reset of a transactional projection through the interceptor, and commits it.
     *
     * @param reset empties the projection's tables
     * @throws Exception what the reset threw
     */
    public void reset(Appends.Work<Connection, ?> reset) throws Exception {
        if (interceptor == null) {
            sessions.lend("running a transaction", reset);
            return;
        }
        String what = "resetting a projection";
        sessions.<Boolean, Exception>committing(what, (connection, limit, cancel) -> {
            InterceptedTransaction.Steps steps = new InterceptedTransaction.Steps() {
                @Override
                public void work(GuardedConnection tx) throws Exception {
                    reset.in(tx);
                }

                @Override
                public void beforeCommit() {
                    try {
                        Sessions.refuseIfFailed(connection);
                    } catch (SQLException e) {
                        throw SqlFailures.of(what, e);
                    }
                    cancel.disarm();
                }
            };
            new InterceptedTransaction(connection, new IdleTimer(storeContext.idleLimit()), steps)
                    .run(interceptor, lost -> SqlFailures.of(what, lost));
            return true;
        });
    }

    /** A connection that the delivery itself has lost says nothing of the database. */
    private RuntimeException judged(SQLException failure, boolean isGone, boolean isOver) {
        if (SqlFailures.otherTransaction(failure)) {
            return new FanoutException(
                    "the projection ended the transaction that it was given, by SQL; what it did before that may stay, and is done"
                            + " again: send no COMMIT or ROLLBACK, use savepoints",
                    failure);
        }
        if (SqlFailures.unavailable(failure) && isOver) {
            return HandlerTimeoutException.idle(storeContext.idleLimit(), failure);
        }
        return isGone || SqlFailures.sessionEnded(failure)
                ? new SqlFailedException("the connection was lost while the projection had it", failure)
                : SqlFailures.of("delivering", failure);
    }

    private static Advance applied(GuardedConnection lent, Delivery<Connection> delivery) throws Failed, Nothing {
        Advance advance;
        try {
            advance = delivery.in(lent);
        } catch (Exception e) {
            throw new Failed(e);
        }
        if (advance == null) {
            throw new Nothing();
        }
        return advance;
    }

    @Override
    public Gate gate(Attachment attachment, EntityRef entity) {
        return sessions.autocommit("reading a gate", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(statements.get("cursor/read-gate"))) {
                Parameters.of(statement)
                        .add(attachment.no())
                        .add(attachment.no())
                        .add(entity.tenant())
                        .add(entity.type())
                        .add(entity.id())
                        .add(attachment.no());
                try (ResultSet row = statement.executeQuery()) {
                    return row.next() ? new Gate(row.getLong(1), row.getBoolean(2)) : Gate.OPEN;
                }
            }
        });
    }

    /** Carries what a delivery threw past the mapping of the driver's exceptions, which is not for the application's. */
    private static final class Failed extends Exception {
        private static final long serialVersionUID = 1L;
        private final Exception thrown;

        Failed(Exception thrown) {
            super(thrown);
            this.thrown = thrown;
        }

        Exception asThrown() {
            return thrown instanceof SQLException sql && SqlFailures.unavailable(sql)
                    ? SqlFailures.of("delivering", sql)
                    : thrown;
        }
    }

    /** A delivery that wrote nothing that should stay. */
    private static final class Nothing extends Exception {
        private static final long serialVersionUID = 1L;
    }
}
