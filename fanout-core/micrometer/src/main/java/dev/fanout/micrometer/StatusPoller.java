// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.ClosedException;
import dev.fanout.Status;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.call.FanoutThread;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the status on a thread of its own. Reading it during a scrape would block the application's other metrics for the pool's
 * connection timeout whenever the database is down.
 */
final class StatusPoller {

    private static final Logger LOG = LoggerFactory.getLogger(StatusPoller.class);

    /** How long a read may take before the previous one counts as stale. */
    private static final Duration GRACE = Duration.ofSeconds(5);

    /** How long {@link #start} and {@link #stop} wait for the thread. */
    private static final long WAIT_MILLIS = 2_000;

    private final Supplier<Status> source;
    private final Duration interval;
    private final Semaphore refreshRequests = new Semaphore(0);
    private final CountDownLatch firstRead = new CountDownLatch(1);
    private final Thread thread = new FanoutThread(this::run, "fanout-metrics");

    private Consumer<Status> sink = status -> {};
    private boolean warned;
    private volatile boolean stopped;
    private volatile boolean succeeded;
    private volatile long readAt;

    StatusPoller(Supplier<Status> source, Duration interval) {
        this.source = source;
        this.interval = interval;
    }

    void start(Consumer<Status> target) {
        sink = target;
        thread.setDaemon(true);
        thread.start();
        try {
            if (!firstRead.await(WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
                LOG.debug("the first status is late; the gauges appear when it arrives");
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns whether the last read succeeded and the next one is not overdue. */
    boolean isFresh() {
        return succeeded && System.nanoTime() - readAt < interval.plus(GRACE).toNanos();
    }

    /** Ends the current pause early. */
    void refreshSoon() {
        refreshRequests.release();
    }

    /** Lets a running read finish if it is quick: an interrupt can make the pool or the driver log a warning. */
    void stop() {
        stopped = true;
        refreshSoon();
        try {
            thread.join(WAIT_MILLIS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        thread.interrupt();
    }

    private void run() {
        try {
            while (!stopped) {
                read();
                if (refreshRequests.tryAcquire(interval.toNanos(), TimeUnit.NANOSECONDS)) {
                    refreshRequests.drainPermits();
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void read() {
        try {
            sink.accept(source.get());
            readAt = System.nanoTime();
            succeeded = true;
            warned = false;
        } catch (RuntimeException failure) {
            succeeded = false;
            handle(failure);
        } finally {
            firstRead.countDown();
        }
    }

    private void handle(RuntimeException failure) {
        if (failure instanceof ClosedException) {
            stopped = true;
            refreshSoon();
        } else if (failure instanceof StoreUnavailableException || warned || stopped) {
            // the engine reports outages
            LOG.debug("cannot refresh the gauges", failure);
        } else {
            warned = true;
            LOG.warn("cannot refresh the gauges; they report NaN until a refresh succeeds", failure);
        }
    }
}
