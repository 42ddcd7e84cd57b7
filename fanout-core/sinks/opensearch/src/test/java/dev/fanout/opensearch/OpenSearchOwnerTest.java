// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs several databases with the same sink settings. The tests of the Redis sink cover the other cases of the shared rule. */
@Tag("long")
@FanoutTest
class OpenSearchOwnerTest {

    private static final String CHILD = "search";
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final EntityRef PUMP = EntityRef.of("asset", "pump");
    private static final EntityRef VALVE = EntityRef.of("asset", "valve");

    private final TestServer server = TestServer.running();
    private final String name = server.newName();
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private PostgresServer postgres;

    @BeforeEach
    void connect(PostgresServer postgres) {
        this.postgres = postgres;
    }

    @AfterEach
    void close() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
        server.deleteIndexes();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void another_database_writes_nothing_until_it_may_take_over(boolean isExisting) throws Exception {
        OpenSearchSink.Builder settings = server.sink(name);
        if (isExisting) {
            server.ok("PUT", "/" + name, "{}");
            settings = OpenSearchSink.builder(server.client(), name)
                    .existingIndex(name)
                    .document(Event::payload);
        }
        Fanout<Connection> first = start(newDatabase(), settings.build());
        deliver(first, "pump", "first");
        Fanout<Connection> second = start(newDatabase(), settings.build());
        write(second, "valve", "second");
        awaitError(second, "writes nothing");
        deliver(first, "pump", "next");
        assertThat(server.search(name)).containsOnly(entry(PUMP, "next"));

        second.upgraded();
        Drained.await(second, TIMEOUT);
        assertThat(server.search(name)).containsOnly(entry(PUMP, "next"), entry(VALVE, "second"));
        awaitError(first, "writes nothing");
        rebuild(second);
        assertThat(server.search(name)).containsOnly(entry(VALVE, "second"));
        assertThat(errors(second)).isEmpty();
    }

    @Test
    void an_index_of_the_previous_release_admits_its_writers_also_after_a_move_and_no_other() throws Exception {
        List<TestDatabase> earlier = List.of(newDatabase(), newDatabase(), newDatabase());
        for (TestDatabase database : earlier) {
            Fanout<Connection> fanout =
                    start(database, server.sink(name).shared().build());
            deliver(fanout, database.name(), "before");
            fanout.close();
        }
        RestApi api = new RestApi(server.client(), TIMEOUT);
        IndexMeta.read(api, name).without(IndexMeta.OWNERS).store(api, name);
        awaitError(start(newDatabase(), server.sink(name).build()), "writes nothing");

        // The creator never runs again, as after a move.
        Fanout<Connection> moved = start(earlier.get(1), server.sink(name).build());
        deliver(moved, "pump", "moved");
        assertThat(moved.status().problems()).isEmpty();

        Fanout<Connection> other = start(earlier.get(2), server.sink(name).build());
        deliver(other, "valve", "other");
        awaitError(other, "several databases");
        awaitError(moved, "several databases");
        assertThat(server.search(name)).contains(entry(PUMP, "moved"), entry(VALVE, "other"));
    }

    @Test
    void shards_that_declare_it_follow_each_other_into_the_next_generation() throws Exception {
        Fanout<Connection> first =
                start(newDatabase(), server.sink(name).shared().build());
        Fanout<Connection> second =
                start(newDatabase(), server.sink(name).shared().build());
        deliver(first, "pump", "first");
        deliver(second, "valve", "second");

        rebuild(first, Option.BESIDE, Option.FORCE);
        rebuild(second, Option.BESIDE, Option.FORCE);
        assertThat(server.search(name)).containsOnlyKeys(PUMP, VALVE);
        assertThat(errors(first)).isEmpty();
        assertThat(errors(second)).isEmpty();
    }

    @Test
    void an_index_with_documents_of_an_unknown_writer_is_left_alone() throws Exception {
        server.sink(name).build().apply(OpenSearchWritesTest.named(PUMP, 1, "runner"));

        awaitError(start(newDatabase(), server.sink(name).build()), "writes nothing");
    }

    @Test
    void only_the_owner_adds_fields_before_its_migrations() throws Exception {
        TestDatabase production = newDatabase();
        deliver(start(production, server.sink(name).build()), "pump", "production");
        OpenSearchSink next = server.sink(name)
                .mapping(TestServer.MAPPING.replace("\"size\"", "\"colour\": {\"type\": \"keyword\"}, \"size\""))
                .build();
        ManagedStore store = ManagedStore.of(next).orElseThrow();

        store.addFields(() -> "schema fanout of database staging in cluster 1");
        assertThat(server.ok("GET", "/" + name, null).toString()).doesNotContain("colour");
        store.addFields(() -> production.text("select split_part(fanout.identify_database(), ' #', 1)"));
        assertThat(server.ok("GET", "/" + name, null).toString()).contains("colour");
        assertThat(ManagedStore.of(next)).contains(store);
    }

    private Fanout<Connection> start(TestDatabase database, OpenSearchSink sink) {
        Fanout<Connection> fanout = closeLater(Fanout.builder(PostgresStore.of(closeLater(database.pool(4))))
                .settings(Settings.defaults()
                        .reconcileInterval(Duration.ofMillis(100))
                        .heartbeatInterval(Duration.ofMillis(300))
                        .leaseLength(Duration.ofSeconds(3))
                        .retryBackoffCap(Duration.ofSeconds(1)))
                .stream("assets", s -> s.entities("asset").partitions(2))
                .child(CHILD, c -> c.of("assets").selfGated(sink))
                .build());
        fanout.start();
        return fanout;
    }

    private static void write(Fanout<Connection> fanout, String id, String name) throws Exception {
        fanout.inTransaction(tx ->
                fanout.append(tx, Append.to("asset", id).event("asset.renamed", Map.of("name", name))));
    }

    private static void deliver(Fanout<Connection> fanout, String id, String name) throws Exception {
        write(fanout, id, name);
        Drained.await(fanout, TIMEOUT);
    }

    private static void rebuild(Fanout<Connection> fanout, Option... options) {
        fanout.rebuilds().start(CHILD, options);
        assertThat(fanout.rebuilds().await(CHILD, TIMEOUT, progress -> {}).map(Rebuild::state))
                .contains(Rebuild.State.DONE);
    }

    private static List<Problem> errors(Fanout<?> fanout) {
        return fanout.status().problems().stream()
                .filter(problem -> problem.kind().equals("foreign_store"))
                .toList();
    }

    private static Problem awaitError(Fanout<?> fanout, String cause) {
        return await().atMost(TIMEOUT)
                .until(
                        () -> errors(fanout),
                        found -> found.stream().anyMatch(one -> one.cause().contains(cause)))
                .get(0);
    }

    private TestDatabase newDatabase() {
        return closeLater(postgres.createDatabase());
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }
}
