// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.FanoutException;
import dev.fanout.Rebuild;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.rebuild.PostgresTableCopies.State;
import dev.fanout.postgres.internal.rebuild.SwitchAttempts.LockHolder;
import dev.fanout.postgres.internal.rebuild.TableSet.Counts;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Locks a handler's tables and replaces their rows, in one attempt to switch. Not thread-safe. */
final class TableSwitch {

    /** Exceeds the default {@code deadlock_timeout}, after which PostgreSQL cancels an autovacuum that is in the way. */
    static final Duration LOCK_TIMEOUT = Duration.ofSeconds(3);

    /** The handler queues behind a request for an exclusive lock, so that waits only briefly for another session. */
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(500);

    /**
     * Later attempts wait for {@link #LOCK_TIMEOUT}, because overlapping transactions may never all end within the short timeout.
     * A pause of several seconds follows each of them, in which the handler catches up.
     */
    private static final int SHORT_ATTEMPTS = 3;

    private static final Duration FURTHER_TABLE_TIMEOUT = Duration.ofMillis(50);
    private static final int LOCK_ROUNDS = 8;

    private final StoreContext context;
    private final Connection connection;
    private final State state;
    private final TableSet set;

    /** Whether a count has shown that only the rows of pending events are missing. */
    private boolean counted;

    private List<Long> deleted = List.of();
    private List<Long> inserted = List.of();

    /** Rolls back an attempt in which nothing has failed. */
    static final class Abandoned extends FanoutException {
        private static final long serialVersionUID = 1L;

        enum Reason {
            LACKS_EVENTS,
            COPIES_BEHIND,
            LOSES_ROWS
        }

        final Reason reason;

        Abandoned(Reason reason, String why) {
            super(why);
            this.reason = reason;
        }
    }

    TableSwitch(StoreContext context, Connection connection, State state, TableSet set) {
        this.context = context;
        this.connection = connection;
        this.state = state;
        this.set = set;
    }

    State state() {
        return state;
    }

    Counts replaced() {
        return new Counts(deleted, inserted);
    }

    /** Stops the handler's writes, but no plain reader. */
    void lockLiveTables() throws SQLException {
        lockExclusively(set.liveNames());
    }

    /**
     * A delivery that holds one table may wait for another that this transaction has locked. So only the first table gets a real wait.
     * If a further one is busy, the next round releases all and begins with that. If deliveries use the tables in every order, the last
     * round waits until PostgreSQL has rolled back those in the way.
     */
    private void lockExclusively(List<String> names) throws SQLException {
        List<String> order = new ArrayList<>(names);
        for (int round = 1; ; round++) {
            boolean onlyDeliveries = new SwitchAttempts(context)
                    .lockHolders(connection, state).stream().allMatch(LockHolder::delivers);
            Duration timeout =
                    onlyDeliveries || state.switchAttempts() >= SHORT_ATTEMPTS ? LOCK_TIMEOUT : SHORT_TIMEOUT;
            Savepoint unlocked = connection.setSavepoint();
            int at = 0;
            try {
                for (; at < order.size(); at++) {
                    boolean waits = at == 0 || round == LOCK_ROUNDS;
                    TableSet.lock(
                            connection, List.of(order.get(at)), "exclusive", waits ? timeout : FURTHER_TABLE_TIMEOUT);
                }
                TableSet.lock(connection, List.of(), "exclusive", LOCK_TIMEOUT);
                connection.releaseSavepoint(unlocked);
                return;
            } catch (SQLException failure) {
                if (!SqlFailures.lockConflict(failure) || at == 0 || round == LOCK_ROUNDS) {
                    throw failure;
                }
                connection.rollback(unlocked);
                Collections.rotate(order.subList(0, at + 1), 1);
            }
        }
    }

    /**
     * Counts first if rows may be missing, which costs far less than a replacement that is rolled back. It must also do so if the live
     * tables are ahead of the copies, because only the rows themselves show which of them those events have added.
     */
    void deleteLiveRows() throws SQLException {
        List<Integer> oldestAhead = context.prepare(connection, "copies/find-oldest-ahead")
                .set("rebuild", state.no())
                .query(row -> row.getInt(1));
        if (!oldestAhead.isEmpty()) {
            refuseLoss(set.countExceptNewRows(connection, oldestAhead.getFirst()));
            counted = true;
        } else if (state.lacksRows() || mayLoseRows()) {
            refuseLoss(set.count(connection));
        }
        if (!state.acceptsFewerRows()) {
            refuseMissingKeys(oldestAhead.stream().findFirst());
        }
        deleted = set.deleteLiveRows(connection);
    }

    /** Rows that only the copy has can make up for lost ones in a count. */
    private void refuseMissingKeys(Optional<Integer> oldestAhead) throws SQLException {
        List<Long> missing = set.countMissingKeys(connection, oldestAhead);
        Optional<String> loss = cause(IntStream.range(0, missing.size())
                .filter(at -> missing.get(at) > 0)
                .mapToObj(at -> state.tables().get(at) + " has " + missing.get(at)
                        + " live rows whose primary key its copy lacks"));
        if (loss.isPresent()) {
            throw new Abandoned(Abandoned.Reason.LOSES_ROWS, loss.get());
        }
    }

    /** Keeps the copies from changing until the transaction ends, and inserts their rows. */
    void insertCopiedRows() throws SQLException {
        lockExclusively(set.copyNames());
        inserted = set.insertCopiedRows(connection);
    }

    /** Abandons the attempt if a copy has fewer rows than its table, unless an operator has accepted that. */
    void refuseLoss(Counts counts) {
        Optional<String> loss = loss(IntStream.range(0, state.tables().size())
                .mapToObj(at -> new Rebuild.Table(
                        state.tables().get(at),
                        counts.live().get(at),
                        counts.copies().get(at)))
                .toList());
        if (loss.isPresent() && !counted) {
            throw new Abandoned(Abandoned.Reason.LOSES_ROWS, loss.get());
        }
    }

    /** Returns whether a copy has fewer rows than its table had at the last two counts. */
    boolean mayLoseRows() {
        return loss(state.lowerCounts()).isPresent();
    }

    /** Returns the cause of a blocked switch if these counts show that it would lose rows. */
    Optional<String> loss(List<Rebuild.Table> counts) {
        return cause(counts.stream()
                .filter(table -> !state.acceptsFewerRows() && table.copyRows() < table.liveRows())
                .map(Rebuild.Table::toString));
    }

    private static Optional<String> cause(Stream<String> tables) {
        String small = tables.collect(Collectors.joining("; "));
        return small.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "not switching: rows would be lost: " + small
                                + ". They may be older than the first event, or be written by other code or outside the handler's transaction");
    }
}
