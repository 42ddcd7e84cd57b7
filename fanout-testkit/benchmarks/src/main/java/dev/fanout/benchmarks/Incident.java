// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import static dev.fanout.benchmarks.RecoveryFigure.CALLS;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Inventory;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.benchmarks.RecoveryFigure.Meter;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A node with default settings whose only handler works, fails for every entity, and is repaired. */
final class Incident implements AutoCloseable {

    private static final String CHILD = "orders-copy";
    private static final String INSTANCE = "worker";
    private static final int APPENDS_PER_TRANSACTION = 100;

    private final TestDatabase database;
    private final int size;
    private final HikariDataSource pool;
    private final Fanout<Connection> fanout;
    private final AtomicLong applied = new AtomicLong();
    private volatile Function<Event, Outcome> handler = event -> Outcome.applied();

    private Incident(TestDatabase database, int size, boolean isQueue) {
        this.database = database;
        this.size = size;
        this.pool = Connections.pool(Address.of(database));
        this.fanout = Fanout.builder(PostgresStore.of(pool)).stream("orders", s -> s.entities("order"))
                .child(
                        CHILD,
                        c -> isQueue ? c.of("orders").queue() : c.of("orders").projection(this::handle))
                .build();
    }

    static void ofProjection(TestDatabase database, int size, Meter meter) throws SQLException {
        try (Incident incident = new Incident(database, size, false)) {
            incident.runProjection(meter);
        }
    }

    static void ofQueue(TestDatabase database, int size, Meter meter) throws SQLException {
        try (Incident incident = new Incident(database, size, true)) {
            incident.runQueue(meter);
        }
    }

    private void runProjection(Meter meter) throws SQLException {
        List<Appended> appended = append(0, size + 2 * CALLS);
        meter.measure("drain", appended.size(), () -> apply(appended.size(), fanout::start));
        List<Appended> request = appended.subList(0, Math.min(size, APPENDS_PER_TRANSACTION));
        fanout.awaitApplied(CHILD, appended.get(appended.size() - 1), Duration.ofMinutes(1));
        meter.measure("await", 1, () -> fanout.awaitApplied(CHILD, Duration.ofMinutes(1), request));
        meter.measure("verify", size, this::verify);
        meter.measure("trace", CALLS, () -> each(0, this::trace));
        meter.measure("erase", CALLS, () -> each(size, id -> fanout.erase(order(id))));

        parkAll();
        meter.measure("parked.list", size, () -> fanout.children().parked(CHILD));
        meter.measure("parked.erase", CALLS, () -> each(size + CALLS, id -> fanout.erase(order(id))));
        meter.measure("parked.requeue", size, () -> {
            apply(size, () -> fanout.children().requeue(CHILD));
            awaitParked(0);
        });
        parkAll();
        meter.measure("parked.discard", size, () -> {
            fanout.children().discard(CHILD);
            awaitParked(0);
        });

        fanout.children().pause(CHILD);
        append(0, size);
        Bench.await("the relay", () -> database.number(Sql.named("recovery-count-outbox")) == 0);
        meter.measure("paused.trace", CALLS, () -> each(size - CALLS, this::trace));
        meter.measure("paused.status", CALLS, () -> each(0, any -> fanout.status()));
    }

    private void runQueue(Meter meter) throws SQLException {
        Queue queue = fanout.queue(CHILD);
        queue.register(InstanceSpec.of(INSTANCE).inFlight(JobQueue.THREADS));
        append(0, size);
        meter.measure(
                "queue.drain",
                size,
                () -> apply(size, () -> {
                    fanout.start();
                    queue.consume(ConsumerSpec.of(item -> handle(item.event()))
                            .instance(INSTANCE)
                            .concurrency(JobQueue.THREADS));
                }));
        parkAll();
        meter.measure("queue.requeue", size, () -> apply(size, queue::requeueAll));

        handler = event -> Integer.parseInt(event.entity().id()) % 2 == 0
                ? Outcome.applied()
                : Outcome.failed(new IllegalStateException("rejected"));
        long wanted = applied.get() + size / 2;
        meter.measure("queue.half", size, () -> {
            append(0, size);
            Bench.await("the healthy jobs", applied::get, wanted);
        });
    }

    private Outcome handle(Event event) {
        // An erasure's tombstone belongs to no measurement.
        if (event.deleted()) {
            return Outcome.applied();
        }
        Outcome outcome = handler.apply(event);
        if (outcome.acknowledged()) {
            applied.incrementAndGet();
        }
        return outcome;
    }

    /** Appends an event to each entity from {@code first} to before {@code end}. */
    private List<Appended> append(int first, int end) throws SQLException {
        List<Appended> appended = new ArrayList<>();
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(false);
            for (int from = first; from < end; from += APPENDS_PER_TRANSACTION) {
                appended.addAll(fanout.append(
                        connection,
                        IntStream.range(from, Math.min(end, from + APPENDS_PER_TRANSACTION))
                                .mapToObj(id -> Append.to("order", Integer.toString(id))
                                        .eventJson("order.placed", JobQueue.PAYLOAD))
                                .toList()));
                connection.commit();
            }
        }
        fanout.committed();
        return appended;
    }

    /** Runs a trigger, and waits until the handler has applied so many more events. */
    private void apply(int events, Runnable trigger) {
        long wanted = applied.get() + events;
        trigger.run();
        Bench.await("the events", applied::get, wanted);
    }

    private void parkAll() throws SQLException {
        handler = event -> Outcome.park("rejected");
        append(0, size);
        awaitParked(size);
        handler = event -> Outcome.applied();
    }

    private void awaitParked(int count) {
        Bench.await(count + " parked entities", () -> {
            // A count of a large table would otherwise take a processor from the node.
            Bench.pause(Duration.ofMillis(10));
            return database.number(Sql.named("recovery-count-parked")) == count;
        });
    }

    private void verify() {
        try {
            for (Optional<String> next = Optional.of(""); next.isPresent(); ) {
                next = fanout.children()
                        .verify(CHILD, new FirstVersions(), next.get())
                        .next();
            }
        } catch (Exception e) {
            throw new IllegalStateException("the verification failed", e);
        }
    }

    private void trace(int id) {
        fanout.inspect().deliveries(order(id));
    }

    private static void each(int first, IntConsumer call) {
        IntStream.range(first, first + CALLS).forEach(call);
    }

    private static EntityRef order(int id) {
        return new EntityRef(EntityRef.DEFAULT_TENANT, "order", Integer.toString(id));
    }

    @Override
    public void close() {
        fanout.close();
        pool.close();
    }

    /** A store that holds the first version of every entity. */
    private static final class FirstVersions implements Inventory {
        @Override
        public Map<EntityRef, Long> held(Collection<EntityRef> entities) {
            return entities.stream().collect(Collectors.toMap(entity -> entity, entity -> 1L));
        }

        @Override
        public void reapply(Event event) {}

        @Override
        public void remove(EntityRef entity) {}
    }
}
