// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Codec;
import dev.fanout.Consumer;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.internal.schedule.Schedule;
import dev.fanout.internal.schedule.ScheduleClock;
import dev.fanout.internal.schedule.Scheduler;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/** A process of a {@link SchedulePhase}, which runs one schedule as the starter does. */
final class ScheduleReplica {

    /** A run's payload is an object, which {@link IntegerCodec} refuses. */
    private static final Codec CODEC = Codec.defaultCodec();

    private final CoroutineProcess process;
    private final MemoryStore store;
    private final Fanout<MemoryTransaction> fanout;
    private final Scheduler scheduler;
    private final List<Consumer> consumers = new ArrayList<>();
    private boolean isStarted;

    /** {@code stall} gives the nanoseconds that pass before a transaction, so that replicas act on what they read earlier. */
    ScheduleReplica(CoroutineProcess process, MemoryDatabase database, Schedule schedule, LongSupplier stall) {
        this.process = process;
        this.store = database.connect(process);
        Storage<MemoryTransaction> stalling =
                Parts.intercept(Storage.of(store), Appends.class, "inTransaction", call -> {
                    var _ = process.sleep(stall.getAsLong());
                    return call.proceed();
                });
        FanoutBuilder<MemoryTransaction> builder =
                Fanout.builder(stalling.asStore()).codec(CODEC);
        Scheduler.declareQueue(builder);
        this.fanout = builder.build();
        this.scheduler = new Scheduler(fanout, List.of(schedule), ScheduleClock.DATABASE);
    }

    /** Returns at once, so that the starts of several replicas overlap. */
    void start() {
        // A node takes a moment to fire its first timer.
        var _ = process.schedule(Duration.ofMillis(Math.floorMod(process.random(), 100)), fanout::start);
        process.execute(() -> {
            try {
                scheduler.start(consumers);
            } catch (RuntimeException failure) {
                if (!process.isKilled()) {
                    throw failure;
                }
            }
            isStarted = true;
            checkLater();
        });
    }

    private void checkLater() {
        var _ = process.schedule(Scheduler.CHECK_INTERVAL, () -> {
            scheduler.check();
            checkLater();
        });
    }

    boolean isStarted() {
        return isStarted;
    }

    /** Waits for the running call. */
    void stop() {
        scheduler.stop();
        consumers.forEach(Consumer::close);
        fanout.close();
    }

    void kill() {
        process.kill();
        store.cut();
        store.close();
    }
}
