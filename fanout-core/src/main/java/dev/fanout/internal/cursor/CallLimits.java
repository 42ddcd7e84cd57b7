// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.internal.delivery.OwnedPartition;
import dev.fanout.internal.dispatch.Dispatcher;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.ratelimit.RateLimiter;
import dev.fanout.internal.ratelimit.TokenBucket;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.PoolLimiter;
import dev.fanout.internal.store.Layout.Attachment;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a partition may start a call: by its lease, its rate limit, the connection pool and the {@link CrashGuard}.
 * A limit needs a check in {@link #mayStart}, which precedes every call, and a wait in {@link #acquire}, which precedes a step's
 * calls. A limited worker ends its step, and so holds no thread and no connection.
 */
final class CallLimits {

    /** A cursor checks this often whether the limit has changed, and returns the permits that it has not used. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(1);

    /** The number of calls that may start now, and when to ask again. */
    record Grant(int calls, NextStep next) {}

    private final OwnedPartition partition;
    private final Dispatcher dispatcher;
    private final @Nullable RateLimiter limiter;
    private final PoolLimiter.Caller pool;
    private final CrashGuard crashGuard;
    private final PartitionReader log;

    private volatile boolean draining;
    private @Nullable TokenBucket bucket;
    private TokenBucket.Ticket ticket = new TokenBucket.Ticket();
    private boolean waiting;
    private int taken;

    CallLimits(
            OwnedPartition partition,
            Dispatcher dispatcher,
            @Nullable RateLimiter limiter,
            PoolLimiter.Caller pool,
            CrashGuard crashGuard,
            PartitionReader log) {
        this.partition = partition;
        this.dispatcher = dispatcher;
        this.limiter = limiter;
        this.pool = pool;
        this.crashGuard = crashGuard;
        this.log = log;
    }

    /** Any thread may call this. The dispatcher counts the permits. */
    boolean mayStart() {
        return isCurrent() && crashGuard.nextCallIn() <= 0 && partition.mayCall() && !pool.isWaiting();
    }

    /** Returns false while the window may be out of date, or after {@link #drain}. */
    boolean isCurrent() {
        return !draining && !log.isInvalid();
    }

    void drain() {
        draining = true;
    }

    /** Takes back the dispatcher's unused permits, and gives it new ones for the window's events. */
    Grant acquire(Window window) {
        release(taken == 0 ? 0 : taken - dispatcher.permit(0));
        long wait = Math.max(dispatcher.nextCallIn(), crashGuard.nextCallIn());
        int entities = window.callable();
        int permits = takePermits(wait > 0 ? 0 : window.deliverable());
        dispatcher.permit(permits);
        dispatcher.setPoolLimited(pool.isLimited());
        if (wait > 0 || (permits > 0 && pool.isWaiting())) {
            return new Grant(0, new NextStep(wait > 0 ? wait : nextStep().nanos(), true));
        }
        return new Grant(Math.min(entities, permits), nextStep());
    }

    /**
     * Takes permits for up to {@code events} events. Returns their number, which is 0 if the cursor has to wait, and {@link
     * Integer#MAX_VALUE} without a limit.
     */
    private int takePermits(int events) {
        Attachment child = partition.attachment();
        boolean rebuilding = child.isCopy() || partition.readsHistory();
        TokenBucket current = limiter == null ? null : limiter.childBucket(child.declared(), rebuilding);
        if (current != bucket) {
            bucket = current;
            ticket = new TokenBucket.Ticket();
        }
        if (current == null) {
            waiting = false;
            return Integer.MAX_VALUE;
        }
        current.dropExpired(ticket);
        waiting = events > 0 && !current.request(ticket, events);
        taken = waiting ? 0 : current.collect(ticket, events);
        return taken;
    }

    /** Returns whether a call is ready, and waits for neither permits nor a connection. */
    boolean hasReadyCall() {
        return dispatcher.nextCallIn() == 0 && !waiting && !pool.isWaiting();
    }

    /** Returns when a cursor that waits for permits, or holds some, should ask again. */
    private NextStep nextStep() {
        if (bucket == null || (!waiting && taken == 0)) {
            return NextStep.ON_SIGNAL;
        }
        Duration wait = waiting ? bucket.waitTime() : LONGEST_WAIT;
        return NextStep.idleFor(wait.compareTo(LONGEST_WAIT) < 0 ? wait : LONGEST_WAIT);
    }

    /** Charges the events that the projection has received, and returns the other permits. */
    void release(int used) {
        if (taken > 0 && bucket != null) {
            bucket.settle(taken, used);
        }
        taken = 0;
    }

    /** Leaves the queue, and returns any permits that are reserved for this partition. */
    void close() {
        if (bucket != null) {
            bucket.collect(ticket, 0);
        }
    }
}
