// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static dev.fanout.rabbitmq.Broker.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Prints how the sink compares with a hand-written loop, and asserts only what the queue holds. */
@FanoutTest
@EnabledIfSystemProperty(named = "fanout.speed", matches = "true")
class RabbitSpeedTest {

    private static final int BACKLOG = 30_000;
    private static final int ENTITIES = Integer.getInteger("entities", 1_000);
    private static final int LOOP_BATCH = 1_024;
    private static final Map<String, String> PAYLOAD = Map.of("text", "x".repeat(200));

    private Broker broker;
    private String name;

    @Test
    void drains_a_backlog(TestDatabase database) throws Exception {
        broker = Broker.shared();
        name = broker.declare();
        try (HikariDataSource pool = database.pool(6)) {
            List<Event> events = appendBacklog(pool);
            List<Long> loop = new ArrayList<>();
            List<Long> engine = new ArrayList<>();
            for (int round = 0; round <= 3; round++) {
                loop.add(drainWithLoop(events));
                purge();
                engine.add(drainWithEngine(pool, "rabbit-" + round));
                purge();
            }
            System.out.printf(
                    Locale.ROOT,
                    "RabbitMQ drain: engine %.0f events/s, loop %.0f events/s, ratio %.2f (ns: %s, %s)%n",
                    rate(engine),
                    rate(loop),
                    rate(engine) / rate(loop),
                    engine,
                    loop);
        }
    }

    private static List<Event> appendBacklog(DataSource pool) throws Exception {
        List<Event> events = Collections.synchronizedList(new ArrayList<>());
        try (Fanout<Connection> fanout = engine(pool, "copy", event -> {
            events.add(event);
            return Outcome.applied();
        })) {
            fanout.start();
            for (int from = 0; from < BACKLOG; from += 5_000) {
                List<Append> appends = IntStream.range(from, from + 5_000)
                        .mapToObj(i -> Append.to("order", "" + i % ENTITIES).event("order.changed", PAYLOAD))
                        .toList();
                fanout.inTransaction(tx -> fanout.append(tx, appends));
            }
            Drained.await(fanout, PATIENCE);
        }
        return events;
    }

    /** Sends the same messages from memory, and waits for the confirms after each batch. */
    private long drainWithLoop(List<Event> events) throws Exception {
        MessageLayout layout = new MessageLayout("/fanout", event -> "order", List.of());
        return broker.admin(channel -> {
            channel.confirmSelect();
            long start = System.nanoTime();
            for (int i = 0; i < BACKLOG; i++) {
                Message message = layout.messages(events.get(i)).get(0);
                channel.basicPublish(name, message.routingKey(), true, message.properties(), message.body());
                if ((i + 1) % LOOP_BATCH == 0 || i + 1 == BACKLOG) {
                    channel.waitForConfirmsOrDie(PATIENCE.toMillis());
                }
            }
            return System.nanoTime() - start;
        });
    }

    /** A new engine reads the backlog from the database. The time runs from its first call of the sink. */
    private long drainWithEngine(DataSource pool, String child) throws Exception {
        CompletableFuture<Long> start = new CompletableFuture<>();
        CompletableFuture<Long> end = new CompletableFuture<>();
        AtomicInteger confirmed = new AtomicInteger();
        try (RabbitSink sink = RabbitSink.builder(broker.factory(), name).build();
                Fanout<Connection> fanout = engine(pool, child, new Projection() {
                    @Override
                    public Outcome apply(Event event) {
                        return apply(List.of(event)).get(0);
                    }

                    @Override
                    public List<Outcome> apply(List<Event> batch) {
                        start.complete(System.nanoTime());
                        List<Outcome> outcomes = sink.apply(batch);
                        int count = (int)
                                outcomes.stream().filter(Outcome::acknowledged).count();
                        if (confirmed.addAndGet(count) >= BACKLOG) {
                            end.complete(System.nanoTime());
                        }
                        return outcomes;
                    }
                })) {
            fanout.start();
            return end.get(PATIENCE.toSeconds(), TimeUnit.SECONDS) - start.get();
        }
    }

    private static Fanout<Connection> engine(DataSource pool, String child, Projection projection) {
        return Fanout.builder(PostgresStore.of(pool)).stream(
                        "orders", s -> s.entities("order").partitions(1))
                .child(child, c -> c.of("orders").fromBeginning().selfGated(projection))
                .build();
    }

    private void purge() throws Exception {
        int messages = broker.admin(channel -> channel.queuePurge(name).getMessageCount());
        assertThat(messages).isEqualTo(BACKLOG);
    }

    /** Returns the median rate of the rounds after the first. */
    private static double rate(List<Long> nanos) {
        return BACKLOG * 1e9 / nanos.stream().skip(1).sorted().toList().get(1);
    }
}
