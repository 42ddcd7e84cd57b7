// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Event;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.store.Platform;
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
final class HangIsolatingFilterInvoker {

    /** Halved for each call that is already detached, so that many hanging functions do not add up to a long delay. */
    private static final long GRACE = Duration.ofMillis(250).toNanos();

    private static final long MIN_GRACE = Duration.ofMillis(10).toNanos();

    private final QueueDeliveryFactory deliveryFactory;
    private final HangingFilterCallLimiter limiter;
    private final InstanceProblemReporter reports;
    private final Platform platform;
    private final long timeout;

    /** The detached calls that have not returned, by instance. */
    private final Map<Long, FilterCall> running = new HashMap<>();

    private final Map<FilterCallKey, FilterCall> results = new HashMap<>();

    /** The call that the loop is in. */
    private @Nullable FilterCall current;

    private @Nullable CallWatchdog callWatchdog;
    private boolean deferred;

    /** Registering an instance again creates a new {@link CachedInstance}, to which earlier results do not apply. */
    private record FilterCallKey(CachedInstance instance, Object eventId) {}

    private static final class FilterCall {
        private final FilterCallKey filterCallKey;
        private final long begun;
        private long reportAfter;
        private boolean passes;
        private @Nullable Throwable failure;

        FilterCall(FilterCallKey filterCallKey, long begun) {
            this.filterCallKey = filterCallKey;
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

    HangIsolatingFilterInvoker(
            QueueDeliveryFactory deliveryFactory, InstanceProblemReporter reports, Platform platform) {
        this.deliveryFactory = deliveryFactory;
        this.limiter = deliveryFactory.instanceCache().hangingCallLimiter();
        this.reports = reports;
        this.platform = platform;
        this.timeout = AsyncCalls.nanos(deliveryFactory.settings().handlerTimeout());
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
                CallWatchdog.unreported(platform, deliveryFactory.settings().handlerTimeout())) {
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
        FilterCall filterCall = current;
        long left = filterCall == null ? grace : filterCall.begun + grace - platform.nanoTime();
        if (filterCall == null || left > 0) {
            return left;
        }
        current = null;
        filterCall.reportAfter = 2 * timeout;
        running.put(filterCall.filterCallKey.instance().no(), filterCall);
        limiter.add(filterCall.filterCallKey.instance());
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
        FilterCall done = results.isEmpty() ? null : results.get(new FilterCallKey(instance, event.id()));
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
        FilterCallKey filterCallKey = new FilterCallKey(instance, event.id());
        FilterCall filterCall = takeResult(filterCallKey);
        if (filterCall == null) {
            filterCall = begin(filterCallKey);
            try {
                filterCall.passes = own.test(function, event);
            } catch (Throwable failure) {
                filterCall.failure = failure;
            }
            end(filterCall);
        }
        if (filterCall.failure != null) {
            throw filterCall.failure;
        }
        return filterCall.passes;
    }

    private synchronized @Nullable FilterCall takeResult(FilterCallKey filterCallKey) {
        return results.isEmpty() ? null : results.remove(filterCallKey);
    }

    private synchronized FilterCall begin(FilterCallKey filterCallKey) {
        current = new FilterCall(filterCallKey, platform.nanoTime());
        return current;
    }

    private synchronized void end(FilterCall filterCall) {
        if (current == filterCall) {
            current = null;
            return;
        }
        running.remove(filterCall.filterCallKey.instance().no());
        limiter.remove(filterCall.filterCallKey.instance());
        results.put(filterCall.filterCallKey, filterCall);
        throw new Detached();
    }

    /** Reports calls that ignore their interrupt, and returns when to check again for instances that had to wait. */
    NextStep poll() {
        long now = platform.nanoTime();
        long interval = deliveryFactory.settings().reconcileInterval().toNanos();
        Map<CachedInstance, Duration> hanging = new HashMap<>();
        long next;
        synchronized (this) {
            results.keySet()
                    .removeIf(filterCallKey -> deliveryFactory
                                    .instanceCache()
                                    .find(filterCallKey.instance().no())
                            != filterCallKey.instance());
            next = deferred ? interval : Long.MAX_VALUE;
            deferred = false;
            for (FilterCall filterCall : running.values()) {
                long elapsed = now - filterCall.begun;
                next = Math.min(next, Math.min(interval, Math.max(MIN_GRACE, elapsed / 4)));
                if (elapsed >= filterCall.reportAfter) {
                    filterCall.reportAfter = 2 * elapsed;
                    hanging.put(filterCall.filterCallKey.instance(), Duration.ofNanos(elapsed));
                }
            }
        }
        hanging.forEach(reports::hangs);
        return new NextStep(next, false);
    }
}
