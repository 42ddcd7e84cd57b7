// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.wake;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.Subscriber;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.jdbc.ChannelNames;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.PGConnection;

/**
 * Tests that notifications alone wake the readers of every stream that an event reaches: polls are an hour apart,
 * and surveys wake no cursor. Two nodes each have a projection and a subscriber of each stream, so one node is always
 * remote from the relay.
 */
@Tag("long")
class StreamWakeTest {

    private static final Settings SETTINGS =
            Settings.defaults().pollInterval(Duration.ofHours(1)).reconcileInterval(Duration.ofMillis(100));
    private static final List<String> NODES = List.of("a", "b");
    private static final List<String> STREAMS = List.of("orders", "including", "forwarded");

    private static EmbeddedPostgres server;

    private final TestDatabase database = server.createDatabase();
    private final List<Fanout<Connection>> nodes = new ArrayList<>();
    private final Set<String> received = ConcurrentHashMap.newKeySet();
    private int orders;

    @BeforeAll
    static void startServer() {
        server = EmbeddedPostgres.builder().start();
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @AfterEach
    void close() {
        nodes.forEach(Fanout::close);
        database.close();
    }

    /** A lane with a stream that is partitioned by tenant has a publishing statement of its own. */
    @ParameterizedTest
    @EnumSource
    void an_event_wakes_its_stream_and_the_including_and_child_streams(StreamSpec.Partitioner partitioner)
            throws Exception {
        start(stream -> stream.partitioner(partitioner));

        for (int size : List.of(1, 20, 1, 1)) {
            expect(last(save(size)).id());
        }
    }

    @Test
    void an_erasure_wakes_the_readers_of_its_entity() throws Exception {
        start(UnaryOperator.identity());
        EntityRef order = last(save(1));
        expect(order.id());

        nodes.get(0).erase(order);

        expect(order.id() + " erased");
    }

    @Test
    void await_applied_returns_for_the_children_of_either_node() throws Exception {
        start(UnaryOperator.identity());

        for (String stream : STREAMS) {
            for (int node = 0; node < NODES.size(); node++) {
                String child = stream + "-" + NODES.get(node);
                assertThat(nodes.get(node).awaitApplied(child, save(1).get(0), Engines.PATIENCE))
                        .isEqualTo(Applied.APPLIED);
            }
        }
    }

    @Test
    void an_event_wakes_the_readers_of_a_repartitioned_stream() throws Exception {
        start(UnaryOperator.identity());

        nodes.get(0).repartition("orders", 2);

        for (int size : List.of(1, 20)) {
            expect(last(save(size)).id());
        }
    }

    private void start(UnaryOperator<StreamSpec> source) throws Exception {
        for (String node : NODES) {
            FanoutBuilder<Connection> builder = Fanout.builder(
                            Stores.withoutSurveyedHeads(Storage.of(PostgresStore.of(database.pool(4))))
                                    .asStore())
                    .settings(SETTINGS)
                    .stream("orders", stream -> source.apply(stream.entities("order")))
                    .stream("including", stream -> stream.including("orders"))
                    .stream("forwarded", stream -> stream)
                    .child("forwarder", child -> child.of("orders").stream("forwarded"));
            for (String stream : STREAMS) {
                builder.child(
                        stream + "-" + node,
                        child -> child.of(stream).projection(event -> {
                            record("projection", stream, node, event);
                            return Outcome.applied();
                        }));
            }
            Fanout<Connection> fanout = builder.build();
            nodes.add(fanout);
            fanout.start();
            STREAMS.forEach(stream -> subscribe(fanout, stream, node));
        }
        awaitAnnouncements();
    }

    /** A relay notifies only once its node knows of another. */
    private void awaitAnnouncements() throws Exception {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            statement.execute("listen " + new ChannelNames(database.name(), new SchemaName("fanout")).published());
            await().until(() -> {
                save(1);
                return connection.unwrap(PGConnection.class).getNotifications(100).length > 0;
            });
        }
        expect(last(save(1)).id());
    }

    private void subscribe(Fanout<Connection> fanout, String stream, String node) {
        fanout.subscribe(stream, Filter.anyType(), new Subscriber() {
            @Override
            public void onEvent(Event event, String token) {
                record("subscriber", stream, node, event);
            }

            @Override
            public void onGap(Gap gap, String token) {}
        });
    }

    private void record(String reader, String stream, String node, Event event) {
        received.add(String.join(" ", reader, stream, node, event.entity().id() + (event.erased() ? " erased" : "")));
    }

    /** Appends to new orders in one transaction. */
    private List<Appended> save(int size) throws Exception {
        List<Append> appends = IntStream.range(0, size)
                .mapToObj(i -> Append.to("order", "o" + ++orders).eventJson("order.saved", "{}"))
                .toList();
        return nodes.get(0).inTransaction(tx -> nodes.get(0).append(tx, appends));
    }

    private static EntityRef last(List<Appended> appended) {
        return appended.get(appended.size() - 1).entity();
    }

    /** Waits until every reader on both nodes has received the event. */
    private void expect(String event) {
        List<String> expected = new ArrayList<>();
        for (String stream : STREAMS) {
            for (String node : NODES) {
                expected.add(String.join(" ", "projection", stream, node, event));
                expected.add(String.join(" ", "subscriber", stream, node, event));
            }
        }
        await().untilAsserted(() -> assertThat(received).containsAll(expected));
    }

    private static ConditionFactory await() {
        return Awaitility.await()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .atMost(Engines.PATIENCE);
    }
}
