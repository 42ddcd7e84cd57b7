// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Assets.applyAll;
import static dev.fanout.redis.Assets.asset;
import static dev.fanout.redis.Assets.event;
import static dev.fanout.redis.Assets.events;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.AuditedStore;
import dev.fanout.AuditedStore.Repair;
import dev.fanout.EntityRef;
import dev.fanout.testkit.Events;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.UnifiedJedis;

/** Runs a sink whose name is also the prefix of other keys. */
@Tag("long")
class RedisSharedPrefixTest {

    private static final Map<String, Map<String, String>> APPLICATION = Map.of(
            "shop:session:sessions:5f2c", Map.of("creationTime", "1"),
            "shop:user:7:cart", Map.of("teapot", "2"),
            "shop:user:8:cart", Map.of("version", "3", "teapot", "2"),
            "shop:config:vat:de", Map.of("version", "3", "value", "19", "author", "ann"),
            "shop:version:{api}", Map.of("version", "3"));

    private static RedisServer server;
    private static UnifiedJedis client;

    private final RedisSink sink = RedisSink.builder(client, "shop").build();

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        server = new RedisServer(directory);
        client = Clients.single(server.port());
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            client.close();
            server.close();
        }
    }

    @BeforeEach
    void writeApplicationKeys() {
        client.flushAll();
        APPLICATION.forEach(client::hset);
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop", "shop:eu"})
    void a_reset_deletes_all_that_the_sink_wrote_and_nothing_else(String name) throws Exception {
        client.hset("shop:stats:visits:today", "value", "7");
        client.hset("shop:app:ios:latest", "version", "1.2");
        writeEveryForm(name.equals("shop") ? "shop:eu" : "shop");
        Set<String> others = client.keys("*");
        for (RedisSink each : List.of(RedisSink.builder(client, name).build(), withCustomKeys(name))) {
            writeEveryForm(name);
            each.reset();
            assertThat(client.keys("*")).isEqualTo(others);
            assertApplicationKeysAreIntact();
        }
    }

    @Test
    void verification_and_audits_neither_list_nor_repair_the_applications_hashes() throws Exception {
        writeEveryForm("shop:eu");
        applyAll(sink, events(1, 1));
        assertThat(sink.list(null, 100)).containsExactly(asset(0));
        assertThat(Assets.keys(sink)).containsExactly(key(sink, asset(0)));

        EntityRef vat = new EntityRef("config", "vat", "de");
        assertThat(sink.repair(new Repair(key(sink, vat), Assets.entry(sink, vat), null, null, 0)))
                .isFalse();
        sink.remove(new EntityRef("user", "7", "cart"));
        client.set(sink.key(asset(1)), "text");
        sink.remove(asset(1));
        assertThat(client.get(sink.key(asset(1)))).isEqualTo("text");
        assertApplicationKeysAreIntact();
    }

    @Test
    void a_replay_and_a_removal_keep_a_field_that_the_application_added() throws Exception {
        String key = sink.key(asset(0));
        applyAll(RedisSink.builder(client, "shop").value(event -> "old").build(), events(1, 2));
        client.hset(key, "views", "5");
        sink.reset();
        applyAll(sink, List.of(event(asset(0), 1), event(asset(0), 2), event(asset(0), 1)));
        assertThat(client.hgetAll(key)).isEqualTo(Map.of("version", "2", "value", "2", "views", "5"));
        sink.remove(asset(0));
        assertThat(client.hgetAll(key)).isEqualTo(Map.of("views", "5"));
    }

    @Test
    void an_account_without_hlen_deletes_the_sinks_keys_and_no_other_key() throws Exception {
        try (Jedis admin = server.admin()) {
            admin.aclSetUser("default", "-hlen");
            try {
                writeEveryForm("shop");
                sink.reset();
                Assets.useEveryCommand(RedisSink.builder(client, "assets").build());
            } finally {
                admin.aclSetUser("default", "+hlen");
            }
        }
        assertThat(client.keys("*")).isEqualTo(APPLICATION.keySet());
    }

    /** Writes a marker, values of two epochs, tombstones, a null value, a repair without an event and custom keys. */
    private static void writeEveryForm(String name) throws InterruptedException {
        RedisSink hashes = RedisSink.builder(client, name).build();
        for (RedisSink each : List.of(hashes, withCustomKeys(name))) {
            assertThat(each.storeId()).isPresent();
            applyAll(
                    each,
                    List.of(
                            event(new EntityRef("eu", "asset", "a:0"), 1),
                            event(asset(1), 1).in(32_767),
                            Events.tombstone(asset(2), 2)));
            assertThat(each.repair(new Repair(key(each, asset(3)), Assets.entry(each, asset(3)), "row", null, 0)))
                    .isTrue();
        }
        applyAll(RedisSink.builder(client, name).value(event -> null).build(), events(1, 1));
    }

    private static RedisSink withCustomKeys(String name) {
        return RedisSink.builder(client, name)
                .key(entity -> name + ":" + entity.id())
                .build();
    }

    private static AuditedStore.Key key(RedisSink sink, EntityRef entity) {
        return new AuditedStore.Key(sink.key(entity), entity);
    }

    private static void assertApplicationKeysAreIntact() {
        APPLICATION.forEach(
                (key, fields) -> assertThat(client.hgetAll(key)).as(key).isEqualTo(fields));
    }
}
