// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.schedule;

import dev.fanout.Consumer;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.HistoryPolicy;
import dev.fanout.StreamSpec;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.Schedules;
import dev.fanout.internal.runtime.SanitizingLogger;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Runs the schedules of one replica. Its owner calls {@link #check} periodically, and stops the consumers. Thread-safe. */
public final class Scheduler {

    /** The pause between two calls of {@link #check}. */
    public static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    private static final SanitizingLogger LOG = SanitizingLogger.of(Scheduler.class);

    private final Fanout<?> fanout;
    private final List<ScheduleRunner<?>> runners;

    /** The engine's builder MUST have had {@link #declareQueue}. */
    public Scheduler(Fanout<?> fanout, List<Schedule> schedules, ScheduleClock clock) {
        this.fanout = fanout;
        this.runners = schedules.stream()
                .<ScheduleRunner<?>>map(schedule -> new ScheduleRunner<>(fanout, schedule, clock))
                .toList();
    }

    /** MUST follow the step that plans the streams, which would take this stream for one of the application's. */
    public static void declareQueue(FanoutBuilder<?> builder) {
        StreamSpec stream = StreamSpec.named(Schedules.QUEUE)
                .entities(Schedules.ENTITY)
                .retention(Duration.ofDays(1))
                .history(HistoryPolicy.window(Duration.ofDays(7)));
        EngineAccess.of(builder).beforeBuild((streams, _) -> streams.put(stream.name(), stream));
        // A retry schedule would requeue a run that has died of expired leases, and let it kill processes without end.
        builder.child(Schedules.QUEUE, child -> child.of(stream.name()).queue().inheritRetrySchedule(false));
    }

    /**
     * Sets the timers, unless the database is unavailable, and starts a consumer for each schedule.
     *
     * @param started receives each consumer as it starts, so that the caller can stop those before a failure
     */
    public void start(List<Consumer> started) {
        runners.forEach(runner -> started.add(runner.start()));
    }

    /** Ends the checks and the reports of failures. The consumers continue. */
    public void stop() {
        runners.forEach(ScheduleRunner::stop);
    }

    /** Lists the timers of all schedules in one query, and checks only those that lack one or have not finished their start. */
    public void check() {
        Set<String> withTimer = new HashSet<>();
        try {
            var names = runners.stream().filter(ScheduleRunner::isRunning).map(ScheduleRunner::name);
            ScheduleRunner.timers(fanout, names.toList())
                    .forEach(timer -> withTimer.add(timer.entity().id()));
        } catch (RuntimeException failure) {
            LOG.debug("cannot list the timers of all schedules, so each checks its own", failure);
        }
        runners.stream()
                .filter(runner -> runner.needsCheck(withTimer.contains(runner.name())))
                .forEach(ScheduleRunner::check);
    }
}
