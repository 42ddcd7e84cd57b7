// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Event;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Calls the filter functions of a partition's instances so that a call that hangs delays the other instances only briefly.
 *
 * <p>A step's loop over records and instances runs on a second thread while the partition's thread waits, which costs one
 * hand-over per step and none per call. When a call exceeds a grace period, the partition's thread <em>detaches</em> it and
 * resumes the loop on a new thread. The instance falls behind at that record and gets no further call in this partition
 * until the detached one returns. Its result is kept and used when the instance catches up, so a function that is merely
 * slow still makes progress. {@code handlerTimeout} applies to a detached call as to any other.
 *
 * <p>Only one thread at a time runs the loop. A detached thread leaves it by {@link Detached} and changes no other state.
 */
final class FilterInvoker {

    /** Halved for each call that is already detached, so that many hanging functions do not add up to a long delay. */
    private static final long GRACE = Duration.ofMillis(250).toNanos();

    private static final long MIN_GRACE = Duration.ofMillis(10).toNanos();

    private final QueueContext queueContext;
    private final DetachedCallLimiter limiter;
    private final InstanceReporter reports;
    private final Platform platform;
    private final long timeout;

    /** The detached calls that have not returned, by instance. */
    private final Map<Long, Call> running = new HashMap<>();

    private final Map<Key, Call> results = new HashMap<>();

    /** The call that the loop is in. */
    private @Nullable Call current;

    private @Nullable CallWatchdog callWatchdog;
    private boolean deferred;

    /** Registering an instance again creates a new {@link CachedInstance}, to which earlier results do not apply. */
    private record Key(CachedInstance instance, Object eventId) {}

    private static final class Call {
        private final Key key;
        private final long begun;
        private long reportAfter;
        private boolean passes;
        private @Nullable Throwable failure;

        Call(Key key, long begun) {
            this.key = key;
            this.begun = begun;
        }
    }

    /** Unwinds the loop on the thread of a detached call. The loop must let it through. */
    static final class Detached extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Detached() {
            super(null, null, false, false);
        }
    }

    FilterInvoker(QueueContext queueContext, InstanceReporter reports, Platform platform) {
        this.queueContext = queueContext;
        this.limiter = queueContext.subscriptions().detachedCallLimiter();
        this.reports = reports;
        this.platform = platform;
        this.timeout = AsyncCalls.nanos(queueContext.settings().handlerTimeout());
    }

    /**
     * Runs a loop that calls {@link #test} to its end.
     *
     * @param loop run again after each detached call, and must then continue with the same instance and record
     */
    void run(Runnable loop) {
        if (!platform.isInside()) {
            // A platform without threads of its own, such as virtual time, cannot leave a call behind.
            watched(loop);
            return;
        }
        CompletableFuture<Boolean> end;
        do {
            end = AsyncCalls.submit(platform, () -> watched(loop));
        } while (!awaitOrDetach(end));
        try {
            end.join();
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof Error error) {
                throw error;
            }
            throw failed.getCause() instanceof RuntimeException failure ? failure : failed;
        }
    }

    private boolean watched(Runnable loop) {
        try (CallWatchdog own =
                CallWatchdog.unreported(platform, queueContext.settings().handlerTimeout())) {
            callWatchdog = own;
            loop.run();
            return true;
        }
    }

    /** Returns false if it detached a call. Defers an interrupt: the loop must not outlive the step whose state it changes. */
    private boolean awaitOrDetach(CompletableFuture<Boolean> end) {
        boolean interrupted = false;
        try {
            for (long left = detachIfLate(); left > 0; left = detachIfLate()) {
                if (platform.await(end, left)) {
                    return true;
                }
                interrupted |= Thread.interrupted();
            }
            return false;
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Returns the nanoseconds until the next check, or zero if it detached the current call. */
    private synchronized long detachIfLate() {
        long grace = Math.max(MIN_GRACE, GRACE >> Math.min(running.size(), Integer.SIZE));
        Call call = current;
        long left = call == null ? grace : call.begun + grace - platform.nanoTime();
        if (call == null || left > 0) {
            return left;
        }
        current = null;
        call.reportAfter = 2 * timeout;
        running.put(call.key.instance().no(), call);
        limiter.add(call.key.instance());
        return 0;
    }

    /** Returns whether the instance must wait because of detached calls. If so, {@link #poll} asks for another step. */
    synchronized boolean mustWait(CachedInstance instance) {
        boolean waits = (!running.isEmpty() && running.containsKey(instance.no())) || limiter.isReached(instance);
        deferred |= waits;
        return waits;
    }

    /** Returns when the call began whose result {@link #test} will return for this event. */
    synchronized long begun(CachedInstance instance, Event event) {
        Call done = results.isEmpty() ? null : results.get(new Key(instance, event.id()));
        return done == null ? platform.nanoTime() : done.begun;
    }

    /**
     * Calls a function from within {@link #run}, or returns the result of the detached call for the same event.
     *
     * @throws Detached if the call was detached meanwhile
     * @throws Throwable whatever the function threw
     */
    boolean test(CachedInstance instance, Predicate<Event> function, Event event) throws Throwable {
        CallWatchdog own = Objects.requireNonNull(callWatchdog);
        Key key = new Key(instance, event.id());
        Call call = takeResult(key);
        if (call == null) {
            call = begin(key);
            try {
                call.passes = own.test(function, event);
            } catch (Throwable failure) {
                call.failure = failure;
            }
            end(call);
        }
        if (call.failure != null) {
            throw call.failure;
        }
        return call.passes;
    }

    private synchronized @Nullable Call takeResult(Key key) {
        return results.isEmpty() ? null : results.remove(key);
    }

    private synchronized Call begin(Key key) {
        current = new Call(key, platform.nanoTime());
        return current;
    }

    private synchronized void end(Call call) {
        if (current == call) {
            current = null;
            return;
        }
        running.remove(call.key.instance().no());
        limiter.remove(call.key.instance());
        results.put(call.key, call);
        throw new Detached();
    }

    /** Reports calls that ignore their interrupt, and returns when to check again for instances that had to wait. */
    NextStep poll() {
        long now = platform.nanoTime();
        long interval = queueContext.settings().reconcileInterval().toNanos();
        Map<CachedInstance, Duration> hanging = new HashMap<>();
        long next;
        synchronized (this) {
            results.keySet()
                    .removeIf(key ->
                            queueContext.subscriptions().find(key.instance().no()) != key.instance());
            next = deferred ? interval : Long.MAX_VALUE;
            deferred = false;
            for (Call call : running.values()) {
                long elapsed = now - call.begun;
                next = Math.min(next, Math.min(interval, Math.max(MIN_GRACE, elapsed / 4)));
                if (elapsed >= call.reportAfter) {
                    call.reportAfter = 2 * elapsed;
                    hanging.put(call.key.instance(), Duration.ofNanos(elapsed));
                }
            }
        }
        hanging.forEach(reports::hangs);
        return new NextStep(next, false);
    }
}
