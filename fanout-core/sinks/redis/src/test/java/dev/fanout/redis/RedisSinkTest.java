// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Assets.applyAll;
import static dev.fanout.redis.Assets.assertOutage;
import static dev.fanout.redis.Assets.assertStored;
import static dev.fanout.redis.Assets.asset;
import static dev.fanout.redis.Assets.events;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Payload;
import dev.fanout.Projection;
import dev.fanout.internal.call.Acknowledgements;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.ProjectionContract;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.UnifiedJedis;

/** Runs the projection contract, and the sink's own rules, on a single server. */
@Tag("long")
class RedisSinkTest extends ProjectionContract {

    private static RedisServer server;

    private Jedis admin;
    private UnifiedJedis client;
    private RedisSink sink;

    @BeforeAll
    static void startServer(@TempDir Path directory) throws IOException {
        server = new RedisServer(directory);
    }

    @AfterAll
    static void stopServer() {
        if (server != null) {
            server.close();
        }
    }

    @BeforeEach
    void connect() {
        admin = server.admin();
        admin.flushAll();
        client = Clients.single(server.port());
        sink = RedisSink.builder(client, "assets").build();
    }

    @AfterEach
    void disconnect() {
        admin.configSet("requirepass", "");
        admin.configSet("min-replicas-to-write", "0");
        admin.replicaofNoOne();
        mendStore();
        client.close();
        admin.close();
    }

    @Test
    void local_headers_reach_no_value() {
        Event event = new Event(
                UUID.randomUUID(),
                EntityRef.of("asset", "pump"),
                1,
                "asset.renamed",
                Payload.of("1", Codec.defaultCodec()),
                Map.of("origin", "shop", "MDC-user", "alice", "local-auth-user", "alice"),
                Instant.EPOCH,
                false);
        RedisSink envelopes = RedisSink.builder(client, "envelopes")
                .value(e -> e.headers().toString())
                .build();

        assertThat(envelopes.apply(event)).isEqualTo(Outcome.applied());
        assertThat(envelopes.get(event.entity())).contains("{origin=shop}");
    }

    @Override
    protected Projection projection() {
        admin.flushAll();
        return sink;
    }

    @Override
    protected Event event(EntityRef entity, long version) {
        return Assets.event(entity, version);
    }

    @Override
    protected Object read(EntityRef entity) {
        return sink.get(entity).orElse(null);
    }

    @Override
    protected Object readAll() {
        return admin.keys("*").stream().collect(Collectors.toMap(key -> key, admin::hgetAll));
    }

    @Override
    protected void breakStore() {
        admin.configSet("maxmemory", "1");
    }

    @Override
    protected void mendStore() {
        admin.configSet("maxmemory", "0");
    }

    @Test
    void versions_are_compared_exactly_above_the_range_of_a_double() throws Exception {
        Event newest = event(asset(0), 11).in(32_767);
        applyAll(sink, List.of(event(asset(0), 9), event(asset(0), 10)));
        assertStored(sink, 1, 10);
        applyAll(
                sink,
                List.of(
                        event(asset(0), 10).in(32_767),
                        newest,
                        event(asset(0), 9).in(32_767)));
        applyAll(sink, List.of(event(asset(0), 99)));
        assertStored(sink, 1, 11);
        assertThat(sink.held(List.of(asset(0), asset(1)))).isEqualTo(Map.of(asset(0), newest.gateVersion()));
    }

    @Test
    void a_tombstone_expires_unless_the_entity_is_recreated() {
        applyAll(sink, List.of(event(asset(0), 1), Events.tombstone(asset(0), 2)));
        assertThat(admin.hgetAll("assets:default:asset:a0")).isEqualTo(Map.of("version", "2"));
        assertThat(admin.ttl(sink.key(asset(0)))).isBetween(86_000L, 86_400L);
        applyAll(sink, List.of(event(asset(0), 3)));
        assertThat(admin.ttl(sink.key(asset(0)))).isEqualTo(-1);

        RedisSink brief = RedisSink.builder(client, "assets")
                .tombstoneTtl(Duration.ofMillis(20))
                .build();
        applyAll(brief, List.of(Events.tombstone(asset(0), 4)));
        await().until(() -> !client.exists(sink.key(asset(0))));
    }

    @Test
    void a_null_value_reads_as_absent_and_keeps_its_version() {
        RedisSink some = RedisSink.builder(client, "assets")
                .value(e -> e.version() == 2 ? null : "")
                .build();
        applyAll(some, events(1, 1));
        assertThat(some.get(asset(0))).contains("");
        applyAll(some, events(1, 2));
        applyAll(some, events(1, 1));
        assertThat(some.get(asset(0))).isEmpty();
        assertThat(admin.ttl(some.key(asset(0)))).isEqualTo(-1);
    }

    @Test
    void a_failing_value_function_ends_the_batch_at_its_event() {
        RuntimeException failure = new IllegalStateException("no value");
        RedisSink failing = RedisSink.builder(client, "assets")
                .value(event -> {
                    if (event.version() == 2) {
                        throw failure;
                    }
                    return event.payload().json();
                })
                .build();
        assertThat(failing.apply(List.of(event(asset(0), 1), event(asset(0), 2), event(asset(0), 3))))
                .containsExactly(Outcome.applied(), Outcome.failed(failure));
        assertStored(sink, 1, 1);
    }

