// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.runtime.HangListener;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Calls user code. Whatever it throws, an {@link Error} included, is an answer, and a call that does not return in time is
 * interrupted ({@link CallWatchdog}). Code that ignores the interrupt keeps its thread and the child's partition until it returns,
 * since nobody can know what it still writes; everything else goes on.
 */
public final class ProjectionInvoker {

    private final Platform platform;
    private final Duration timeout;
    private final HangListener cursorReporter;
    private final int incarnation;

    /**
     * Makes the handler of a child's partition.
     *
     * @param platform the timer
     * @param timeout how long a call may take
     * @param cursorReporter hears of a call that does not end
     * @param incarnation which life of the database delivers
     */
    public ProjectionInvoker(Platform platform, Duration timeout, HangListener cursorReporter, int incarnation) {
        this.platform = platform;
        this.timeout = timeout;
        this.cursorReporter = cursorReporter;
        this.incarnation = incarnation;
    }

    /** A projection's method. */
    @FunctionalInterface
    interface Call {

        /**
         * Applies events.
         *
         * @param events the events, at least one
         * @return the outcomes of the first so many
         * @throws Exception if all of it failed
         */
        List<Outcome> apply(List<Event> events) throws Exception;
    }

    /** Calls, on this thread. */
    DeliveryResult call(List<Event> events, Call projection) {
        return call(events, projection, () -> CallWatchdog.FOREVER);
    }

    /**
     * Calls, on this thread.
     *
     * @param patience how much longer whatever the call holds will bear that it does nothing with it; asked on other threads
     */
    DeliveryResult call(List<Event> events, Call projection, Supplier<Duration> patience) {
        try (CallWatchdog callWatchdog = new CallWatchdog(platform, timeout, patience, cursorReporter)) {
            callWatchdog.begin();
            try {
                DeliveryResult deliveryResult = DeliveryResult.of(events, projection.apply(delivered(events)));
                return callWatchdog.end() && deliveryResult.refusal() != null
                        ? deliveryResult.because(callWatchdog.late(null))
                        : deliveryResult;
            } catch (Throwable failure) {
                return DeliveryResult.failed(callWatchdog.end() ? callWatchdog.late(failure) : failure);
            }
        }
    }

    private List<Event> delivered(List<Event> events) {
        return incarnation == 0
                ? events
                : events.stream().map(event -> event.in(incarnation)).toList();
    }

    /** Watches over other calls that this thread makes. */
    public CallWatchdog callWatchdog() {
        return new CallWatchdog(platform, timeout, () -> CallWatchdog.FOREVER, cursorReporter);
    }
}
