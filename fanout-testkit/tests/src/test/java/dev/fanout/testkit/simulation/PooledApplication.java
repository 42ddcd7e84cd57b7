// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.FlowWorkload.MILLISECOND;
import static dev.fanout.testkit.simulation.FlowWorkload.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.store.PoolUsage;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/** One process in virtual time, whose handlers and requests share a pool that behaves like HikariCP. */
final class PooledApplication implements PoolUsage, AutoCloseable {

    enum Kind {
        PLAIN,
        TRANSACTIONAL,
        CONSUMER
    }

    /** A handler and its counts. */
    static final class Handler {
        final Kind kind;
        final int concurrency;
        final Runnable work;
        int calls;
        int handled;

        Handler(Kind kind, int concurrency, Runnable work) {
            this.kind = kind;
            this.concurrency = concurrency;
            this.work = work;
        }
    }

    private record Watcher(Runnable onBorrow, Runnable onReturn) {}

    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final CoroutineProcess process;
    private final MemoryDatabase database;
    private final int size;
    private final Map<Thread, Watcher> watchers = new HashMap<>();
    private final Deque<AtomicBoolean> queue = new ArrayDeque<>();
    private final List<Handler> handlers = new ArrayList<>();
    private Fanout<MemoryTransaction> fanout;
    private int active;
    private int appended;
    private long longestRequestWait;

    PooledApplication(long seed, int size) {
        this.scheduler = new CoroutineScheduler(new Random(seed));
        this.world = scheduler.newProcess();
        this.process = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
        this.size = size;
    }

    @Override
    public State state() {
        return new State(size, active, queue.size());
    }

    @Override
    public Runnable watch(Runnable onBorrow, Runnable onReturn) {
        watchers.put(Thread.currentThread(), new Watcher(onBorrow, onReturn));
        return () -> watchers.remove(Thread.currentThread());
    }

    /** Runs code with a connection. A borrow fails after 30 seconds, and a handoff to a waiting thread is not reported. */
    void withConnection(Runnable code) {
        Watcher watcher = watchers.getOrDefault(Thread.currentThread(), new Watcher(() -> {}, () -> {}));
        watcher.onBorrow().run();
        if (active < size) {
            active++;
        } else {
            AtomicBoolean granted = new AtomicBoolean();
            queue.add(granted);
            scheduler.await(process, 30 * SECOND, granted::get);
            if (queue.remove(granted)) {
                throw new IllegalStateException("no connection is available");
            }
        }
        try {
            code.run();
        } finally {
            if (queue.isEmpty()) {
                active--;
                watcher.onReturn().run();
            } else {
                queue.remove().set(true);
            }
        }
    }

    void sleep(long millis) {
        if (millis > 0 && !process.sleep(millis * MILLISECOND)) {
            throw new IllegalStateException(new InterruptedException());
        }
    }

    void query(long millis) {
        withConnection(() -> sleep(millis));
    }

    Handler handler(Kind kind, int concurrency, Runnable work) {
        Handler handler = new Handler(kind, concurrency, work);
        handlers.add(handler);
        return handler;
    }

    Fanout<MemoryTransaction> start(Settings settings, int partitions) {
        var builder = Fanout.builder(store().asStore()).settings(settings).stream(
                "assets", stream -> stream.entities("asset").partitions(partitions));
        for (Handler handler : handlers) {
            builder = builder.child(name(handler), spec -> switch (handler.kind) {
                case PLAIN -> spec.of("assets").concurrency(handler.concurrency).projection(event -> call(handler));
                case TRANSACTIONAL -> spec.of("assets").transactional((event, tx) -> call(handler));
                case CONSUMER -> spec.of("assets").queue();
            });
        }
        fanout = builder.build();
        fanout.start();
        for (Handler handler : handlers) {
            if (handler.kind == Kind.CONSUMER) {
                fanout.queue(name(handler)).register(InstanceSpec.of("all").inFlight(100));
                fanout.queue(name(handler))
                        .consume(ConsumerSpec.of(item -> call(handler)).concurrency(handler.concurrency));
            }
        }
        pass(3 * SECOND);
        return fanout;
    }

    private String name(Handler handler) {
        return "handler" + handlers.indexOf(handler);
    }

    private static Outcome call(Handler handler) {
        handler.calls++;
        handler.work.run();
        handler.handled++;
        return Outcome.applied();
    }

    private Storage<MemoryTransaction> store() {
        Storage<MemoryTransaction> memory = Storage.of(database.connect(process));
        return Parts.withPoolUsage(memory, this);
    }

    /** Appends one event to each of a number of new entities. */
    void append(int events) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < events; i++) {
                fanout.append(tx, Append.to("asset", "e" + appended++).event("changed", null));
            }
            tx.commit();
        }
    }

    /** Starts parallel requests, which each hold a connection. */
    void requests(int count, long millis) {
        for (int i = 0; i < count; i++) {
            world.execute(() -> {
                long asked = scheduler.now();
                withConnection(() -> {
                    longestRequestWait = Math.max(longestRequestWait, scheduler.now() - asked);
                    sleep(millis);
                });
            });
        }
    }

    void every(long millis, Runnable action) {
        action.run();
        world.schedule(Duration.ofMillis(millis), () -> every(millis, action));
    }

    boolean isWatched() {
        return !watchers.isEmpty();
    }

    Duration longestRequestWait() {
        return Duration.ofNanos(longestRequestWait);
    }

    void pass(long nanos) {
        await(nanos, () -> false);
    }

    /** Waits until every handler has handled every event, and checks that no call has failed or was repeated. */
    void assertDrainsWithin(long nanos) {
        await(nanos, () -> handlers.stream().allMatch(handler -> handler.handled >= appended));
        assertThat(handlers).extracting(handler -> handler.handled).containsOnly(appended);
        assertThat(handlers).extracting(handler -> handler.calls).containsOnly(appended);
    }

    private void await(long nanos, BooleanSupplier condition) {
        scheduler.await(world, nanos, () -> scheduler.failure() != null || condition.getAsBoolean());
        assertThat(scheduler.failure()).isNull();
    }

    @Override
    public void close() {
        scheduler.close();
    }
}
