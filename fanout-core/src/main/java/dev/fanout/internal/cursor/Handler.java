// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Calls user code. Whatever it throws, an {@link Error} included, is an answer, and a call that does not return in time is
 * interrupted ({@link Watch}). Code that ignores the interrupt keeps its thread and the child's partition until it returns,
 * since nobody can know what it still writes; everything else goes on.
 */
public final class Handler {

    private final Platform platform;
    private final Duration timeout;
    private final Reports reports;
    private final int incarnation;

    /**
     * Makes the handler of a child's partition.
     *
     * @param platform the timer
     * @param timeout how long a call may take
     * @param reports hears of a call that does not end
     * @param incarnation which life of the database delivers
     */
    Handler(Platform platform, Duration timeout, Reports reports, int incarnation) {
        this.platform = platform;
        this.timeout = timeout;
        this.reports = reports;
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
    Answers call(List<Event> events, Call projection) {
        return call(events, projection, () -> Watch.FOREVER);
    }

    /**
     * Calls, on this thread.
     *
     * @param patience how much longer whatever the call holds will bear that it does nothing with it; asked on other threads
     */
    Answers call(List<Event> events, Call projection, Supplier<Duration> patience) {
        try (Watch watch = new Watch(platform, timeout, patience, reports)) {
            watch.begin();
            try {
                Answers answers = Answers.of(events, projection.apply(delivered(events)));
                return watch.end() && answers.refusal() != null ? answers.because(watch.late(null)) : answers;
            } catch (Throwable failure) {
                return Answers.failed(watch.end() ? watch.late(failure) : failure);
            }
        }
    }

    private List<Event> delivered(List<Event> events) {
        return incarnation == 0
                ? events
                : events.stream().map(event -> event.in(incarnation)).toList();
    }

    /** Watches over other calls that this thread makes. */
    public Watch watch() {
        return new Watch(platform, timeout, () -> Watch.FOREVER, reports);
    }
}
