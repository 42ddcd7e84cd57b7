// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static dev.fanout.rabbitmq.Broker.PATIENCE;
import static dev.fanout.rabbitmq.Broker.attribute;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Delivery;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.ParkedEntity;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the sink in the engine, on PostgreSQL and a real broker. */
@Tag("long")
@FanoutTest
class RabbitEngineTest {

    private static final int ENTITIES = 40;

    private Broker broker;
    private HikariDataSource pool;
    private String name;

    @BeforeEach
    void prepare(TestDatabase database) throws Exception {
        broker = Broker.shared();
        name = broker.declare();
        database.reset();
        pool = database.pool(6);
    }

    @AfterEach
    void closePool() {
        if (pool != null) {
            pool.close();
        }
    }

    @Test
    void a_broker_that_is_killed_during_a_batch_loses_and_parks_nothing() throws Exception {
        AtomicInteger sends = new AtomicInteger();
        try (RabbitSink sink = builder()
                        .routingKey(entity -> {
                            if (sends.incrementAndGet() == 700) {
                                broker.kill();
                            }
                            return "order";
                        })
                        .build();
                Fanout<Connection> fanout = start(pool, sink)) {
            appendRounds(fanout, 50);
            awaitFailure(fanout, "cannot publish to the RabbitMQ exchange");
            broker.start();
            Drained.await(fanout, PATIENCE);

            assertThat(fanout.children().parked("rabbit")).isEmpty();
        }
        assertCompleteAndInOrder(50);
    }

    @Test
    void a_node_that_is_killed_during_a_batch_is_replaced_by_the_other(TestDatabase database) throws Exception {
        int rounds;
        try (RabbitSink sink = builder().build();
                Fanout<Connection> survivor = start(pool, sink);
                ChildJvm victim = ChildJvm.running(Victim.class)
                        .arguments(database.jdbcUrl(), database.user(), database.password(), "" + broker.port, name)
                        .start()) {
            victim.awaitLine("started", PATIENCE);
            AtomicInteger appended = new AtomicInteger();
            await().atMost(PATIENCE).until(() -> {
                appendRounds(survivor, 5);
                appended.addAndGet(5);
                return victim.output().contains("inside a batch");
            });
            rounds = appended.get();
            victim.kill();
            Drained.await(survivor, PATIENCE);

            assertThat(survivor.children().parked("rabbit")).isEmpty();
        }
        assertCompleteAndInOrder(rounds);
    }

    /** A second node, whose partitions stop for good after they have sent part of a batch. */
    static final class Victim {

        private Victim() {}

        public static void main(String[] arguments) throws Exception {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(arguments[0]);
            pool.setUsername(arguments[1]);
            pool.setPassword(arguments[2]);
            RabbitSink sink = RabbitSink.builder(Broker.factory(Integer.parseInt(arguments[3])), arguments[4])
                    .routingKeys(
                            event -> {
                                if (event.version() % 5 == 3) {
                                    System.out.println("inside a batch");
                                    new CompletableFuture<Void>().join();
                                }
                                return "order";
                            },
                            "order")
                    .build();
            start(pool, sink);
            System.out.println("started");
            System.in.read();
        }
    }

