// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.internal.cluster.Membership;
import dev.fanout.internal.cluster.Reconciler;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.SafeLogger;
import dev.fanout.internal.runtime.WorkerRunner;
import dev.fanout.spi.Platform;
import java.util.concurrent.Future;

/** Stops a node in order: its children, its other workers, its leases, and last its heartbeat. */
record ShutdownSequence(
        Platform platform,
        Runnable stopListening,
        Membership membership,
        WorkerRunner heartbeat,
        Reconciler reconciler,
        WorkerRunner reconciling,
        WorkerRunner monitoring) {

    private static final SafeLogger LOG = SafeLogger.of(ShutdownSequence.class);

    /**
     * Stops the node by a deadline. Releasing leases and leaving get at least {@link Engine#SHUTDOWN_GRACE} after the last
     * step.
     * <p>MUST stop the heartbeat last: a lease that expires while its worker still runs gets a second owner. If a
     * handler does not end in time, the node does not leave, and other nodes wait for its lease to expire.
     */
    boolean run(long deadline) {
        drainChildren(deadline - Engine.SHUTDOWN_GRACE.toNanos());
        Future<?> passes = reconciling.stop();
        boolean inTime = await(passes, deadline);
        inTime &= await(monitoring.stop(), deadline);
        inTime &= await(reconciler.stopAll(), deadline);
        long later = Math.max(0, deadline - platform.nanoTime());
        long graceDeadline = platform.nanoTime() + Math.max(later, Engine.SHUTDOWN_GRACE.toNanos());
        if (passes.isDone()) {
            inTime &= runAsync("release leases", reconciler::releaseAll, graceDeadline);
        }
        inTime &= runAsync("stop listening", stopListening, graceDeadline);
        inTime &= await(heartbeat.stop(), graceDeadline);
        return inTime && runAsync("leave", membership::leave, graceDeadline);
    }

    /**
     * Keeps one slow call from delaying the failover of other partitions. The node advertises that it can run no child,
     * so each partition is placed elsewhere and released as its worker ends. Any live node can own lanes, so this one
     * keeps relaying meanwhile.
     */
    private void drainChildren(long deadline) {
        Future<?> calls = reconciler.stopChildren();
        if (!calls.isDone()) {
            membership.withdraw();
            heartbeat.signal();
            await(calls, deadline);
        }
    }

    private boolean await(Future<?> end, long deadline) {
        return platform.await(end, Math.max(0, deadline - platform.nanoTime()));
    }

    /** Runs a store call that may block on another thread, and abandons it at the deadline. */
    private boolean runAsync(String what, Runnable action, long deadline) {
        Future<?> end = AsyncCalls.submit(platform, () -> {
            quietly(what, action);
            return true;
        });
        return await(end, deadline);
    }

    private static void quietly(String what, Runnable action) {
        try {
            action.run();
        } catch (RuntimeException failure) {
            LOG.info(
                    "could not {} while stopping, other nodes wait for the lease to expire cause={}",
                    what,
                    failure.toString());
        }
    }
}
