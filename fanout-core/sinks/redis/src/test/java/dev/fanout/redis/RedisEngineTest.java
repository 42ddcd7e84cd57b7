// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Assets.assertStored;
import static dev.fanout.redis.Assets.asset;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.ParkedEntity;
import dev.fanout.Rebuild;
import dev.fanout.Settings;
import dev.fanout.Verified;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.Bean;
import redis.clients.jedis.UnifiedJedis;

/** Runs the sink in an engine on PostgreSQL, with a server that syncs every write. */
@Tag("long")
@FanoutTest
class RedisEngineTest {

    private static final String CHILD = "asset-cache";
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** Parks an entity almost at once after an ordinary failure. */
    private static final Settings EAGER_PARKING = Settings.defaults()
            .attempts(1)
            .retryBackoff(Duration.ofMillis(20))
            .retryBackoffCap(Duration.ofMillis(100))
            .undecidedFor(Duration.ofMillis(100));

    private HikariDataSource pool;
    private RedisServer server;
    private UnifiedJedis client;

    @BeforeEach
    void start(TestDatabase database, @TempDir Path directory) throws IOException {
        server = new RedisServer(directory, manualsSettings());
        client = Clients.single(server.port());
        database.reset();
        pool = database.pool(4);
    }

    /** Returns the manual's lines for redis.conf as options of the server. */
    private static String[] manualsSettings() throws IOException {
        return Pattern.compile("(?s)```text\n(appendonly .*?)```")
                .matcher(Files.readString(Path.of("../../../docs/reference/redis.md")))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1)
                .lines()
                .flatMap(line -> Stream.of(("--" + line).split(" ", -1)))
                .toArray(String[]::new);
    }

    @AfterEach
    void stop() {
        if (server != null) {
            server.close();
            client.close();
            pool.close();
        }
    }

    @Test
    void a_server_killed_in_a_batch_loses_and_parks_nothing() throws Exception {
        int entities = 3_000;
        AtomicInteger untilKill = new AtomicInteger();
        AtomicBoolean killed = new AtomicBoolean();
        RedisSink sink = RedisSink.builder(client, "assets")
                .value(event -> {
                    if (untilKill.decrementAndGet() == 0) {
                        server.kill();
                        killed.set(true);
                    }
                    return event.payload().json();
                })
                .build();
        try (Fanout<Connection> fanout = engine(sink)) {
            for (int version = 1; version <= 2; version++) {
                untilKill.set(version * 1_300);
                append(fanout, entities, version);
                await().atMost(TIMEOUT).until(() -> killed.getAndSet(false));
                int atKill = untilKill.get();
                await().atMost(TIMEOUT).until(() -> untilKill.get() < atKill - 3 && showsOutage(fanout));
                server.start();
                Drained.await(fanout, TIMEOUT);
                assertThat(fanout.children().parked(CHILD)).isEmpty();
                assertStored(sink, entities, version);
            }
        }
    }

    @Test
    void an_outage_does_not_park_a_single_waiting_entity() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        RedisSink sink = RedisSink.builder(client, "assets")
                .value(event -> {
                    attempts.incrementAndGet();
                    return event.payload().json();
                })
                .build();
        server.kill();
        try (Fanout<Connection> fanout = engine(sink)) {
            append(fanout, 1, 1);
            await().atMost(TIMEOUT).until(() -> attempts.get() > 10 && showsOutage(fanout));
            server.start();
            Drained.await(fanout, TIMEOUT);
            assertStored(sink, 1, 1);
        }
    }

    @Test
    void a_wrong_type_or_an_oversized_value_parks_its_entity_alone() throws Exception {
        RedisSink sink = RedisSink.builder(client, "assets")
                .value(event -> event.entity().equals(asset(8))
                        ? "é".repeat(6)
                        : event.payload().json())
                .maxValueBytes(10)
                .build();
        client.set(sink.key(asset(3)), "foreign");
        try (Fanout<Connection> fanout = engine(sink)) {
            append(fanout, 10, 1);
            append(fanout, 10, 2);
            Drained.await(fanout, TIMEOUT);
            Children<Connection> children = fanout.children();
            assertThat(children.parked(CHILD))
                    .allMatch(parked ->
                            parked.cause().contains(parked.entity().equals(asset(3)) ? "WRONGTYPE" : "12 bytes"))
                    .extracting(ParkedEntity::entity)
                    .containsExactlyInAnyOrder(asset(3), asset(8));
            assertThat(sink.get(asset(9))).contains("2");

            client.del(sink.key(asset(3)));
            children.requeue(CHILD);
            await().atMost(TIMEOUT).untilAsserted(() -> assertStored(sink, 8, 2));
        }
    }

    @Test
    void verify_finds_each_kind_of_drift_and_repair_removes_it() throws Exception {
        RedisSink sink = RedisSink.builder(client, "assets").build();
        try (Fanout<Connection> fanout = engine(sink)) {
            append(fanout, 1_200, 1);
            append(fanout, 10, 2);
            fanout.inTransaction(tx -> fanout.append(tx, Append.to(asset(5)).deleted()));
            Drained.await(fanout, TIMEOUT);
            client.del(sink.key(asset(0)), sink.key(asset(5)));
            client.hset(sink.key(asset(1)), Map.of("version", "1", "value", "1"));
            client.hset(sink.key(asset(2)), Map.of("version", "9", "value", "9"));
            client.hset(sink.key(asset(3)), Map.of("version", "damaged", "value", "0"));
            client.hset(sink.key(asset(9_999)), Map.of("version", "1", "value", "1"));

            assertThat(repair(fanout, sink))
                    .extracting(Verified.Mismatch::entity, Verified.Mismatch::kind)
                    .containsExactlyInAnyOrder(
                            tuple(asset(0), Verified.Kind.MISSING),
                            tuple(asset(1), Verified.Kind.STALE),
                            tuple(asset(2), Verified.Kind.AHEAD),
                            tuple(asset(3), Verified.Kind.MISSING),
                            tuple(asset(9_999), Verified.Kind.EXCESS));
            assertThat(repair(fanout, sink)).isEmpty();
            assertStored(sink, 5, 2);
        }
    }

    @Test
    void a_rebuild_replaces_the_values_and_leaves_erased_entities_absent() throws Exception {
        RedisSink sink = RedisSink.builder(client, "assets").build();
        try (Fanout<Connection> fanout = engine(sink)) {
            append(fanout, 100, 1);
            Drained.await(fanout, TIMEOUT);
            fanout.erase(asset(99));
            await().atMost(TIMEOUT).until(() -> sink.get(asset(99)).isEmpty());
            client.hset(sink.key(asset(0)), "value", "edited");
            client.hset("assets:session:sessions:5f2c", "creationTime", "1");
            client.hset("assets:user:7:cart", "teapot", "2");

            fanout.rebuilds().start(CHILD);
            assertThat(fanout.rebuilds()
                            .await(CHILD, TIMEOUT, progress -> {})
                            .orElseThrow()
                            .state())
                    .isEqualTo(Rebuild.State.DONE);
            assertStored(sink, 99, 1);
            assertThat(client.exists("assets:session:sessions:5f2c", "assets:user:7:cart"))
                    .isEqualTo(2);
            assertThat(sink.get(asset(99))).isEmpty();
        }
    }

    @Test
    void a_flushed_server_shows_in_the_status_until_a_rebuild() throws Exception {
        RedisSink sink = RedisSink.builder(client, "assets").build();
        try (Fanout<Connection> fanout = engine(sink)) {
            append(fanout, 20, 1);
            Drained.await(fanout, TIMEOUT);
            client.flushAll();
            await().atMost(TIMEOUT).until(() -> fanout.children().list().get(0).needsRebuild());
            assertThat(fanout.status().isHealthy()).isFalse();

            fanout.rebuilds().start(CHILD);
            fanout.rebuilds().await(CHILD, TIMEOUT, progress -> {});
            assertStored(sink, 20, 1);
            assertThat(fanout.children().list().get(0).needsRebuild()).isFalse();
            assertThat(fanout.status().problems()).isEmpty();
        }
    }

    @Test
    void the_manuals_examples_run() throws Exception {
        DataSource dataSource = pool;
        UnifiedJedis redis = client;
        // snippet: redis-sink
        RedisSink cache = RedisSink.builder(redis, "assets").build();
        var store = PostgresStore.of(dataSource);
        Fanout<Connection> fanout = Fanout.builder(store).stream("assets", s -> s.entities("asset"))
                .child("asset-cache", c -> c.of("assets").selfGated(cache))
                .build();
        fanout.start();
        // end
        try (fanout) {
            fanout.inTransaction(
                    tx -> fanout.append(tx, Append.to("asset", "42").event("asset.renamed", "pump")));
            Drained.await(fanout, TIMEOUT);
        }
        Optional<String> json = cache.get(EntityRef.of("asset", "42"));
        assertThat(json).contains("\"pump\"");
        assertThat(new CacheConfiguration().assetCache(redis).get(EntityRef.of("asset", "42")))
                .isEqualTo(json);
    }

    @Test
    void the_manuals_loop_restores_a_string_at_the_applications_own_key() throws Exception {
        RedisSink sink = CacheConfiguration.withOwnKeys(client);
        try (Fanout<Connection> fanout = engine(sink)) {
            append(fanout, 1, 7);
            Drained.await(fanout, TIMEOUT);
            assertThat(client.ttl("asset:a0")).isBetween(1L, 3_600L);
            assertThat(client.del("asset:a0")).isOne();

            Optional<String> next = Optional.of("");
            while (next.isPresent()) {
                Verified page = fanout.children().verify("asset-cache", sink, next.get());
                for (Verified.Mismatch mismatch : page.mismatches()) {
                    fanout.children().repair("asset-cache", sink, mismatch);
                }
                next = page.next();
            }

            assertThat(client.get("asset:a0")).isEqualTo("7");
        }
    }

    static class CacheConfiguration {

        static RedisSink withOwnKeys(UnifiedJedis redis) {
            // snippet: redis-keys
            return RedisSink.builder(redis, "assets")
                    .key(entity -> "asset:" + entity.id())
                    .ttl(Duration.ofHours(1))
                    .build();
            // end
        }

        // snippet: redis-spring
        @Bean
        @FanoutProjection(name = "asset-cache", stream = "assets", selfGated = true)
        RedisSink assetCache(UnifiedJedis redis) {
            return RedisSink.builder(redis, "assets").build();
        }
        // end
    }

    private Fanout<Connection> engine(RedisSink sink) {
        Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).settings(EAGER_PARKING).stream(
                        "assets", s -> s.entities("asset"))
                .child(CHILD, c -> c.of("assets").selfGated(sink))
                .build();
        fanout.start();
        return fanout;
    }

    private static void append(Fanout<Connection> fanout, int entities, int payload) throws Exception {
        List<Append> batch = IntStream.range(0, entities)
                .mapToObj(i -> Append.to(asset(i)).event("asset.changed", payload))
                .toList();
        fanout.inTransaction(tx -> fanout.append(tx, batch));
    }

    private static boolean showsOutage(Fanout<Connection> fanout) {
        return fanout.status().allChildren().stream()
                .flatMap(child -> child.failure().stream())
                .anyMatch(failure -> failure.cause().contains("cannot write to Redis"));
    }

    private static List<Verified.Mismatch> repair(Fanout<Connection> fanout, RedisSink sink) throws Exception {
        List<Verified.Mismatch> found = new ArrayList<>();
        Optional<String> next = Optional.of("");
        while (next.isPresent()) {
            Verified part = fanout.children().verify(CHILD, sink, next.get());
            for (Verified.Mismatch mismatch : part.mismatches()) {
                fanout.children().repair(CHILD, sink, mismatch);
                found.add(mismatch);
            }
            next = part.next();
        }
        return found;
    }
}
