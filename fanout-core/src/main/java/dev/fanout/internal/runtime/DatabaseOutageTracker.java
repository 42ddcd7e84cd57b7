// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.FanoutListener;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Tracks failed worker steps, computes each worker's backoff, and reports store outages once per state change instead
 * of once per attempt. Thread-safe.
 * <p>An outage starts when the first worker cannot reach the store. It ends when every affected worker has since
 * succeeded, failed for another reason or stopped, because one worker's success says nothing about the others'
 * connections. A stopped worker is no evidence of recovery, so only a successful step ends the outage. A step that
 * starts before an outage ends and fails afterwards was waiting on an old connection, and does not start a new outage.
 * <p>A pool discovers its dead connections one at a time, so several short outages often follow a real one. The
 * listener is notified of each, but those that end within {@link #QUIET_PERIOD} log no warning.
 */
public final class DatabaseOutageTracker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(DatabaseOutageTracker.class);

    /** How long warnings are suppressed after recovery has been logged. */
    private static final Duration QUIET_PERIOD = Duration.ofSeconds(5);

    private final Platform platform;
    private final Backoff backoff;
    private final FanoutListener listener;
    private final Map<String, Integer> failures = new HashMap<>();
    private final Set<String> affectedWorkers = new HashSet<>();
    private boolean storeDown;

    /** Whether an outage warning has been logged and its recovery has not. */
    private boolean warned;

    private long endedOutages;
    private long suppressWarningsUntil;

    public DatabaseOutageTracker(Platform platform, Backoff backoff, FanoutListener listener) {
        this.platform = platform;
        this.suppressWarningsUntil = platform.nanoTime();
        this.backoff = backoff;
        this.listener = listener;
    }

    /**
     * Returns the number of outages that have ended. The caller reads it before a step and passes it to {@link
     * #failed}.
     */
    public synchronized long endedOutages() {
        return endedOutages;
    }

    /**
     * Returns whether an outage is in progress or has ended since an earlier time, which can explain other failures in
     * that period.
     *
     * @param since the result of {@link #endedOutages()} at that time
     */
    public synchronized boolean anySince(long since) {
        return storeDown || endedOutages != since;
    }

    /** Warns that the application is waiting for a slow store. If an outage follows, no second warning is logged. */
    public void warnSlowStore() {
        if (firstWarning()) {
            LOG.warn("the database has not answered yet; the application continues while the engine waits");
        }
    }

    private synchronized boolean firstWarning() {
        boolean first = !warned;
        warned = true;
        return first;
    }

    /**
     * Records a failed step and returns the worker's backoff delay.
     *
     * @param since the result of {@link #endedOutages()} when the step started
     */
    public Duration failed(String worker, long since, Throwable failure) {
        int count;
        boolean nowDown = false;
        boolean shouldWarn = false;
        synchronized (this) {
            count = failures.merge(worker, 1, Integer::sum);
            if (!(failure instanceof StoreUnavailableException)) {
                affectedWorkers.remove(worker);
            } else if (since == endedOutages) {
                affectedWorkers.add(worker);
                nowDown = !storeDown;
                storeDown = true;
                shouldWarn = platform.nanoTime() - suppressWarningsUntil >= 0 && firstWarning();
            }
        }
        if (shouldWarn) {
            LOG.warn("database unavailable, the engine waits and retries cause={}", failure.toString());
        } else if (nowDown) {
            LOG.info("a connection to the database failed, the engine retries cause={}", failure.toString());
        } else if (count == 1 && !(failure instanceof StoreUnavailableException)) {
            LOG.warn("worker={} failed and will be tried again", worker, failure);
        } else {
            LOG.debug("worker={} failed again, or with others count={}", worker, count, failure);
        }
        if (nowDown) {
            listener.storeUnavailable(failure);
        }
        return backoff.delay(count);
    }

    /** Records a successful step. */
    public void succeeded(String worker) {
        boolean nowUp;
        boolean shouldWarn;
        synchronized (this) {
            if (failures.isEmpty() && !warned && !storeDown) {
                return;
            }
            clearFailures(worker);
            nowUp = storeDown && affectedWorkers.isEmpty();
            shouldWarn = nowUp && warned;
            warned &= storeDown && !nowUp;
            if (shouldWarn) {
                suppressWarningsUntil = platform.nanoTime() + QUIET_PERIOD.toNanos();
            }
            if (nowUp) {
                storeDown = false;
                endedOutages++;
            }
        }
        if (shouldWarn) {
            LOG.warn("database available again");
        }
        if (nowUp) {
            listener.storeAvailable();
        }
    }

    /** Records that a worker has stopped. */
    public synchronized void ended(String worker) {
        clearFailures(worker);
    }

    private void clearFailures(String worker) {
        failures.remove(worker);
        affectedWorkers.remove(worker);
    }
}
