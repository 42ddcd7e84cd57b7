// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Assets.applyAll;
import static dev.fanout.redis.Assets.asset;
import static dev.fanout.redis.Assets.entry;
import static dev.fanout.redis.Assets.event;
import static dev.fanout.redis.Assets.events;
import static dev.fanout.redis.Assets.keys;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.AuditedStore.Entry;
import dev.fanout.AuditedStore.Repair;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.testkit.Events;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.UnifiedJedis;

/** Calls the methods that an audit uses, without an engine. */
class RedisAuditedStoreTest {

    private static RedisServer server;
    private static UnifiedJedis client;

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
    void flush() {
        client.flushAll();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_repair_does_not_overwrite_a_delivery_or_an_erasure(boolean isPlain) throws Exception {
        RedisSink sink = builder(isPlain).build();
        Repair ofAbsent = repair(sink, "repaired", event(asset(0), 1));
        applyAll(sink, events(1, 2));
        assertThat(sink.repair(ofAbsent)).isFalse();

        Repair write = repair(sink, "repaired", event(asset(0), 2));
        Repair removal = repair(sink, null, null);
        applyAll(sink, events(1, 3));
        assertThat(sink.repair(write)).isFalse();
        assertThat(sink.repair(removal)).isFalse();
        assertThat(sink.get(asset(0))).contains("3");

        write = repair(sink, "repaired", event(asset(0), 3));
        applyAll(sink, List.of(Events.tombstone(asset(0), 4)));
        assertThat(sink.repair(write)).isFalse();
        assertThat(sink.get(asset(0))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_repair_replaces_a_wrong_version_and_keeps_the_gate(boolean isPlain) throws Exception {
        RedisSink sink = builder(isPlain).build();
        applyAll(sink, events(1, 99));
        assertThat(sink.repair(repair(sink, "repaired", event(asset(0), 2)))).isTrue();
        applyAll(sink, List.of(event(asset(0), 1), event(asset(0), 2)));
        assertThat(sink.get(asset(0))).contains("repaired");
        applyAll(sink, events(1, 3));
        assertThat(sink.get(asset(0))).contains("3");

        assertThat(sink.repair(repair(sink, null, Events.tombstone(asset(0), 4))))
                .isTrue();
        applyAll(sink, events(1, 3));
        assertThat(sink.get(asset(0))).isEmpty();
        assertThat(client.keys("*")).singleElement().matches(key -> client.pttl(key) > 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_keys_of_other_owners_are_neither_listed_nor_changed(boolean isPlain) throws Exception {
        RedisSink sink = builder(isPlain).build();
        applyAll(RedisSink.builder(client, "assets:archive").build(), events(3, 1));
        client.set("assets:count", "7");
        client.set("assets:default:asset:text", "7");
        client.hset("assets:settings", "value", "7");
        client.set("asset:other", "7");
        client.rpush(sink.key(asset(0)), "7");

        assertThat(keys(sink)).isEmpty();
        assertThat(entry(sink, asset(0)).content()).isNull();
        assertThat(sink.repair(repair(sink, "repaired", event(asset(0), 1)))).isFalse();
        assertThat(client.lrange(sink.key(asset(0)), 0, -1)).containsExactly("7");
    }

    @Test
    void a_key_that_another_entity_owns_is_not_removed() throws Exception {
        RedisSink sink = builder(true).build();
        applyAll(sink, List.of(event(new EntityRef("acme", "asset", "a0"), 1)));
        assertThat(entry(sink, asset(0)).content()).isNull();
        assertThat(sink.repair(repair(sink, null, null))).isFalse();
        assertThat(client.get("asset:a0")).isEqualTo("1");
    }

    @Test
    void an_expired_value_differs_from_an_evicted_one() throws Exception {
        RedisSink brief = builder(true).ttl(Duration.ofMillis(1)).build();
        RedisSink sink = builder(true).ttl(Duration.ofHours(1)).build();
        applyAll(brief, List.of(event(asset(1), 1)));
        applyAll(sink, events(1, 1));
        client.del("asset:a0");
        await().until(() -> !client.exists("asset:a1"));

        assertThat(sink.isExpired(entry(sink, asset(1)))).isTrue();
        assertThat(sink.isExpired(entry(sink, asset(0)))).isFalse();
        assertThat(sink.isExpired(entry(sink, asset(2)))).isFalse();
        assertThat(sink.repair(repair(sink, "1", event(asset(0), 1)))).isTrue();
        assertThat(client.ttl("asset:a0")).isBetween(3_000L, 3_600L);
    }

    @Test
    void an_earlier_key_is_removed_unless_another_program_has_reused_it() throws Exception {
        applyAll(builder(true).key(entity -> "old:" + entity.id()).build(), events(2, 1));
        client.set("old:a1", "reused");
        RedisSink sink = builder(true).build();
        List<AuditedStore.Key> keys = keys(sink);
        assertThat(sink.read(keys)).extracting(Entry::key).containsExactly("old:a0");

        Entry found = sink.read(keys).get(0);
        keys.forEach(key -> sink.repair(new Repair(key, found, null, null, 0)));
        assertThat(client.keys("old:*")).containsExactly("old:a1");
    }

    @Test
    void a_listing_continues_in_another_instance() throws Exception {
        applyAll(builder(false).build(), events(300, 1));
        String position = null;
        List<AuditedStore.Key> keys = new ArrayList<>();
        do {
            Audit.Page<AuditedStore.Key> page = builder(false).build().keys(position, 20);
            assertThat(page.items()).hasSizeLessThan(60);
            keys.addAll(page.items());
            position = page.next();
        } while (position != null);
        assertThat(keys.stream().distinct()).hasSize(300);
    }

    @Test
    void owned_keys_need_a_key_function() {
        assertThatThrownBy(builder(false).ownsKeys("asset:", key -> null)::build)
                .hasMessageContaining("ownsKeys(..) needs key(..)");
    }

    @Test
    void shadow_mode_reads_strings_and_hashes_under_a_literal_prefix() throws Exception {
        client.set("a*:1", "{\"name\": \"pump\"}");
        client.hset("a*:2", Map.of("size", "2", "name", "\"valve\"\n"));
        client.rpush("a*:3", "list");
        client.set("a*:", "no id");
        client.set("ab:4", "other");
        RedisKeys store = RedisKeys.of(client, "a*:", "asset");

        assertThat(store.read(keys(store)))
                .containsExactlyInAnyOrder(
                        new Entry("a*:1", "{\"name\": \"pump\"}"),
                        new Entry("a*:2", "{\"name\":\"\\u0022valve\\u0022\\u000a\",\"size\":\"2\"}"));
        assertThat(store.isExpired(new Entry("a*:5", null))).isFalse();
        assertThat(store.allowMissing().isExpired(new Entry("a*:5", null))).isTrue();
    }

    private static RedisSink.Builder builder(boolean isPlain) {
        RedisSink.Builder builder = RedisSink.builder(client, "assets");
        return isPlain ? builder.key(entity -> "asset:" + entity.id()) : builder;
    }

    private static Repair repair(RedisSink sink, String content, Event event) throws Exception {
        AuditedStore.Key key = new AuditedStore.Key(sink.key(asset(0)), asset(0));
        return new Repair(key, entry(sink, asset(0)), content, event, event == null ? 0 : event.gateVersion());
    }
}
