// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Assets.applyAll;
import static dev.fanout.redis.Assets.assertOutage;
import static dev.fanout.redis.Assets.assertStored;
import static dev.fanout.redis.Assets.events;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.args.ClientPauseMode;

/** Runs the sink on a master and its replica. New connections go to the current master, as with a DNS name. */
@Tag("long")
class RedisFailoverTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private RedisServer first;
    private RedisServer second;
    private volatile int masterPort;
    private UnifiedJedis client;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        first = new RedisServer(directory.resolve("first"), "--repl-diskless-sync-delay", "0");
        second = new RedisServer(directory.resolve("second"), "--repl-diskless-sync-delay", "0");
        masterPort = first.port();
        follow(second, first);
        client = RedisClient.builder()
                .hostAndPort(RedisServer.HOST, masterPort)
                .clientConfig(DefaultJedisClientConfig.builder()
                        .socketTimeoutMillis(30_000)
                        .hostAndPortMapper(any -> new HostAndPort(RedisServer.HOST, masterPort))
                        .build())
                .build();
    }

    @AfterEach
    void stop() {
        if (first != null) {
            first.close();
            second.close();
            client.close();
        }
    }

    @Test
    void a_write_reconnects_after_readonly() {
        RedisSink sink = RedisSink.builder(client, "assets").build();
        applyAll(sink, events(3, 1));
        promote();
        demote();
        assertOutage(sink.apply(events(3, 2)), "READONLY");
        applyAll(sink, events(3, 2));
        assertStored(sink, 3, 2);
    }

    @Test
    void a_reset_reconnects_after_readonly() throws Exception {
        RedisSink sink = RedisSink.builder(client, "assets").build();
        applyAll(sink, events(3, 1));
        promote();
        demote();
        assertThatThrownBy(sink::reset).hasMessageContaining("READONLY");
        sink.reset();
        assertThat(sink.list(null, 10)).isEmpty();
    }

    @Test
    void a_write_that_no_replica_has_is_not_acknowledged_and_raises_no_alarm() throws Exception {
        RedisSink sink = waiting(Duration.ofSeconds(1));
        Optional<String> id = sink.storeId();
        applyWhenConfirmed(sink, 1);
        promote();
        assertOutage(sink.apply(events(3, 2)), "0 of 1 replicas");
        demote();
        applyWhenConfirmed(sink, 2);
        assertStored(sink, 3, 2);
        assertThat(sink.storeId()).isEqualTo(id);
    }

    @Test
    void a_repeated_write_still_waits_for_a_replica_that_lags() {
        RedisSink sink = waiting(Duration.ofMillis(100));
        applyWhenConfirmed(sink, 1);
        try (Jedis replica = second.admin()) {
            replica.clientPause(TIMEOUT.toMillis(), ClientPauseMode.WRITE);
            assertOutage(sink.apply(events(3, 2)), "0 of 1 replicas");
            assertOutage(sink.apply(events(3, 2)), "0 of 1 replicas");
            replica.clientUnpause();
        }
        applyWhenConfirmed(sink, 2);
    }

    @Test
    void acknowledged_writes_that_a_failover_loses_change_the_store_id() throws Exception {
        RedisSink sink = RedisSink.builder(client, "assets").build();
        Optional<String> id = sink.storeId();
        applyWhenConfirmed(waiting(Duration.ofSeconds(1)), 1);
        promote();
        applyAll(sink, events(3, 2));
        demote();
        assertOutage(sink.apply(events(1, 3)), "READONLY");
        applyAll(sink, events(1, 3));
        assertThat(sink.storeId()).isNotEqualTo(id);
    }

    @Test
    void a_restart_changes_the_store_id_unless_every_write_was_saved() throws Exception {
        second.kill();
        RedisSink sink = RedisSink.builder(client, "assets").build();
        Optional<String> unsaved = sink.storeId();
        Optional<String> id = idAfterRestart(sink);
        assertThat(id).isNotEqualTo(unsaved);

        applyAll(sink, events(3, 1));
        try (Jedis admin = first.admin()) {
            admin.save();
        }
        assertThat(idAfterRestart(sink)).isEqualTo(id);
        applyAll(sink, events(3, 2));
        assertThat(idAfterRestart(sink)).isNotEqualTo(id);
    }

    private Optional<String> idAfterRestart(RedisSink sink) throws Exception {
        first.kill();
        first.start();
        return sink.storeId();
    }

    private RedisSink waiting(Duration timeout) {
        return RedisSink.builder(client, "assets").waitForReplicas(1, timeout).build();
    }

    private static void applyWhenConfirmed(RedisSink sink, long version) {
        await().atMost(TIMEOUT).untilAsserted(() -> applyAll(sink, events(3, version)));
    }

    /** Promotes the replica. The old master keeps accepting writes, as during a planned failover. */
    private void promote() {
        try (Jedis admin = second.admin()) {
            admin.replicaofNoOne();
        }
    }

    private void demote() {
        masterPort = second.port();
        follow(first, second);
    }

    private static void follow(RedisServer replica, RedisServer master) {
        try (Jedis admin = replica.admin()) {
            admin.replicaof(RedisServer.HOST, master.port());
            await().atMost(TIMEOUT).until(() -> admin.info("replication").contains("master_link_status:up"));
        }
    }
}
