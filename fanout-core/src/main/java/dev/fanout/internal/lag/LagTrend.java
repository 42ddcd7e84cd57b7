// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.LagLimits;
import dev.fanout.Status.State;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Judges one lag, reading after reading: by its magnitude, which is how late the oldest event is, and by its derivative, which is whether
 * fewer events wait than some time ago.
 *
 * <p>States: OK → BURST, once something is late; BURST → STUCK, when the number has not been falling for as long as the limit says; back to
 * BURST as soon as it falls, and to OK when what is left is half as late as it may be, so that a lag at the limit does not go to and fro.
 *
 * <p>The number counts, and not the lateness: of a million events committed together, the last is later with each second though they are
 * worked off. It falls if it is lower than half that limit ago. The reading before would be too near, since a lag that falls over minutes
 * rises within seconds; and half, because a second wave upon the first then looks like a rise for half the time that it would take to be
 * called stuck, and no longer.
 */
final class LagTrend {

    /** How many readings are kept: enough to see a direction, whoever asks how often. */
    private static final int SAMPLES = 16;

    private final LagLimits limits;
    private final long span;
    private final Deque<Sample> samples = new ArrayDeque<>();
    private State state = State.OK;
    private long fellAt;

    private record Sample(long at, long events) {}

    LagTrend(LagLimits limits) {
        this.limits = limits;
        this.span = limits.stuck().toNanos() / 2;
    }

    /**
     * Judges a reading.
     *
     * @param now when, on a monotonic clock
     * @param events how many wait, counted from any level: only its changes matter
     * @param age how late the oldest is
     */
    State judge(long now, long events, Duration age) {
        boolean late = isLate(age);
        forget(now);
        if (!late || isFalling(events)) {
            fellAt = now;
        }
        remember(now, events);
        state = !late ? State.OK : now - fellAt < limits.stuck().toNanos() ? State.BURST : State.STUCK;
        return state;
    }

    private boolean isLate(Duration age) {
        Duration limit = state == State.OK ? limits.late() : limits.late().dividedBy(2);
        return age.compareTo(limit) > 0;
    }

    /** The first reading is given the benefit of the doubt. */
    private boolean isFalling(long events) {
        Sample before = samples.peekFirst();
        return before == null || events < before.events();
    }

    /** Keeps one that is old enough to compare with, and those after it. */
    private void forget(long now) {
        Sample first = samples.pollFirst();
        while (!samples.isEmpty() && now - samples.getFirst().at() >= span) {
            first = samples.removeFirst();
        }
        if (first != null) {
            samples.addFirst(first);
        }
    }

    private void remember(long now, long events) {
        Sample last = samples.peekLast();
        if (last == null || now - last.at() >= span / SAMPLES) {
            samples.addLast(new Sample(now, events));
        }
    }
}
