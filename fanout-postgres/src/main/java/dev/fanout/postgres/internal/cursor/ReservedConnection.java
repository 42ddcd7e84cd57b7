// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.postgres.internal.jdbc.PooledConnectionRunner;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Platform;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The connection on which a store's {@link DeadlockGuard}s read lock waits. A conflict can exhaust the pool, so a store
 * without direct connections borrows one before a transaction is shared, and keeps it until the last has ended. Thread-safe.
 */
final class ReservedConnection {

    private static final Duration MAX_WAIT = Duration.ofMillis(100);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final StoreContext storeContext;
    private final Platform platform;
    private final Set<DeadlockGuard> users = new HashSet<>();
    private CompletableFuture<Boolean> released = CompletableFuture.completedFuture(true);
    private @Nullable Connection connection;
    private long retryAt;

    ReservedConnection(StoreContext storeContext, Platform platform) {
        this.storeContext = storeContext;
        this.platform = platform;
        this.retryAt = platform.nanoTime();
    }

    /** Returns false if the pool has no room for this connection and one more, which a handler may need. */
    synchronized boolean acquire(DeadlockGuard user) {
        if (storeContext.direct().available()) {
            return true;
        }
        if (connection == null && platform.nanoTime() - retryAt >= 0) {
            released = new CompletableFuture<>();
            CompletableFuture<Boolean> probed = new CompletableFuture<>();
            CompletableFuture<Connection> kept = borrowUntil(released);
            CompletableFuture<Void> both = CompletableFuture.allOf(kept, borrowUntil(probed));
            if (platform.await(both, MAX_WAIT.toNanos()) && !both.isCompletedExceptionally()) {
                connection = kept.join();
            } else {
                released.complete(true);
                retryAt = platform.nanoTime() + RETRY_INTERVAL.toNanos();
            }
            probed.complete(true);
        }
        return connection != null && users.add(user);
    }

    private CompletableFuture<Connection> borrowUntil(CompletableFuture<Boolean> end) {
        CompletableFuture<Connection> borrowed = new CompletableFuture<>();
        platform.execute(() -> {
            try {
                storeContext.connectionRunner().autocommit("reserving a connection", pooled -> {
                    borrowed.complete(pooled);
                    return end.join();
                });
            } catch (RuntimeException failure) {
                borrowed.completeExceptionally(failure);
            }
        });
        return borrowed;
    }

    synchronized void release(DeadlockGuard user) {
        if (users.remove(user) && users.isEmpty()) {
            connection = null;
            released.complete(true);
        }
    }

    /** Uses the direct connection or the pool while none is reserved. */
    <R> R run(String what, PooledConnectionRunner.Step<R, RuntimeException> step) {
        synchronized (this) {
            if (connection != null) {
                try {
                    return step.on(connection);
                } catch (SQLException e) {
                    Set.copyOf(users).forEach(this::release);
                    throw SqlFailures.of(what, e);
                }
            }
        }
        return storeContext.outsidePool(what, step);
    }
}
