// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.CodecException;
import dev.fanout.EntityRef;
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
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/** A running application with the stream {@code assets}, the projection {@code search} and the queue {@code hooks}. */
final class Application implements AutoCloseable, Projection {

    /** The payload has a line break, and a number that a double cannot hold. */
    private static final String PAYLOAD = "{\"card\":\n\"private\",\"n\":0.12345678901234567890123}";

    /** A cause with this prefix is thrown inside a wrapper. */
    static final String THROW = "throw ";

    final Map<String, String> causesById = new ConcurrentHashMap<>();
    final List<Event> applied = new CopyOnWriteArrayList<>();
    final AtomicInteger resets = new AtomicInteger();
    final Fanout<Connection> fanout;

    /** Deliveries wait until it opens. */
    volatile CountDownLatch gate = new CountDownLatch(0);

    Application(TestDatabase database) {
        database.reset();
        fanout = Fanout.builder(PostgresStore.of(database.pool(6)))
                .settings(Settings.defaults()
                        .attempts(1)
                        .pollInterval(Duration.ofMillis(100))
                        .reconcileInterval(Duration.ofMillis(100))
                        .heartbeatInterval(Duration.ofMillis(100)))
                .nodeName("node-a")
                .stream("assets", s -> s.entities("asset").partitions(2))
                .child(
                        "search",
                        c -> c.of("assets").noRetryOn(CodecException.class).projection(this))
                .child("hooks", c -> c.of("assets").queue())
                .build();
        fanout.start();
    }

    static void eventually(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(25))
                .atMost(Duration.ofSeconds(30))
                .until(condition);
    }

    @Override
    public Outcome apply(Event event) throws InterruptedException {
        gate.await();
        String cause = causesById.get(event.entity().id());
        if (cause != null && cause.startsWith(THROW)) {
            throw new RuntimeException(
                    "indexing failed", new CodecException(cause.substring(THROW.length()), new ArithmeticException()));
        }
        if (cause != null) {
            return Outcome.park(cause);
        }
        applied.add(event);
        return Outcome.applied();
    }

    @Override
    public void reset() {
        resets.incrementAndGet();
        applied.clear();
    }

    void append(EntityRef entity) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, Append.to(entity).eventJson("Changed", PAYLOAD)));
    }

    void deliver(EntityRef entity) throws Exception {
        append(entity);
        eventually(() -> fanout.status().isDrained());
    }

    void park(EntityRef entity, String cause) throws Exception {
        causesById.put(entity.id(), cause);
        deliver(entity);
        eventually(() -> fanout.children().parked("search", entity).isPresent());
    }

    @Override
    public void close() {
        fanout.close();
    }
}
