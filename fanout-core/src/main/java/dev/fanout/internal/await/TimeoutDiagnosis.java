// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.await;

import dev.fanout.Appended;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.WarningThrottle;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.Announcements;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds and logs the likely cause of a timeout of {@code awaitApplied}. Callers may poll, so an engine runs one diagnosis at
 * a time, in the background, and logs each cause once a minute. Thread-safe.
 */
public final class TimeoutDiagnosis {

    private static final SanitizingLogger LOG = SanitizingLogger.of(TimeoutDiagnosis.class);

    /** The minimum time between diagnoses. A shorter wait also times out in a healthy system. */
    private static final long INTERVAL = TimeUnit.MILLISECONDS.toNanos(200);

    /** The likely cause of a timeout. */
    public enum Cause {
        UNCOMMITTED("the append's transaction has not committed, or was rolled back. Wait after the commit"),
        NO_NODE("no started node declares the child. Call start() on an engine that declares it"),
        NO_ANSWER("the database or a filter is slow, or the pool has no free connection. Commit and return the caller's"
                + " connection before the wait"),
        REMOTE("this engine is not started, and the node that runs the child is behind or dead. See status()"),
        BEHIND("the event is committed, but the child is behind, delayed, paused or failing. See status()");

        private final String text;

        Cause(String text) {
            this.text = text;
        }
    }

    private final Storage<?> store;
    private final WarningThrottle throttle;
    private @Nullable CompletableFuture<Cause> latest;
    private long latestStart;

    public TimeoutDiagnosis(Storage<?> store) {
        this.store = store;
        this.throttle = new WarningThrottle(store.platform()::nanoTime);
    }

    /** Starts a diagnosis, or returns null if the previous diagnosis is recent or still runs. */
    public synchronized @Nullable CompletableFuture<Cause> start(String child, Appended appended, boolean nodeRuns) {
        long now = store.platform().nanoTime();
        if (latest != null && (!latest.isDone() || now - latestStart < INTERVAL)) {
            return null;
        }
        latestStart = now;
        latest = AsyncCalls.submit(store.platform(), () -> find(child, appended, nodeRuns));
        return latest;
    }

    private Cause find(String child, Appended appended, boolean nodeRuns) {
        if (store.log().event(appended.entity(), appended.version()).isEmpty()) {
            return Cause.UNCOMMITTED;
        }
        if (nodeRuns) {
            return Cause.BEHIND;
        }
        boolean declared = store.leases().survey().nodes().stream().anyMatch(node -> Announcements.canRun(node, child));
        return declared ? Cause.REMOTE : Cause.NO_NODE;
    }

    /** Logs a mistake of the application at WARN, and another cause at INFO unless the wait was short. */
    public void log(String child, Cause cause, long timeoutNanos) {
        boolean mistake = cause == Cause.UNCOMMITTED || cause == Cause.NO_NODE;
        if ((mistake || timeoutNanos >= INTERVAL) && throttle.admitsOnce("awaitApplied timed out", cause)) {
            String format = "awaitApplied timed out for child={}. Likely cause: {}";
            if (mistake) {
                LOG.warn(format, child, cause.text);
            } else {
                LOG.info(format, child, cause.text);
            }
        }
    }
}
