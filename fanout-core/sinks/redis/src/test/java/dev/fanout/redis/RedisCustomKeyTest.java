// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Assets.applyAll;
import static dev.fanout.redis.Assets.asset;
import static dev.fanout.redis.Assets.events;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.ProjectionContract;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.UnifiedJedis;

/** Runs the projection contract, and the rules for shared keys, on plain strings at custom keys. */
@Tag("long")
class RedisCustomKeyTest extends ProjectionContract {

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
        sink = builder().build();
    }

    @AfterEach
    void disconnect() {
        mendStore();
        client.close();
        admin.close();
    }

    private RedisSink.Builder builder() {
        return RedisSink.builder(client, "assets").key(entity -> "app:" + entity.id());
    }

    @Override
    protected Projection projection() {
        admin.flushAll();
        sink = builder().key(entity -> "app:" + entity).build();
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
        return admin.keys("app:*").stream().collect(Collectors.toMap(key -> key, admin::get));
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
    void the_manuals_permissions_are_enough() throws Exception {
        try (UnifiedJedis limited = Clients.withManualsAccount(List.of(server))) {
            admin.aclSetUser("fanout", "+get", "+set", "+time", "~app:*");
            Assets.useEveryCommand(RedisSink.builder(limited, "assets")
                    .key(entity -> "app:" + entity.id())
                    .ttl(Duration.ofHours(1))
                    .build());
        }
    }

    @Test
    void a_reset_deletes_only_values_that_the_sink_wrote() throws Exception {
        admin.mset("app:a0", "old", "app:foreign", "kept");
        applyAll(sink, events(2, 1));
        assertThat(admin.get("app:a0")).isEqualTo("1");
        admin.set("app:a1", "overwritten");
        sink.reset();
        assertThat(admin.keys("*")).containsExactlyInAnyOrder("app:foreign", "app:a1");
    }

    @Test
    void a_second_entity_can_neither_replace_nor_delete_a_value() throws Exception {
        EntityRef twin = new EntityRef("other", "asset", "a0");
        applyAll(sink, events(1, 1));
        assertThat(sink.apply(event(twin, 5)))
                .isInstanceOfSatisfying(
                        Outcome.Park.class, park -> assertThat(park.why()).contains("same key"));
        applyAll(sink, List.of(Events.tombstone(twin, 6)));
        sink.remove(twin);
        assertThat(sink.held(List.of(asset(0), twin))).isEqualTo(Map.of(asset(0), 1L));
    }

    @Test
    void a_key_of_another_type_parks_and_stays() {
        admin.lpush("app:a0", "foreign");
        assertThat(sink.apply(event(asset(0), 1))).isInstanceOf(Outcome.Park.class);
        assertThat(sink.apply(Events.tombstone(asset(0), 2))).isInstanceOf(Outcome.Park.class);
        assertThat(admin.llen("app:a0")).isOne();
    }

    @Test
    void changed_and_lost_values_are_found_and_repaired() throws Exception {
        sink = builder().ttl(Duration.ofHours(1)).build();
        applyAll(sink, events(3, 4));
        assertThat(admin.ttl("app:a2")).isBetween(1L, 3600L);
        admin.del("app:a0");
        admin.set("app:a1", "changed");
        assertThat(sink.held(sink.list(null, 10))).isEqualTo(Map.of(asset(0), 0L, asset(1), 0L, asset(2), 4L));
        events(2, 4).forEach(sink::reapply);
        Assets.assertStored(sink, 3, 4);
    }

    @Test
    void an_expired_value_keeps_its_version() throws Exception {
        applyAll(builder().ttl(Duration.ofMillis(1)).build(), events(1, 2));
        await().until(() -> !admin.exists("app:a0"));
        applyAll(sink, List.of(event(asset(0), 1), event(asset(0), 2)));
        assertThat(sink.get(asset(0))).isEmpty();
        assertThat(sink.held(List.of(asset(0)))).containsEntry(asset(0), 2L);
    }

    @Test
    void another_key_function_changes_the_store_id_and_lists_the_old_keys() throws Exception {
        applyAll(sink, events(2, 1));
        RedisSink changed = builder().key(entity -> "new:" + entity.id()).build();
        assertThat(changed.storeId()).isNotEqualTo(sink.storeId());
        assertThat(changed.list(null, 10))
                .containsExactly(EntityRef.of("_key", "app:a0"), EntityRef.of("_key", "app:a1"));
        changed.remove(EntityRef.of("_key", "app:a0"));
        assertThat(admin.keys("app:*")).containsExactly("app:a1");
        changed.reset();
        assertThat(admin.keys("*")).isEmpty();
    }

    @Test
    void unusable_keys_and_a_ttl_without_a_key_are_refused() {
        for (String key : new String[] {null, "", "a{}b", "assets:marker{0}"}) {
            assertThat(builder().key(entity -> key).build().apply(event(asset(0), 1)))
                    .isInstanceOfSatisfying(
                            Outcome.Failed.class,
                            failed -> assertThat(failed.cause()).hasMessageContaining("no usable key"));
        }
        assertThatThrownBy(() -> RedisSink.builder(client, "assets")
                        .ttl(Duration.ofHours(1))
                        .build())
                .hasMessageContaining("needs key(..)");
    }
}
