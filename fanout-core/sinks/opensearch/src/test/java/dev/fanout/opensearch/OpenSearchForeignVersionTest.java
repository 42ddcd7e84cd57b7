// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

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
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A database owns a store that holds entries which it has not written. */
@Tag("long")
@FanoutTest
class OpenSearchForeignVersionTest {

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

    private final TestServer server = TestServer.running();
    private final String name = server.newName();

    @AfterEach
    void deleteIndexes() {
        server.deleteIndexes();
    }

    @ParameterizedTest
    @ValueSource(strings = {"default", "custom ids", "existing index"})
    void each_conflict_is_reported_and_a_rebuild_corrects_the_store(String layout, TestDatabase database)
            throws Exception {
        OpenSearchSink.Builder builder =
                OpenSearchSink.builder(server.client(), name).document(Event::payload);
        if (layout.equals("existing index")) {
            server.put("/" + name + "/_doc/unrelated", 1, "{}");
            builder.existingIndex(name);
        } else {
            builder.mapping(TestServer.MAPPING);
        }
        OpenSearchSink sink = (layout.equals("default") ? builder : builder.id(EntityRef::id)).build();
        sink.ensureIndex();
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
                Payload old = Payload.of("{\"name\":\"" + one.stored() + "\"}", Codec.defaultCodec());
                sink.apply(new Event(
                        UUID.randomUUID(),
                        entity,
                        one.version(),
                        "asset.renamed",
                        old,
                        Map.of(),
                        Instant.EPOCH,
                        one.stored().isEmpty()));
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
            assertThat(sink.read(0, EntityRef.of("asset", "higher-tombstone")))
                    .hasValueSatisfying(value -> assertThat(value.toString()).contains("new"));
        }
    }

    private static boolean isReported(Fanout<?> fanout) {
        return fanout.status().problems().stream().map(Status.Problem::kind).anyMatch("foreign_version"::equals);
    }
}
