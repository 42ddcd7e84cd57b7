// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.internal.call.FanoutThread;
import dev.fanout.jdbc.internal.JtaSuspension;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a connection on a separate thread, with a timeout. The driver waits for a login as long as the data source
 * allows, which by default is forever. Thread-safe.
 *
 * <p>A timed-out attempt stays blocked in the driver until its socket closes. To limit leaked threads, no new attempt
 * starts while one is blocked. After {@link #ABANDON_AFTER}, which doubles each time up to 8 minutes, the blocked attempt
 * is abandoned, so that a dead socket cannot prevent reconnection permanently. This never happens if the data source
 * has its own timeouts.
 */
public final class TimeLimitedConnector {

    static final Duration ABANDON_AFTER = Duration.ofSeconds(8);

    private static final Duration MAX_ABANDON_AFTER = Duration.ofMinutes(8);

    private static final Logger LOG = LoggerFactory.getLogger(TimeLimitedConnector.class);

    /** Opens a connection, and may block indefinitely. */
    @FunctionalInterface
    public interface Source {

        Connection connect() throws SQLException;
    }

    private final String purpose;
    private @Nullable Attempt lastAttempt;
    private Duration abandonAfter = ABANDON_AFTER;

    public TimeLimitedConnector(String purpose) {
        this.purpose = purpose;
    }

    /** One connection attempt. Closes the connection if it arrives after the caller has timed out. */
    private static final class Attempt implements Runnable {
        private final Source source;
        private final CompletableFuture<Connection> result = new CompletableFuture<>();
        private final Thread thread;
        private final long begun = System.nanoTime();

        Attempt(Source source, String purpose) {
            this.source = source;
            this.thread = new FanoutThread(this, "fanout-connect-" + purpose);
            thread.setDaemon(true);
        }

        @Override
        public void run() {
            try {
                Connection connection = source.connect();
                if (!result.complete(connection)) {
                    connection.close();
                }
            } catch (SQLException | RuntimeException | Error failure) {
                result.completeExceptionally(failure);
            }
        }
    }

    public Connection connect(Source source, Duration timeout) throws SQLException {
        Attempt attempt = begin(source);
        try {
            attempt.thread.join(timeout.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        attempt.result.completeExceptionally(new SQLTransientConnectionException(
                "no connection for " + purpose + " within " + timeout + ": the network or the server does not respond",
                "08001"));
        return JtaSuspension.wrap(awaitResult(attempt));
    }

    private synchronized Attempt begin(Source source) throws SQLException {
        Attempt last = lastAttempt;
        if (last == null || !last.thread.isAlive()) {
            abandonAfter = ABANDON_AFTER;
        } else if (System.nanoTime() - last.begun < abandonAfter.toNanos()) {
            throw new SQLTransientConnectionException(
                    "the last attempt to connect for " + purpose + " still hangs in the driver", "08001");
        } else {
            LOG.debug("an attempt to connect hangs for {} and is abandoned. purpose={}", abandonAfter, purpose);
            Duration doubled = abandonAfter.multipliedBy(2);
            abandonAfter = doubled.compareTo(MAX_ABANDON_AFTER) < 0 ? doubled : MAX_ABANDON_AFTER;
        }
        Attempt next = new Attempt(source, purpose);
        lastAttempt = next;
        next.thread.start();
        return next;
    }

    private static Connection awaitResult(Attempt attempt) throws SQLException {
        try {
            return attempt.result.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof SQLException failure) {
                throw failure;
            }
            throw new SQLException("connecting failed: " + SqlFailures.reason(e), e.getCause());
        }
    }
}
