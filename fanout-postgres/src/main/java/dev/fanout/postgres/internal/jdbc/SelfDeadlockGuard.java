// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.AppendRefusedException;
import dev.fanout.EntityRef;
import dev.fanout.internal.call.FanoutThread;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.NoCloseConnectionProxy;
import dev.fanout.jdbc.internal.ThreadTransaction;
import java.lang.ref.WeakReference;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses to wait for an entity's lock that an outer transaction of the same thread holds. PostgreSQL detects no
 * deadlock there, because the outer session is idle. Thread-safe.
 *
 * <p>An append only sets its entities' hashes in a bit set. If an outer transaction has the same hash, the guard asks on
 * that transaction's connection whether it holds the lock, so collisions and rollbacks to savepoints refuse nothing.
 *
 * <p>A plain connection is no {@link ThreadTransaction}: another thread may commit it, as with coroutines. A wait for
 * its lock therefore only logs a warning.
 */
public record SelfDeadlockGuard(Statements statements, DatabaseGuard databaseGuard) {

    private static final Logger LOG = LoggerFactory.getLogger(SelfDeadlockGuard.class);

    private static final int HASHES = 4096;
    private static final int MAX_PLAIN_HASHES = 32;
    private static final long WARN_AFTER_SECONDS = 3;
    private static final String REMEDY = "append in the outer transaction, make the call after that transaction has"
            + " ended, or record the event on another entity";

    /** The thread's last plain connection with its hashes. Holds only JDK types, so that it pins no class loader. */
    private static final ThreadLocal<Map.Entry<WeakReference<Connection>, BitSet>> PLAIN =
            ThreadLocal.withInitial(() -> Map.entry(new WeakReference<>(null), new BitSet()));

    /** Checks and records an append. The caller runs the result when the append has ended. */
    public Runnable beforeAppend(Connection tx, List<EntityRef> entities) {
        check(tx, entities);
        Runnable ended = watchPlainConnection(tx, entities);
        BitSet appended = hashesOf(tx);
        entities.forEach(entity -> appended.set(hash(entity)));
        return ended;
    }

    /**
     * Throws if another transaction of this thread has locked one of the entities.
     *
     * @param tx the transaction that needs the locks, or null if it has not begun
     */
    public void check(@Nullable Connection tx, List<EntityRef> entities) {
        for (ThreadTransaction other : ThreadTransaction.open()) {
            List<EntityRef> suspects = matching(other.appended(), entities);
            EntityRef locked = suspects.isEmpty() ? null : findLocked(other.connection(), tx, suspects);
            if (locked != null) {
                throw new AppendRefusedException("an outer transaction of this thread has appended to " + locked
                        + " and holds its lock, so a new transaction (REQUIRES_NEW, a nested inTransaction or an"
                        + " erasure) would wait for it for ever: " + REMEDY);
            }
        }
    }

    private @Nullable EntityRef findLocked(Connection other, @Nullable Connection tx, List<EntityRef> entities) {
        try {
            if (!(physical(other) instanceof BaseConnection outer)
                    || (tx != null && (outer.equals(physical(tx)) || !tx.isWrapperFor(BaseConnection.class)))
                    || outer.getTransactionState() != TransactionState.OPEN
                    || !databaseGuard.isKnown(outer)) {
                return null;
            }
            // The rollback undoes the planner settings, and keeps a failure from aborting the outer transaction.
            Savepoint before = outer.setSavepoint();
            try (NamedStatement query = statements.prepare(outer, "jdbc/plan-by-index", "jdbc/find-locked-entity")) {
                query.add(entities.stream().map(EntityRef::tenant).toArray(String[]::new))
                        .add(entities.stream().map(EntityRef::type).toArray(String[]::new))
                        .add(entities.stream().map(EntityRef::id).toArray(String[]::new));
                List<Integer> found = query.results().skip(1).all(row -> row.getInt(1));
                return found.isEmpty() ? null : entities.get(found.getFirst() - 1);
            } finally {
                outer.rollback(before);
                outer.releaseSavepoint(before);
            }
        } catch (SQLException e) {
            LOG.debug("the locks of an outer transaction cannot be read", e);
            return null;
        }
    }

    private static BitSet hashesOf(Connection tx) {
        List<ThreadTransaction> open = ThreadTransaction.open();
        for (int i = open.size() - 1; i >= 0; i--) {
            if (i == 0 || physical(open.get(i).connection()).equals(physical(tx))) {
                return open.get(i).appended();
            }
        }
        if (!tx.equals(PLAIN.get().getKey().get()) || PLAIN.get().getValue().cardinality() > MAX_PLAIN_HASHES) {
            PLAIN.set(Map.entry(new WeakReference<>(tx), new BitSet()));
        }
        return PLAIN.get().getValue();
    }

    private static Runnable watchPlainConnection(Connection tx, List<EntityRef> entities) {
        Connection plain = PLAIN.get().getKey().get();
        List<EntityRef> suspects = matching(PLAIN.get().getValue(), entities);
        if (suspects.isEmpty() || plain == null || tx.equals(plain) || isClosed(plain)) {
            return () -> {};
        }
        CountDownLatch ended = new CountDownLatch(1);
        String caller = Thread.currentThread().getName();
        Thread watch = FanoutThread.withoutThreadLocals(
                () -> warnUnless(ended, suspects.getFirst(), caller), "fanout-lock-watch");
        watch.setDaemon(true);
        watch.start();
        return ended::countDown;
    }

    private static void warnUnless(CountDownLatch ended, EntityRef entity, String caller) {
        try {
            if (!ended.await(WARN_AFTER_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn(
                        "an append waits for entity={}, to which thread={} has appended on another open connection."
                                + " If that transaction is uncommitted, the thread waits for itself: {}",
                        entity,
                        caller,
                        REMEDY);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A framework's proxy may throw once its transaction has ended. */
    private static boolean isClosed(Connection connection) {
        try {
            return connection.isClosed();
        } catch (SQLException | RuntimeException ended) {
            return true;
        }
    }

    /** Returns the driver's connection, unless a wrapper hides it. */
    public static Connection physical(Connection tx) {
        Connection connection = NoCloseConnectionProxy.target(tx);
        try {
            return connection.isWrapperFor(BaseConnection.class) ? connection.unwrap(BaseConnection.class) : connection;
        } catch (SQLException hidden) {
            return connection;
        }
    }

    private static List<EntityRef> matching(BitSet hashes, List<EntityRef> entities) {
        return hashes.isEmpty()
                ? List.of()
                : entities.stream().filter(entity -> hashes.get(hash(entity))).toList();
    }

    private static int hash(EntityRef entity) {
        return Math.floorMod(entity.hashCode(), HASHES);
    }
}
