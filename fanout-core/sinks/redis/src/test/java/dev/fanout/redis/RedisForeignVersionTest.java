// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Payload;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.UnifiedJedis;

/** A database owns a store that holds entries which it has not written. */
@Tag("long")
@FanoutTest
class RedisForeignVersionTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** The stored version and name, and the name that the new database gives version 1. An empty name is a delete. */
    private record Case(String id, long version, String stored, String appended) {}

    private static final Case IDENTICAL = new Case("identical", 1, "new", "new");
    private static final List<Case> CASES = List.of(
            new Case("higher", 3, "old", "new"),
            IDENTICAL,
            new Case("equal", 1, "old", "new"),
            new Case("higher-tombstone", 3, "", "new"),
            new Case("equal-tombstone", 1, "", "new"),
            new Case("ignored-delete", 3, "old", ""));

    private RedisServer server;
    private UnifiedJedis client;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        server = new RedisServer(directory);
        client = Clients.single(server.port());
    }

    @AfterEach
    void stop() {
        if (server != null) {
            client.close();
            server.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"hashes", "strings"})
    void each_conflict_is_reported_and_a_rebuild_corrects_the_store(String layout, TestDatabase database)
            throws Exception {
        RedisSink.Builder builder = RedisSink.builder(client, "assets");
        RedisSink sink = (layout.equals("strings") ? builder.key(entity -> "asset:" + entity.id()) : builder).build();
        database.reset();
        try (HikariDataSource pool = database.pool(6);
                Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                                "assets", s -> s.entities("asset"))
                        .child("copy", c -> c.of("assets").selfGated(sink))
                        .build()) {
            fanout.start();
            // A child that finds entries before it owns the store writes nothing.
            fanout.inTransaction(tx ->
                    fanout.append(tx, Append.to("asset", "first").event("asset.renamed", Map.of("name", "new"))));
            Drained.await(fanout, TIMEOUT);
            for (Case one : CASES) {
                fanout.resolve("foreign_version", "copy");
                EntityRef entity = EntityRef.of("asset", one.id());
                Payload old = Payload.of("{\"name\": \"" + one.stored() + "\"}", Codec.defaultCodec());
                sink.apply(new Event(
                        UUID.randomUUID(),
                        entity,
                        one.version(),
                        "asset.renamed",
                        old,
                        Map.of(),
                        Instant.EPOCH,
                        one.stored().isEmpty()));
                if (one.id().equals("higher")) {
                    client.scriptFlush(); // the sink then repeats the write outside its pipeline
                }
                Append append = one.appended().isEmpty()
                        ? Append.to(entity).deleted()
                        : Append.to(entity).event("asset.renamed", Map.of("name", one.appended()));
                fanout.inTransaction(tx -> fanout.append(tx, append));
                Drained.await(fanout, TIMEOUT);
                assertThat(isReported(fanout)).as(one.id()).isEqualTo(!one.equals(IDENTICAL));
            }

            fanout.rebuilds().start("copy");
            assertThat(fanout.rebuilds().await("copy", TIMEOUT, progress -> {}).map(Rebuild::state))
                    .contains(Rebuild.State.DONE);
            assertThat(isReported(fanout)).isFalse();
            assertThat(sink.get(EntityRef.of("asset", "higher-tombstone")))
                    .hasValueSatisfying(value -> assertThat(value.toString()).contains("new"));
        }
    }

    private static boolean isReported(Fanout<?> fanout) {
        return fanout.status().problems().stream().map(Status.Problem::kind).anyMatch("foreign_version"::equals);
    }
}
