// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Append;
import dev.fanout.internal.append.AppendPlan;
import dev.fanout.internal.append.TimerRouter;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.runtime.ReplayScope;
import dev.fanout.spi.Appends.EntityAppend;
import dev.fanout.spi.internal.Timers;
import dev.fanout.spi.internal.Timers.Timer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Supplier;

/** Schedules and cancels timers in the application's transaction. */
public final class TimerScheduler<T> {

    private final Engine<T> engine;

    public TimerScheduler(Engine<T> engine) {
        this.engine = engine;
    }

    /** Stores a timer. The planner validates and encodes the append as if it were written now. */
    public void schedule(T tx, String name, Instant dueAt, Append append, Supplier<AppendPlan> planner) {
        Timers.Key key = new Timers.Key(append.entity().tenant(), name);
        Timers.check(dueAt, append);
        if (ReplayScope.isActive()) {
            return;
        }
        EntityAppend encoded =
                TimerRouter.withRoutes(planner.get().inLockOrder().get(0), List.of());
        // Rounds up to the database's precision, so that the timer is never early.
        Instant rounded = dueAt.plusNanos(999).truncatedTo(ChronoUnit.MICROS);
        engine.timerScheduled(
                timers().schedule(tx, new Timer(key, rounded, encoded, append.streams(), append.isHistoryOnly())));
    }

    /** Deletes a timer, and returns whether it existed. */
    public boolean cancel(T tx, String tenant, String name) {
        Timers.Key key = new Timers.Key(tenant, name);
        return !ReplayScope.isActive() && timers().cancel(tx, key);
    }

    private Timers<T> timers() {
        return Timers.of(engine.store())
                .orElseThrow(() -> new UnsupportedOperationException(
                        engine.store().getClass().getName() + " does not support timers"));
    }
}
