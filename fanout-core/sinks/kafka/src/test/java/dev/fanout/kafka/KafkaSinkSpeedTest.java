// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Prints how the sink compares with a plain producer, and asserts only what the topics hold. */
@Tag("long")
@FanoutTest
class KafkaSinkSpeedTest {

    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int BACKLOG = 30_000;
    private static final int ROUNDS = Boolean.getBoolean("fanout.speed") ? 3 : 1;
    private static final int BATCH = Settings.defaults().slabRecords();
    private static final int PARTITIONS = Integer.getInteger("stream.partitions", 1);
    private static final int SAMPLES = 100;
    private static final Map<String, String> PAYLOAD = Map.of("text", "x".repeat(200));

    private final Broker broker = Broker.shared();
    private HikariDataSource pool;

    @BeforeEach
    void resetDatabase(TestDatabase database) {
        database.reset();
        pool = database.pool(6);
    }

    @AfterEach
    void closePool() {
        pool.close();
    }

    @Test
    void drains_a_backlog() throws Exception {
        List<Event> events = new CopyOnWriteArrayList<>();
        List<Long> loop = new ArrayList<>();
        List<Long> engine = new ArrayList<>();
        try (Fanout<Connection> fanout = orders().child(
                        "copy", c -> c.of("orders").selfGated(observed(event -> Outcome.applied(), events::addAll)))
                .build()) {
            fanout.start();
            for (int from = 0; from < BACKLOG; from += 5_000) {
                List<Append> appends = IntStream.range(from, from + 5_000)
                        .mapToObj(i -> change(i % 1_000))
                        .toList();
                fanout.inTransaction(tx -> fanout.append(tx, appends));
            }
            Drained.await(fanout, PATIENCE);
        }
        // A new engine has no events in memory, so it reads the backlog from the database.
        for (int round = 0; round <= ROUNDS; round++) {
            loop.add(drainWithLoop(events));
            engine.add(drainWithEngine("kafka-" + round));
        }
        double loopRate = BACKLOG * 1e9 / median(loop.subList(1, ROUNDS + 1));
        double engineRate = BACKLOG * 1e9 / median(engine.subList(1, ROUNDS + 1));
        System.out.printf(
                Locale.ROOT,
                "Kafka drain: engine %.0f events/s, loop %.0f events/s, ratio %.2f%n",
                engineRate,
                loopRate,
                engineRate / loopRate);
    }

    @Test
    void publishes_50_events_a_second() throws Exception {
        String topic = broker.createTopic(1);
        BlockingQueue<long[]> deliveries = new LinkedBlockingQueue<>();
        List<Long> plain = new ArrayList<>();
        List<Long> local = new ArrayList<>();
        List<Long> published = new ArrayList<>();
        try (KafkaSink sink = KafkaSink.builder(broker.clientSettings(), topic).build();
                KafkaProducer<byte[], byte[]> producer = producer()) {
            Projection timed = event -> {
                long called = System.nanoTime();
                Outcome outcome = sink.apply(event);
                deliveries.add(new long[] {called, System.nanoTime()});
                return outcome;
            };
            ProducerRecord<byte[], byte[]> record = layout(broker.createTopic(1))
                    .encode(Events.of(EntityRef.of("order", "1"), 1, "order.changed", PAYLOAD));
            try (Fanout<Connection> fanout = orders().child(
                            "kafka", c -> c.of("orders").selfGated(timed))
                    .build()) {
                fanout.start();
                for (int round = 0; round <= ROUNDS; round++) {
                    paced(() -> {
                        long start = System.nanoTime();
                        producer.send(record).get();
                        return plain.add(System.nanoTime() - start);
                    });
                    paced(() -> {
                        fanout.inTransaction(tx -> fanout.append(tx, change(1)));
                        long committed = System.nanoTime();
                        long[] times = deliveries.poll(PATIENCE.toSeconds(), TimeUnit.SECONDS);
                        local.add(times[0] - committed);
                        return published.add(times[1] - committed);
                    });
                }
            }
        }
        assertThat(broker.read(topic)).hasSize((ROUNDS + 1) * SAMPLES);
        System.out.printf(
                Locale.ROOT,
                "Kafka p50: commit to broker %.2f ms, commit to projection %.2f ms, plain send %.2f ms%n",
                median(published.subList(SAMPLES, published.size())) / 1e6,
                median(local.subList(SAMPLES, local.size())) / 1e6,
                median(plain.subList(SAMPLES, plain.size())) / 1e6);
    }

