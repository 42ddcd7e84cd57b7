// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Assets.applyAll;
import static dev.fanout.redis.Assets.assertOutage;
import static dev.fanout.redis.Assets.assertStored;
import static dev.fanout.redis.Assets.asset;
import static dev.fanout.redis.Assets.event;
import static dev.fanout.redis.Assets.events;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.EntityRef;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.util.JedisClusterCRC16;

/** Runs the sink on a cluster of three masters. */
@Tag("long")
class RedisClusterTest {

    private static final int SLOTS = 16_384;
    private static final List<RedisServer> SERVERS = new ArrayList<>();

    private final List<Jedis> masters = new ArrayList<>();
    private UnifiedJedis client;
    private RedisSink sink;

    @BeforeAll
    static void startCluster(@TempDir Path directory) throws IOException {
        List<String> busPorts = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            busPorts.add("" + RedisServer.freePort());
            SERVERS.add(new RedisServer(
                    directory.resolve("node" + i), "--cluster-enabled", "yes", "--cluster-port", busPorts.get(i)));
            try (Jedis admin = SERVERS.get(i).admin()) {
                admin.clusterSetConfigEpoch(i + 1);
                admin.clusterAddSlotsRange(i * SLOTS / 3, (i + 1) * SLOTS / 3 - 1);
                for (int j = 0; j < i; j++) {
                    admin.sendCommand(
                            Protocol.Command.CLUSTER,
                            "MEET",
                            RedisServer.HOST,
                            "" + SERVERS.get(j).port(),
                            busPorts.get(j));
                }
            }
        }
    }

    @AfterAll
    static void stopCluster() {
        SERVERS.forEach(RedisServer::close);
        SERVERS.clear();
    }

    @BeforeEach
    void connect() {
        awaitCluster();
        SERVERS.forEach(server -> masters.add(server.admin()));
        masters.forEach(Jedis::flushAll);
        client = Clients.cluster(SERVERS.get(0).port());
        sink = RedisSink.builder(client, "{assets}").build();
    }

    @AfterEach
    void disconnect() {
        masters.forEach(Jedis::close);
        client.close();
    }

    @Test
    void custom_keys_share_a_slot_with_their_versions() throws Exception {
        for (String form : List.of("plain:", "{tag}:", "open{", "}{tag}")) {
            Assets.useEveryCommand(RedisSink.builder(client, "assets")
                    .key(entity -> form + entity.id())
                    .build());
            assertThat(masters).allMatch(master -> master.dbSize() == 0);
        }
    }

    @Test
    void keys_spread_over_all_masters_and_scans_reach_them() throws Exception {
        List<EntityRef> entities = IntStream.range(0, 900)
                .mapToObj(i -> new EntityRef("{acme}", "asset", "{x}:" + i))
                .toList();
        masters.forEach(Jedis::scriptFlush);
        applyAll(sink, entities.stream().map(entity -> event(entity, 1)).toList());
        assertThat(masters).allMatch(master -> master.dbSize() > 200);
        assertThat(sink.held(entities)).hasSize(900);
        assertThat(sink.list(null, 1_000)).containsExactlyInAnyOrderElementsOf(entities);
        sink.reset();
        assertThat(masters).allMatch(master -> master.dbSize() == 0);
    }

    @Test
    void writes_follow_a_slot_during_and_after_its_migration() throws Exception {
        String key = sink.key(asset(0));
        int slot = JedisClusterCRC16.getSlot(key);
        Jedis source = masters.get(slot * 3 / SLOTS);
        Jedis target = masters.get((slot * 3 / SLOTS + 1) % 3);
        target.clusterSetSlotImporting(slot, source.clusterMyId());
        source.clusterSetSlotMigrating(slot, target.clusterMyId());
        applyAll(sink, events(50, 1));
        assertThat(target.clusterGetKeysInSlot(slot, 10)).contains(key);
        assertThat(sink.held(List.of(asset(0)))).containsEntry(asset(0), 1L);

        target.clusterSetSlotNode(slot, target.clusterMyId());
        source.clusterSetSlotNode(slot, target.clusterMyId());
        applyAll(sink, events(50, 2));
        assertStored(sink, 50, 2);
        assertThat(source.info("errorstats")).contains("errorstat_ASK", "errorstat_MOVED");
    }

    @Test
    void emptying_any_one_master_changes_the_store_id() throws Exception {
        for (Jedis master : masters) {
            Optional<String> id = sink.storeId();
            applyAll(sink, events(50, 1));
            assertThat(RedisSink.builder(client, "{assets}").build().storeId()).isEqualTo(id);
            master.flushAll();
            assertThat(sink.storeId()).isNotEqualTo(id);
        }
        sink.reset();
        assertThat(masters).allMatch(master -> master.dbSize() == 0);
    }

    @Test
    void a_write_waits_once_on_each_master() {
        RedisSink waiting = RedisSink.builder(client, "assets")
                .waitForReplicas(1, Duration.ofMillis(1))
                .build();
        assertOutage(waiting.apply(events(50, 1)), "0 of 1 replicas");
        masters.forEach(Jedis::configResetStat);
        assertOutage(waiting.apply(events(50, 1)), "0 of 1 replicas");
        assertThat(masters).allMatch(master -> master.info("commandstats").contains("cmdstat_wait:calls=1,"));
    }

    @Test
    void the_manuals_account_is_enough_also_while_a_marker_moves() throws Exception {
        try (UnifiedJedis restricted = Clients.withManualsAccount(SERVERS)) {
            RedisSink assets = RedisSink.builder(restricted, "assets").build();
            Assets.useEveryCommand(assets);

            Optional<String> id = assets.storeId();
            String marker = "assets:marker{0}";
            int slot = JedisClusterCRC16.getSlot(marker);
            int next = (slot * 3 / SLOTS + 1) % 3;
            Jedis source = masters.get(slot * 3 / SLOTS);
            Jedis target = masters.get(next);
            target.clusterSetSlotImporting(slot, source.clusterMyId());
            source.clusterSetSlotMigrating(slot, target.clusterMyId());
            assertThat(source.migrate(RedisServer.HOST, SERVERS.get(next).port(), marker, 0, 30_000))
                    .isEqualTo("OK");
            assertThat(assets.storeId()).isEqualTo(id);
            target.clusterSetSlotNode(slot, target.clusterMyId());
            source.clusterSetSlotNode(slot, target.clusterMyId());
            assertThat(assets.storeId()).isEqualTo(id);
        }
    }

    @Test
    void an_unserved_slot_is_an_outage() {
        Jedis first = masters.get(0);
        first.clusterDelSlots(0);
        try {
            await().until(() -> first.clusterInfo().contains("cluster_state:fail"));
            assertOutage(sink.apply(events(50, 1)), "CLUSTERDOWN");
        } finally {
            first.clusterAddSlots(0);
        }
    }

    @Test
    void a_killed_master_is_an_outage_until_it_returns() throws Exception {
        applyAll(sink, events(50, 1));
        SERVERS.get(2).kill();
        try {
            assertOutage(sink.apply(events(50, 2)), "cannot write to Redis");
        } finally {
            SERVERS.get(2).start();
        }
        awaitCluster();
        applyAll(sink, events(50, 2));
        assertStored(sink, 50, 2);
    }

    private static void awaitCluster() {
        for (RedisServer server : SERVERS) {
            try (Jedis admin = server.admin()) {
                await().atMost(Duration.ofSeconds(60))
                        .until(() -> admin.clusterInfo().contains("cluster_state:ok"));
            }
        }
    }
}
