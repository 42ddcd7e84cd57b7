// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.LagLimits;
import dev.fanout.Status.State;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Classifies one lag over successive readings, by the age of the oldest event and by whether the backlog is shrinking.
 * <p>States: OK → BURST when an event is late; BURST → STUCK when the backlog has not shrunk for the stuck limit; back
 * to BURST as soon as it shrinks. It returns to OK at half the late limit, so that a lag near the limit does not flap.
 * <p>The trend uses the count, not the age: if a million events commit together, the oldest pending one ages every
 * second although the child makes progress. The backlog is shrinking if it is smaller than half the stuck limit ago.
 * The previous reading would be too recent, because a backlog that shrinks over minutes can grow within seconds. With
 * half the limit, a second burst looks like growth for only half the time needed to become STUCK.
 * <p>A burst passes through several stages, and piles up before the slowest. A stage whose backlog grows is therefore
 * not STUCK as long as it makes progress and the work that has yet to reach it is running out.
 */
final class LagTrendClassifier {

    /** How many readings to keep per window, regardless of how often callers read. */
    private static final int SAMPLES = 16;

    private final LagLimits limits;
    private final long span;
    private final Deque<Sample> samples = new ArrayDeque<>();
    private State state = State.OK;
    private long fellAt;
    private boolean shrinking;

    /**
     * The counts of one reading, each relative to any baseline: only changes matter.
     *
     * @param events the backlog
     * @param eventual the backlog, including the events that are known to join it later
     * @param done the events processed so far
     */
    record Level(long events, long eventual, long done) {}

    private record Sample(long at, Level level) {}

    LagTrendClassifier(LagLimits limits) {
        this.limits = limits;
        this.span = limits.stuck().toNanos() / 2;
    }

    /**
     * Classifies a reading.
     *
     * @param now the time on a monotonic clock
     * @param age the age of the oldest pending event
     * @param upstreamDraining whether a stage that feeds this one {@linkplain #isDraining() is draining}
     */
    State classify(long now, Level level, Duration age, boolean upstreamDraining) {
        boolean late = isLate(age);
        evictSamples(now);
        Sample first = samples.peekFirst();
        Level before = first == null ? level : first.level();
        boolean progressing = level.done() > before.done();
        shrinking = level.events() < before.events() || (progressing && level.eventual() < before.eventual());
        if (!late || first == null || shrinking || (progressing && upstreamDraining)) {
            fellAt = now;
        }
        // After a gap in the readings, an earlier backlog may have drained. Only this one's age shows for how long it
        // is late.
        Sample last = samples.peekLast();
        if (last != null
                && now - last.at() > limits.stuck().toNanos()
                && age.minus(limits.late()).compareTo(Duration.ofNanos(now - fellAt)) < 0) {
            fellAt = now - Math.max(0, age.minus(limits.late()).toNanos());
        }
        addSample(now, level);
        state = !late ? State.OK : now - fellAt < limits.stuck().toNanos() ? State.BURST : State.STUCK;
        return state;
    }

    /**
     * Returns whether the last reading showed a late backlog that is shrinking. MUST NOT depend on other stages: a lane
     * and a child that forwards into it feed each other, and would keep each other from ever becoming STUCK.
     */
    boolean isDraining() {
        return state != State.OK && shrinking;
    }

    /** Restarts the time to STUCK, because a rate limit holds the backlog back on purpose. */
    void excuse(long now) {
        fellAt = now;
    }

    private boolean isLate(Duration age) {
        Duration limit = state == State.OK ? limits.late() : limits.late().dividedBy(2);
        return age.compareTo(limit) > 0;
    }

    /** Keeps the newest sample that is old enough to compare with, and all later ones. */
    private void evictSamples(long now) {
        Sample first = samples.pollFirst();
        while (!samples.isEmpty() && now - samples.getFirst().at() >= span) {
            first = samples.removeFirst();
        }
        if (first != null) {
            samples.addFirst(first);
        }
    }

    private void addSample(long now, Level level) {
        Sample last = samples.peekLast();
        if (last == null || now - last.at() >= span / SAMPLES) {
            samples.addLast(new Sample(now, level));
        }
    }
}
