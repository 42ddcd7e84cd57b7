// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import com.zaxxer.hikari.util.ConcurrentBag;
import dev.fanout.internal.store.PoolUsage;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Observes a HikariCP pool without wrapping it.
 *
 * <p>HikariCP's only public hook for borrowing is its single metrics tracker, which belongs to the application. But
 * every borrow starts by reading the size of a thread-local list of recently used connections. During a call, this class
 * gives the handler's thread a list that reports that read. The list is only a cache, and other threads are unaffected.
 * If its private field is inaccessible, no handler counts as a borrower.
 */
final class HikariPoolUsage implements PoolUsage {

    private static final Logger LOG = LoggerFactory.getLogger(HikariPoolUsage.class);

    private final HikariDataSource source;
    private volatile @Nullable ThreadLocal<List<Object>> recentConnections;

    HikariPoolUsage(HikariDataSource source) {
        this.source = source;
    }

    @Override
    public State state() {
        HikariPoolMXBean pool = source.getHikariPoolMXBean();
        int size = source.getMaximumPoolSize();
        return pool == null
                ? new State(size, 0, 0)
                : new State(size, pool.getActiveConnections(), pool.getThreadsAwaitingConnection());
    }

    @Override
    public Runnable watch(Runnable onBorrow, Runnable onReturn) {
        ThreadLocal<List<Object>> known = recentConnections;
        ThreadLocal<List<Object>> recent = known == null ? findRecentConnections() : known;
        recent.set(new ArrayList<>() {
            @Override
            public int size() {
                onBorrow.run();
                return super.size();
            }

            // Returning a connection reads the size too. A handoff to a waiting thread does neither, and counts as
            // held.
            @Override
            public boolean add(Object returned) {
                onReturn.run();
                onReturn.run();
                return super.add(returned);
            }
        });
        return recent::remove;
    }

    @SuppressWarnings("unchecked")
    private synchronized ThreadLocal<List<Object>> findRecentConnections() {
        HikariPoolMXBean pool = source.getHikariPoolMXBean();
        if (recentConnections == null && pool != null) {
            try {
                recentConnections = read(read(pool, ConcurrentBag.class), ThreadLocal.class);
            } catch (ReflectiveOperationException | RuntimeException | LinkageError inaccessible) {
                LOG.info(
                        "Handlers will not give way to requests, because HikariCP's fields cannot be read",
                        inaccessible);
                recentConnections = new ThreadLocal<>();
            }
        }
        return recentConnections == null ? new ThreadLocal<>() : recentConnections;
    }

    /** Finds the field by its type, because the names differ between versions. */
    private static <F> F read(Object owner, Class<F> type) throws ReflectiveOperationException {
        for (Field field : owner.getClass().getDeclaredFields()) {
            if (field.getType() == type) {
                field.setAccessible(true);
                return type.cast(field.get(owner));
            }
        }
        throw new NoSuchFieldException(type.getName());
    }
}