    @Test
    void a_refused_key_repeats_no_other_write() throws Exception {
        applyAll(sink, events(1, 1));
        client.set(sink.key(asset(3)), "foreign");
        admin.configResetStat();
        Acknowledgements partition = new Acknowledgements();
        List<Event> batch = events(10, 2);

        assertThat(partition.call(() -> sink.apply(batch))).hasSize(4).last().isInstanceOf(Outcome.Park.class);
        assertThat(partition.call(() -> sink.apply(batch.subList(4, 10))))
                .hasSize(6)
                .containsOnly(Outcome.applied());

        assertThat(admin.info("commandstats")).contains("cmdstat_evalsha:calls=10,");
    }

    @Test
    void a_flushed_script_is_loaded_again_and_pipelining_resumes() {
        applyAll(sink, events(1, 1));
        admin.scriptFlush();
        applyAll(sink, events(2_000, 2));
        assertStored(sink, 2_000, 2);
        admin.configResetStat();
        applyAll(sink, events(2_000, 3));
        assertThat(admin.info("commandstats"))
                .contains("cmdstat_evalsha:calls=2000,")
                .doesNotContain("cmdstat_eval:");
    }

    @Test
    void a_full_server_is_an_outage_but_accepts_tombstones() {
        applyAll(sink, events(1, 1));
        breakStore();
        assertOutage(sink.apply(events(3, 2)), "raise maxmemory");
        applyAll(sink, List.of(Events.tombstone(asset(0), 3)));
        assertThat(sink.get(asset(0))).isEmpty();
    }

    @Test
    void a_replica_is_an_outage() throws Exception {
        try (ServerSocket silentMaster = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            admin.replicaof(RedisServer.HOST, silentMaster.getLocalPort());
            assertOutage(sink.apply(events(3, 1)), "READONLY");
            admin.replicaofNoOne();
        }
    }

    @Test
    void missing_replicas_are_an_outage() {
        admin.configSet("min-replicas-to-write", "1");
        assertOutage(sink.apply(events(3, 1)), "NOREPLICAS");
    }

    @Test
    void the_manuals_account_is_enough() throws Exception {
        try (UnifiedJedis restricted = Clients.withManualsAccount(List.of(server))) {
            Assets.useEveryCommand(RedisSink.builder(restricted, "assets").build());
            RedisSink waiting = RedisSink.builder(restricted, "assets")
                    .waitForReplicas(1, Duration.ofMillis(1))
                    .build();
            assertOutage(waiting.apply(events(1, 1)), "0 of 1 replicas");
        }
    }

    @Test
    void the_store_id_changes_with_a_flush_and_not_with_existing_data_or_another_process() throws Exception {
        applyAll(sink, events(3, 1));
        assertThat(admin.dbSize()).as("no marker without an engine").isEqualTo(3);
        Optional<String> id = sink.storeId();
        RedisSink other = RedisSink.builder(client, "assets").build();
        assertThat(other.storeId()).isEqualTo(id);
        applyAll(sink, events(3, 2));
        applyAll(other, events(3, 3));
        assertThat(sink.storeId()).isEqualTo(id);
        assertThat(sink.list(null, 10)).hasSize(3);

        admin.flushAll();
        applyAll(sink, events(3, 4));
        assertThat(other.storeId()).isNotEqualTo(id).isEqualTo(sink.storeId());
    }

    @Test
    void missing_credentials_are_an_outage() {
        admin.configSet("requirepass", "test");
        admin.auth("test");
        try (UnifiedJedis anonymous = Clients.single(server.port())) {
            assertOutage(RedisSink.builder(anonymous, "assets").build().apply(events(3, 1)), "NOAUTH");
        }
    }

    @Test
    void a_reset_deletes_only_the_keys_of_its_sink() throws Exception {
        List<RedisSink> sinks = Stream.of("a*", "a?", "a[b]", "a\\", "{a}", "a", "a:default", "ab")
                .map(name -> RedisSink.builder(client, name).build())
                .toList();
        sinks.forEach(each -> applyAll(each, events(2, 1)));
        admin.set("a:session:user:7", "kept");
        admin.hset("a:settings", "theme", "kept");
        for (RedisSink each : sinks) {
            assertThat(each.list(null, 10)).containsExactly(asset(0), asset(1));
            each.reset();
            assertThat(each.list(null, 10)).isEmpty();
        }
        assertThat(admin.keys("*")).containsExactlyInAnyOrder("a:session:user:7", "a:settings");
    }

    @Test
    void a_listing_crosses_scan_windows_and_resumes_in_another_process() throws Exception {
        applyAll(sink, events(100, 1));
        OwnHashes hashes = new OwnHashes(new Client(client), new KeyLayout("assets"));
        KeyLister lister = new KeyLister(hashes.client(), hashes.layout(), 30, hashes::written);
        List<EntityRef> listed = new ArrayList<>();
        for (List<EntityRef> page = lister.list(null, 7);
                !page.isEmpty();
                page = lister.list(page.get(page.size() - 1), 7)) {
            listed.addAll(page);
        }
        assertThat(listed).hasSize(100).doesNotHaveDuplicates();
        assertThat(sink.list(listed.get(40), 5)).isEqualTo(listed.subList(41, 46));
        assertThat(sink.list(listed.get(10), 5)).isEqualTo(listed.subList(11, 16));
    }
}
