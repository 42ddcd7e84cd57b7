// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.schedule;

import static dev.fanout.EntityRef.DEFAULT_TENANT;

import dev.fanout.ClosedException;
import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.Entity;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.Schedules;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Timers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Runs one schedule. A timer appends an event for each due time, and the consumer sets the next timer before it calls the task.
 * The due time is the event's idempotency key, so a timer that two replicas set gives one run. It is also part of the timer's key:
 * otherwise a slow replica could replace the next timer with one that has already fired, which would end the schedule.
 */
final class ScheduleRunner<T> {

    private static final SanitizingLogger LOG = SanitizingLogger.of(ScheduleRunner.class);

    private final Fanout<T> fanout;
    private final Schedule schedule;
    private final ScheduleClock clock;
    private final String name;
    private final EntityRef entity;
    private volatile boolean running;
    private volatile boolean starting;

    ScheduleRunner(Fanout<T> fanout, Schedule schedule, ScheduleClock clock) {
        this.fanout = fanout;
        this.schedule = schedule;
        this.clock = clock;
        this.name = schedule.name();
        this.entity = EntityRef.of(Schedules.ENTITY, name);
    }

    /** Sets the timer before it returns, unless the database is unavailable. */
    synchronized Consumer start() {
        starting = true;
        running = true;
        check();
        return fanout.queue(Schedules.QUEUE)
                .consume(ConsumerSpec.of(this::run).instance(name).lease(schedule.lease()));
    }

    void stop() {
        running = false;
    }

    String name() {
        return name;
    }

    boolean isRunning() {
        return running;
    }

    boolean needsCheck(boolean hasTimer) {
        return running && (starting || (schedule.isOn() && !hasTimer));
    }

    /**
     * Registers the instance and applies the due times after a start. Later calls replace a missing timer, which an old replica
     * whose schedule is off may have cancelled. A waiting run sets the next timer itself, so that runs do not pile up.
     */
    synchronized void check() {
        try {
            Queue queue = fanout.queue(Schedules.QUEUE);
            if (starting) {
                Filter runs = Filter.type(Schedules.DUE, Schedules.REQUESTED);
                Filter own = runs.where("payload.name").equalTo(name);
                queue.declare(InstanceSpec.of(name).filter(own));
            }
            if (timers(fanout, List.of(name)).isEmpty() ? schedule.isOn() && isIdle(queue) : starting) {
                setTimer();
            }
            starting = false;
        } catch (StoreUnavailableException | ClosedException unavailable) {
            LOG.debug("schedule={} cannot set its timer now", name);
        } catch (Exception failure) {
            LOG.warn("schedule={} could not set its timer, and tries again", name, failure);
        }
    }

    private boolean isIdle(Queue queue) {
        return EngineAccess.of(queue).depth(DEFAULT_TENANT, name).stream().allMatch(depth -> depth.items() == 0);
    }

    private Outcome run(Queue.Item item) throws Exception {
        Event event = item.event();
        if (event.erased() || stored().map(Entity::version).orElse(0L) > event.version()) {
            return Outcome.skip("a later run replaces it");
        }
        setTimer();
        if (!schedule.isOn() && event.type().equals(Schedules.DUE)) {
            return Outcome.skip("the schedule is switched off");
        }
        try {
            schedule.task().run(Schedules.dueAt(event));
            return Outcome.applied();
        } catch (Exception failure) {
            if (running) { // a shutdown's interrupt is no failure
                report(failure);
            }
            throw failure;
        }
    }

    /** The queue reports only an item that has failed for 30 seconds, and the next run may replace it sooner. */
    private void report(Exception failure) {
        try {
            fanout.report(
                    ProblemKind.QUEUE_ITEMS_STALLED.problem(
                            Schedules.QUEUE + "/" + name,
                            "schedule " + name + " has failed within the last minute",
                            Fanout.describeFailure(failure).lines().findFirst().orElse(""),
                            "Fix the cause; the run is retried until the next one is due."),
                    Duration.ofMinutes(1));
        } catch (RuntimeException unreported) {
            failure.addSuppressed(unreported);
        }
    }

    private void setTimer() throws Exception {
        // Read before the time, or a timer that is set in between would seem to come from another expression.
        List<Timers.Waiting> timers = timers(fanout, List.of(name));
        Instant now = fanout.inspect().databaseTime().orElseThrow();
        if (timers.stream().anyMatch(timer -> !timer.dueAt().isAfter(now))) {
            return; // cancelling an overdue timer would lose its run
        }
        Optional<Entity> stored = stored();
        // In a test that is ahead of the clock, the next run needs a new due time, but waits as if it were not.
        Instant reached = stored.map(known -> clock.reached(fanout, known, now)).orElse(now);
        Optional<Instant> next = schedule.next().apply(reached);
        String key = Schedules.ENTITY + "/" + name + "/" + next.orElse(now);
        fanout.inTransaction(tx -> {
            if (stored.filter(Entity::deleted).isPresent()) { // the timers of an erased entity never fire
                fanout.append(tx, Schedules.event(name, Schedules.ENTITY + ".recreated", now));
            }
            for (Timers.Waiting timer : timers) {
                if (!timer.key().equals(key)) {
                    fanout.cancel(tx, DEFAULT_TENANT, timer.key());
                }
            }
            if (next.isPresent() && timers.stream().map(Timers.Waiting::key).noneMatch(key::equals)) {
                var run = Schedules.event(name, Schedules.DUE, next.get());
                fanout.schedule(tx, key, schedule.next().apply(now).orElseThrow(), run.key(key));
            }
            return true;
        });
    }

    private Optional<Entity> stored() throws Exception {
        return fanout.inTransaction(tx -> fanout.find(tx, entity));
    }

    static List<Timers.Waiting> timers(Fanout<?> fanout, List<String> names) {
        var own = new Timers.Selection(Timers.Selection.Scope.ENTITY, DEFAULT_TENANT, Schedules.ENTITY, names);
        return names.isEmpty() ? List.of() : EngineAccess.of(fanout.inspect()).timers(own, 100 * names.size());
    }
}
