// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.internal.append.AppendPlan;
import dev.fanout.internal.call.ContextTenant;
import dev.fanout.internal.call.DeliveryScope;
import dev.fanout.internal.call.HandlerCall;
import dev.fanout.internal.call.TimerTenant;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Timers;
import dev.fanout.internal.store.Timers.Timer;
import dev.fanout.internal.timer.TimerRouter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/** Schedules and cancels timers in the application's transaction. */
public record TimerScheduler<T>(Engine<T> engine) {

    /** Stores a timer. The planner validates and encodes the append as if it were written now. */
    public void schedule(T tx, String name, Instant dueAt, Append append, Supplier<AppendPlan> planner) {
        Timers.Key key = new Timers.Key(append.entity().tenant(), name);
        Timers.check(dueAt, append);
        ContextTenant.checkNotBypassed(engine.engineConfig().deliveryContext());
        if (isIgnored(tx)) {
            return;
        }
        engine.engineConfig().tenantGuard().checkScheduled(tx, append);
        EntityAppend encoded = TimerRouter.withRoutes(planner.get().appends().getFirst(), List.of());
        // Rounds up to the database's precision, so that the timer is never early.
        Instant rounded = dueAt.plusNanos(999).truncatedTo(ChronoUnit.MICROS);
        Timer timer = new Timer(key, rounded, encoded, append.streams(), append.isHistoryOnly());
        engine.timerScheduled(timers().schedule(tx, timer, DeliveryScope.versionOf(append.entity())));
    }

    /** Deletes a timer of the tenant that {@link TimerTenant} selects, and returns whether it existed. */
    public boolean cancel(T tx, String name) {
        return HandlerCall.isReplay()
                ? cancel(tx, EntityRef.DEFAULT_TENANT, name)
                : TimerTenant.cancel(
                        Objects.requireNonNull(name, "key"),
                        engine.engineConfig().deliveryContext(),
                        tenant -> cancel(tx, tenant, name),
                        inDefaultTenant -> timers().exists(tx, name, inDefaultTenant));
    }

    /** Deletes a timer, and returns whether it existed. */
    public boolean cancel(T tx, String tenant, String name) {
        Timers.Key key = new Timers.Key(tenant, name);
        ContextTenant.checkNotBypassed(engine.engineConfig().deliveryContext());
        return !isIgnored(tx) && timers().cancel(tx, key);
    }

    /**
     * Records the calling handler, and returns whether it is handling a replay. A replayed call is recorded too, because the
     * first deliveries may all have been rolled back, or date from release 0.12 or older, which recorded no caller.
     */
    private boolean isIgnored(T tx) {
        HandlerCall.attachment().ifPresent(attachment -> timers().recordCaller(tx, attachment));
        if (!HandlerCall.isReplay()) {
            return false;
        }
        DeliveryScope.childWithGaps().ifPresent(child -> timers().reportSkipped(tx, child));
        return true;
    }

    private Timers<T> timers() {
        return engine.store().timers();
    }
}
