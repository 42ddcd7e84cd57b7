// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.internal.cluster.Membership;
import dev.fanout.internal.cluster.Reconciler;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.SafeLogger;
import dev.fanout.internal.runtime.WorkerRunner;
import dev.fanout.spi.Platform;
import java.util.concurrent.Future;

/** The order in which a node ends: its children, its other workers, its leases, and last its heartbeat. */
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
     * Ends by a moment, and by {@link Engine#PARTING} from the end of the steps where there is less time left for goodbyes.
     * MUST end the heartbeat last: a lease that is not renewed while its worker still acts gets a second owner. A node
     * with a handler that does not end in time does not leave: others wait for the rest of its lease.
     */
    boolean by(long deadline) {
        handOverChildren(deadline - Engine.PARTING.toNanos());
        Future<?> passes = reconciling.stop();
        boolean inTime = await(passes, deadline);
        inTime &= await(monitoring.stop(), deadline);
        inTime &= await(reconciler.stopAll(), deadline);
        long later = Math.max(0, deadline - platform.nanoTime());
        long parting = platform.nanoTime() + Math.max(later, Engine.PARTING.toNanos());
        if (passes.isDone()) {
            inTime &= aside("release leases", reconciler::releaseAll, parting);
        }
        inTime &= aside("stop listening", stopListening, parting);
        inTime &= await(heartbeat.stop(), parting);
        return inTime && aside("leave", membership::leave, parting);
    }

    /**
     * Nobody else waits for a call that takes long. The node says that it can run no child, so that each partition is placed
     * elsewhere and released as its worker ends. Lanes are placed on whoever lives, so it goes on relaying meanwhile.
     */
    private void handOverChildren(long deadline) {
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

    /** What may block in the store is left behind when time is over. */
    private boolean aside(String what, Runnable action, long deadline) {
        Future<?> end = AsyncCalls.begin(platform, () -> {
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
                    "could not {} while stopping, others wait for the lease to run out cause={}",
                    what,
                    failure.toString());
        }
    }
}
