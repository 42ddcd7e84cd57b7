// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.flow;

import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * A node with one projection of 16 threads, and a clock to measure it by. The clock counts the ticks of a thread, so it
 * pauses while the machine stalls.
 */
public final class FlowApplication implements AutoCloseable {

    public static final String CHILD = "partner";
    static final int THREADS = 16;

    private static final long TICK_MILLIS = 20;

    /** The calls that run now. */
    final AtomicInteger running = new AtomicInteger();

    /** The calls that have started. */
    final AtomicInteger calls = new AtomicInteger();

    private final Fanout<Connection> fanout;
    private final Queue<String> delivered = new ConcurrentLinkedQueue<>();
    private final AtomicLong millis = new AtomicLong();
    private final ScheduledExecutorService ticker = Executors.newSingleThreadScheduledExecutor();
    private volatile Projection handler = event -> Outcome.applied();

    /** Starts a node whose backoffs are shorter than the defaults by the scenario's factor. */
    public FlowApplication(TestDatabase database, FlowScenario scenario) {
        Settings defaults = Settings.defaults();
        this.fanout = Fanout.builder(PostgresStore.of(database.pool(8)))
                .settings(defaults.retryBackoff(defaults.retryBackoff().dividedBy(scenario.speedUp))
                        .retryBackoffCap(defaults.retryBackoffCap().dividedBy(scenario.speedUp)))
                .stream("orders", stream -> stream.entities("order"))
                .child(CHILD, child -> child.of("orders").projection(this::call).concurrency(THREADS))
                .build();
        fanout.start();
        var _ = ticker.scheduleWithFixedDelay(
                () -> millis.addAndGet(TICK_MILLIS), TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
        append("warm-up", 0, 1);
        waitUntil(() -> !delivered.isEmpty());
    }

    private Outcome call(Event event) throws Exception {
        calls.incrementAndGet();
        running.incrementAndGet();
        try {
            Outcome outcome = handler.apply(event);
            delivered.add(event.entity().id() + " " + event.version());
            return outcome;
        } finally {
            running.decrementAndGet();
        }
    }

    void handle(Projection next) {
        handler = next;
        calls.set(0);
    }

    /** Appends an event to each of the entities {@code prefix-from}, {@code prefix-(from+1)} and so on. */
    void append(String prefix, int from, int count) {
        List<Append> appends = IntStream.range(from, from + count)
                .mapToObj(n -> Append.to("order", prefix + "-" + n).eventJson("order.placed", "{}"))
                .toList();
        try {
            fanout.inTransaction(tx -> fanout.append(tx, appends));
        } catch (Exception e) {
            throw new IllegalStateException("the events cannot be appended", e);
        }
    }

    static int number(Event event) {
        String id = event.entity().id();
        return Integer.parseInt(id.substring(id.lastIndexOf('-') + 1));
    }

    /** Returns the milliseconds for which the machine has run. */
    long now() {
        return millis.get();
    }

    void pass(long duration) {
        long end = now() + duration;
        waitUntil(() -> now() >= end);
    }

    /** Waits for the next tenth of a second, so that the time of an append does not lower the arrival rate. */
    void pace() {
        pass(100 - now() % 100);
    }

    static void waitUntil(BooleanSupplier condition) {
        await().atMost(Duration.ofMinutes(2))
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(TICK_MILLIS / 2))
                .until(condition::getAsBoolean);
    }

    /** Returns the entity and version of each successful call, in the order of the calls. */
    public List<String> delivered() {
        return List.copyOf(delivered);
    }

    /** Closes the node, so that another can take over. */
    public void stop() {
        fanout.close();
    }

    @Override
    public void close() {
        ticker.shutdownNow();
        stop();
    }
}
