// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import dev.fanout.Entity;
import dev.fanout.Fanout;
import dev.fanout.internal.bridge.Schedules;
import dev.fanout.internal.schedule.ScheduleClock;
import java.time.Instant;

/**
 * Gives a schedule a new due time after {@code advanceTime}, which fires timers early and leaves the clock as it is. The schedule
 * would otherwise repeat its last due time, whose event exists already.
 */
public final class AdvancedScheduleClock implements ScheduleClock {

    private static final int RECENT_EVENTS = 10;

    /** Called by the service loader. */
    public AdvancedScheduleClock() {}

    @Override
    public Instant reached(Fanout<?> fanout, Entity schedule, Instant now) {
        long recent = Math.max(0, schedule.version() - RECENT_EVENTS);
        return fanout.history(schedule.ref(), recent, RECENT_EVENTS).events().stream()
                .filter(event -> event.occurredAt().isBefore(Schedules.dueAt(event)))
                .map(Schedules::dueAt)
                .reduce(now, (one, other) -> one.isAfter(other) ? one : other);
    }
}