    @Test
    void a_memory_alarm_shows_in_the_status_and_parks_nothing() throws Exception {
        try (RabbitSink sink = builder().build();
                Fanout<Connection> fanout = start(pool, sink)) {
            broker.memoryAlarm(true);
            try {
                appendRounds(fanout, 5);
                awaitFailure(fanout, "low on memory");
                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThat(fanout.inspect()
                                        .problems(fanout.status())
                                        .toString())
                                .contains("low on memory"));
            } finally {
                broker.memoryAlarm(false);
            }
            Drained.await(fanout, PATIENCE);

            assertThat(fanout.children().parked("rabbit")).isEmpty();
        }
        assertCompleteAndInOrder(5);
    }

    @Test
    void oversized_and_unroutable_messages_park_only_their_entities_until_a_requeue() throws Exception {
        String exchange = name + "-few";
        broker.bind(exchange, name, Map.of(), "a", "big", "z");
        try (RabbitSink sink = RabbitSink.builder(broker.factory(), exchange)
                        .routingKey(EntityRef::id)
                        .build();
                Fanout<Connection> fanout = start(pool, sink)) {
            String big = "x".repeat(Broker.MAX_MESSAGE_BYTES - 1);
            append(fanout, List.of(change("a", "1"), change("big", big), change("lost", "1"), change("z", "1")));
            append(fanout, List.of(change("a", "2"), change("big", "2"), change("lost", "2"), change("z", "2")));
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(fanout.children().parked("rabbit"))
                            .extracting(parked -> parked.entity().id() + " " + parked.waiting())
                            .containsExactlyInAnyOrder("big 2", "lost 2"));
            Drained.await(fanout, PATIENCE);
            assertThat(broker.drainNames(name)).containsOnly("a1", "a2", "z1", "z2");

            broker.bind(exchange, name, Map.of(), "lost");
            broker.maxMessageBytes(2 * Broker.MAX_MESSAGE_BYTES);
            try {
                // A channel keeps its limit. An operator would restart the broker, which takes longer.
                broker.call("rabbit_networking close_all_connections [\"reconfigured\"]");
                fanout.children().requeue("rabbit");
                await().atMost(PATIENCE).until(() -> fanout.children().parked("rabbit"), List<ParkedEntity>::isEmpty);
            } finally {
                broker.maxMessageBytes(Broker.MAX_MESSAGE_BYTES);
            }
        }
        assertThat(broker.drainNames(name))
                .hasSize(4)
                .containsSubsequence("big1", "big2")
                .containsSubsequence("lost1", "lost2");
    }

    @Test
    void an_erasure_publishes_a_tombstone_and_a_rebuild_replays_no_erased_payload() throws Exception {
        try (RabbitSink sink = builder().build();
                Fanout<Connection> fanout = start(pool, sink)) {
            append(fanout, List.of(change("a", "private"), change("b", "public")));
            Drained.await(fanout, PATIENCE);
            assertThat(broker.drain(name)).hasSize(2);

            fanout.erase(EntityRef.of("order", "a"));
            Drained.await(fanout, PATIENCE);
            assertThat(broker.drain(name)).isNotEmpty().allSatisfy(RabbitEngineTest::assertErasure);

            fanout.rebuilds().start("rabbit");
            await().atMost(PATIENCE)
                    .until(() -> fanout.rebuilds()
                            .latest("rabbit")
                            .orElseThrow()
                            .state()
                            .isOver());
        }
        Map<String, List<Delivery>> replayed = drainByEntity();
        assertThat(replayed.get("b"))
                .isNotEmpty()
                .allMatch(message -> attribute(message, "replayed").equals("true"));
        assertThat(replayed.getOrDefault("a", List.of())).allSatisfy(RabbitEngineTest::assertErasure);
    }

    private static void assertErasure(Delivery message) {
        assertThat(attribute(message, "subject")).isEqualTo("a");
        assertThat(attribute(message, "deleted")).isEqualTo("true");
        assertThat(message.getProperties().getHeaders().get("fanout-erased")).hasToString("true");
        assertThat(message.getProperties().getContentType()).isNull();
        assertThat(message.getBody()).isEmpty();
    }

    private RabbitSink.Builder builder() {
        return RabbitSink.builder(broker.factory(), name);
    }

    /** These settings would park an entity almost at once if the sink reported an outage as an ordinary failure. */
    private static Fanout<Connection> start(DataSource dataSource, RabbitSink sink) {
        Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(dataSource)).stream(
                        "orders", s -> s.entities("order").partitions(16))
                .settings(Settings.defaults()
                        .heartbeatInterval(Duration.ofSeconds(1))
                        .leaseLength(Duration.ofSeconds(4))
                        .retryBackoff(Duration.ofMillis(100))
                        .retryBackoffCap(Duration.ofMillis(500))
                        .attempts(1))
                .child("rabbit", c -> c.of("orders").selfGated(sink))
                .build();
        fanout.start();
        return fanout;
    }

    private static void awaitFailure(Fanout<Connection> fanout, String cause) {
        await().atMost(PATIENCE)
                .until(() -> fanout.status().children().stream()
                        .flatMap(child -> child.failure().stream())
                        .anyMatch(failure -> failure.cause().contains(cause)));
    }

    private Map<String, List<Delivery>> drainByEntity() throws Exception {
        return broker.drain(name).stream().collect(groupingBy(message -> attribute(message, "subject")));
    }

    /** Without repeats, each entity has all its versions in order. */
    private void assertCompleteAndInOrder(int versions) throws Exception {
        assertThat(drainByEntity())
                .hasSize(ENTITIES)
                .allSatisfy((id, messages) -> assertThat(messages.stream()
                                .map(message -> Long.valueOf(attribute(message, "entityversion")))
                                .distinct())
                        .containsExactlyElementsOf(
                                LongStream.rangeClosed(1, versions).boxed().toList()));
    }

    private static void appendRounds(Fanout<Connection> fanout, int rounds) throws Exception {
        append(
                fanout,
                IntStream.range(0, rounds * ENTITIES)
                        .mapToObj(i -> change("order-" + i % ENTITIES, "x"))
                        .toList());
    }

    private static void append(Fanout<Connection> fanout, List<Append> appends) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, appends));
    }

    private static Append change(String id, String payload) {
        return Append.to("order", id).event("order.changed", payload);
    }
}
