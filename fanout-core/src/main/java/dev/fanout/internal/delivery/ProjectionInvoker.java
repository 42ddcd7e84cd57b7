// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.call.Acknowledgements;
import dev.fanout.internal.call.CallThread;
import dev.fanout.internal.call.DeliveryScope;
import dev.fanout.internal.call.DeliveryScope.Sending;
import dev.fanout.internal.call.ReadTrackingList;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.runtime.HangListener;
import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Calls a projection. Converts anything that it throws, including an {@link Error}, into a result, and interrupts a
 * call that exceeds the timeout ({@link CallWatchdog}). A call that ignores the interrupt keeps its thread and its
 * entities until it returns, because it may still be writing.
 */
public final class ProjectionInvoker {

    /** Twice the time for which batches are sized, so that only a sink that has turned slow ends its batch early. */
    private static final long SENDING_NANOS = 2 * TimeSlice.LENGTH;

    private final Platform platform;
    final Duration timeout;
    private final HangListener hangListener;
    private final int incarnation;
    private final @Nullable String childWithGaps;
    final AtomicLong eventsPassed = new AtomicLong();
    private final Acknowledgements acknowledgements = new Acknowledgements();
    private volatile BooleanSupplier holdsLease = () -> true;
    private volatile BooleanSupplier mayCall = () -> true;

    /** Creates the invoker of a partition. Delivered events carry the given database incarnation. */
    public ProjectionInvoker(
            Platform platform,
            Duration timeout,
            HangListener hangListener,
            int incarnation,
            @Nullable String childWithGaps) {
        this.platform = platform;
        this.timeout = timeout;
        this.hangListener = hangListener;
        this.incarnation = incarnation;
        this.childWithGaps = childWithGaps;
    }

    /**
     * What a projection exchanges with the engine during one call.
     *
     * @param conflicts receives the version conflicts that it reports
     */
    record Scope(ToIntFunction<Event> attempts, ObjLongConsumer<Event> conflicts) {}

    /** The {@code apply} method of a projection. It returns the outcomes of a prefix, or throws if the whole call failed. */
    @FunctionalInterface
    interface ProjectionCall {
        List<Outcome> apply(List<Event> events) throws Exception;
    }

    /** Calls the projection on the current thread, and measures its timeout on the clock. */
    DeliveryResult call(List<Event> events, ProjectionCall projection, Scope scope, LongSupplier clock) {
        eventsPassed.addAndGet(events.size());
        try (CallWatchdog callWatchdog = callWatchdog(clock)) {
            callWatchdog.begin(events.size() == 1 ? events.getFirst() : null);
            try {
                var result = apply(events.stream().map(this::delivered).toList(), projection, scope);
                if (callWatchdog.end() && result.failure() != null) {
                    return result.withCause(
                            FailurePolicy.withStatementTimeout(callWatchdog.timeoutException(null), result.failure()));
                }
                return callWatchdog.gaveUp() ? DeliveryResult.failed(callWatchdog.timeoutException(null)) : result;
            } catch (Throwable failure) {
                return DeliveryResult.failed(callWatchdog.end() ? callWatchdog.timeoutException(failure) : failure);
            }
        }
    }

    private DeliveryResult apply(List<Event> events, ProjectionCall projection, Scope scope) throws Exception {
        ReadTrackingList tracked = new ReadTrackingList(events);
        List<Outcome> returned = inScope(tracked::furthestRead, scope, () -> projection.apply(tracked));
        if (returned != null) {
            eventsPassed.addAndGet(Math.min(0, Math.max(returned.size(), tracked.readUpTo()) - events.size()));
            if (CallThread.hasNoticed() && !tracked.reportsInterrupt(returned)) {
                throw new InterruptedException("the projection acknowledged events after the interrupt");
            }
        }
        return DeliveryResult.of(events, returned);
    }

    /** Returns an event as the projection receives it. */
    Event delivered(Event event) {
        return incarnation == 0 ? event : event.in(incarnation);
    }

    /** Runs code that calls the projection. {@code current} supplies the event that is being applied. */
    <R> R inScope(Supplier<Optional<Event>> current, Scope scope, Callable<R> code) throws Exception {
        long begun = platform.nanoTime();
        Supplier<Sending> sending = () -> mayCall.getAsBoolean() && platform.nanoTime() - begun < SENDING_NANOS
                ? Sending.ALL
                : holdsLease.getAsBoolean() ? Sending.GAPS : Sending.NOTHING;
        Callable<R> tracked = () -> acknowledgements.call(code);
        return DeliveryScope.call(current, childWithGaps, scope.conflicts, sending, scope.attempts, tracked);
    }

    /** Sets the conditions under which a sink continues to send the events of a batch. */
    public void sendWhile(BooleanSupplier owned, BooleanSupplier callsAllowed) {
        holdsLease = owned;
        mayCall = callsAllowed;
    }

    /** Returns the number of events in all calls so far, less those behind a failure that the projection has not read. */
    public long eventsPassed() {
        return eventsPassed.get();
    }

    /** Returns a watchdog for other calls to user code on the current thread. */
    public CallWatchdog callWatchdog() {
        return callWatchdog(platform::nanoTime);
    }

    CallWatchdog callWatchdog(LongSupplier clock) {
        return new CallWatchdog(platform, clock, timeout, hangListener);
    }
}