    private long drainWithLoop(List<Event> events) throws Exception {
        String topic = broker.createTopic(3);
        RecordLayout layout = layout(topic);
        long start = System.nanoTime();
        try (KafkaProducer<byte[], byte[]> producer = producer()) {
            List<Future<RecordMetadata>> sends = new ArrayList<>();
            for (int from = 0; from < BACKLOG; from += BATCH) {
                for (Event event : events.subList(from, Math.min(from + BATCH, BACKLOG))) {
                    sends.add(producer.send(layout.encode(event)));
                }
                for (Future<RecordMetadata> send : sends) {
                    send.get();
                }
                sends.clear();
            }
            return checked(topic, System.nanoTime() - start);
        }
    }

    private long drainWithEngine(String child) throws Exception {
        String topic = broker.createTopic(3);
        Semaphore acknowledged = new Semaphore(0);
        try (KafkaSink sink = KafkaSink.builder(broker.clientSettings(), topic).build();
                Fanout<Connection> fanout = orders().build()) {
            fanout.start();
            long start = System.nanoTime();
            fanout.children()
                    .attach(ChildSpec.<Connection>named(child)
                            .of("orders")
                            .fromBeginning()
                            .selfGated(observed(sink, batch -> acknowledged.release(batch.size()))));
            assertThat(acknowledged.tryAcquire(BACKLOG, PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            return checked(topic, System.nanoTime() - start);
        }
    }

    private long checked(String topic, long nanos) {
        assertThat(broker.read(topic).stream()
                        .map(record ->
                                new String(record.headers().lastHeader("ce_id").value(), UTF_8))
                        .distinct()
                        .count())
                .isEqualTo(BACKLOG);
        Broker.join(broker.admin().deleteTopics(List.of(topic)).all());
        return nanos;
    }

    /** Reports the events that the projection has acknowledged. */
    private static Projection observed(Projection projection, Consumer<List<Event>> observer) {
        return new Projection() {
            @Override
            public Outcome apply(Event event) throws Exception {
                return apply(List.of(event)).get(0);
            }

            @Override
            public List<Outcome> apply(List<Event> batch) throws Exception {
                List<Outcome> outcomes = projection.apply(batch);
                observer.accept(batch.subList(
                        0, (int) outcomes.stream().filter(Outcome::acknowledged).count()));
                return outcomes;
            }
        };
    }

    private static void paced(Callable<?> step) throws Exception {
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        try {
            List<Future<?>> steps = new ArrayList<>();
            for (int i = 0; i < SAMPLES; i++) {
                steps.add(timer.schedule(step, i * 20L, TimeUnit.MILLISECONDS));
            }
            for (Future<?> scheduled : steps) {
                scheduled.get();
            }
        } finally {
            timer.shutdownNow();
        }
    }

    private KafkaProducer<byte[], byte[]> producer() {
        return new KafkaProducer<>(ProducerSettings.complete(
                broker.clientSettings(),
                PATIENCE,
                KafkaSink.builder(Map.of(), "any").layout().sample()));
    }

    private FanoutBuilder<Connection> orders() {
        return Fanout.builder(PostgresStore.of(pool)).stream(
                "orders", s -> s.entities("order").partitions(PARTITIONS));
    }

    private static RecordLayout layout(String topic) {
        return KafkaSink.builder(Map.of(), topic).layout();
    }

    private static Append change(int id) {
        return Append.to("order", "order-" + id).event("order.changed", PAYLOAD);
    }

    private static long median(List<Long> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }
}
