// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.FanoutListener;
import dev.fanout.StoreUnavailableException;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * What becomes of steps that fail: each worker pauses longer and longer, and people hear of it once per change of
 * state, not once per attempt. Safe for use by many threads.
 *
 * <p>The first worker that misses the store begins an outage. It is over when every worker that missed it has succeeded since
 * then, has failed in another way, or has ended: one that succeeds early says nothing of the connections of the others. An end
 * alone is no news of the store, so the next success tells. A step that began before it was over, and fails after, waited on
 * a connection of that time: it tells of that outage, and begins no other.
 *
 * <p>A pool finds its dead connections one by one, so that an outage is followed by several short ones. The listener hears of each; the
 * log does not warn of those that are over within {@link #AFTERMATH}.
 */
public final class OutageTracker {

    private static final SafeLogger LOG = SafeLogger.of(OutageTracker.class);

    /** From the word that the store is back. */
    private static final Duration AFTERMATH = Duration.ofSeconds(5);

    private final Platform platform;
    private final Backoff backoff;
    private final FanoutListener listener;
    private final Map<String, Integer> failures = new HashMap<>();
    private final Set<String> cutOff = new HashSet<>();
    private boolean storeDown;

    /** Whether the last word in the log is that the store is missed. */
    private boolean warned;

    private long over;
    private long silentUntil;

    /**
     * Makes the record of a healthy engine.
     *
     * @param platform the clock
     * @param backoff how pauses grow
     * @param listener who hears of the store going and coming
     */
    public OutageTracker(Platform platform, Backoff backoff, FanoutListener listener) {
        this.platform = platform;
        this.silentUntil = platform.nanoTime();
        this.backoff = backoff;
        this.listener = listener;
    }

    /**
     * Returns how many outages are over: what a step takes along from its beginning.
     *
     * @return their number
     */
    public synchronized long over() {
        return over;
    }

    /**
     * Returns whether the store has been missed since some moment, which explains what else went wrong meanwhile.
     *
     * @param since how many outages were over at that moment
     * @return true if an outage lasts, or has ended since
     */
    public synchronized boolean anySince(long since) {
        return storeDown || over != since;
    }

    /** Notes that the store keeps the application waiting. If an outage comes of that, the log has told of it already. */
    public void silent() {
        if (firstWarning()) {
            LOG.warn("the database has not answered yet; the application goes on, the engine waits");
        }
    }

    private synchronized boolean firstWarning() {
        boolean first = !warned;
        warned = true;
        return first;
    }

    /**
     * Notes a failed step.
     *
     * @param worker whose
     * @param since how many outages were over when it began
     * @param failure what it threw
     * @return how long the worker pauses
     */
    public Duration failed(String worker, long since, Throwable failure) {
        int count;
        boolean nowDown = false;
        boolean news = false;
        synchronized (this) {
            count = failures.merge(worker, 1, Integer::sum);
            if (!(failure instanceof StoreUnavailableException)) {
                cutOff.remove(worker);
            } else if (since == over) {
                cutOff.add(worker);
                nowDown = !storeDown;
                storeDown = true;
                news = platform.nanoTime() - silentUntil >= 0 && firstWarning();
            }
        }
        if (news) {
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
        return backoff.pause(count);
    }

    /**
     * Notes a step that succeeded.
     *
     * @param worker whose
     */
    public void succeeded(String worker) {
        boolean nowUp;
        boolean news;
        synchronized (this) {
            if (failures.isEmpty() && !warned && !storeDown) {
                return;
            }
            forget(worker);
            nowUp = storeDown && cutOff.isEmpty();
            news = nowUp && warned;
            warned &= storeDown && !nowUp;
            if (news) {
                silentUntil = platform.nanoTime() + AFTERMATH.toNanos();
            }
            if (nowUp) {
                storeDown = false;
                over++;
            }
        }
        if (news) {
            LOG.warn("database available again");
        }
        if (nowUp) {
            listener.storeAvailable();
        }
    }

    /**
     * Notes that a worker takes no more steps.
     *
     * @param worker which
     */
    public synchronized void ended(String worker) {
        forget(worker);
    }

    private void forget(String worker) {
        failures.remove(worker);
        cutOff.remove(worker);
    }
}
