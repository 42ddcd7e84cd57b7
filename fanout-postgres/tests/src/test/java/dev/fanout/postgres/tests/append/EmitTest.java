// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.append;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.jdbc.ChannelNames;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** Appends through the SQL function {@code emit}. */
@FanoutTest
@Tag("long")
class EmitTest {

    private final TestDatabase database;

    EmitTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void reset() {
        database.reset();
    }

    @Test
    void each_option_stores_what_java_stores() throws Exception {
        try (Fanout<Connection> fanout = Engines.on(database.pool(2)).stream("extra", s -> s.partitions(1))
                .build()) {
            Append java = Append.to(new EntityRef("acme", "asset", "java"));
            List<Append> appends = List.of(
                    java.expecting(0).eventJson("a", "{\"n\":1}").stateJson("[1]"),
                    java.event("b", null).header("user", "é").header("empty", ""),
                    java.event("c", 1).key("k").sourceVersion(7),
                    java.event("c", 2).key("k").expecting(0),
                    java.event("d", 1).publish("extra", "assets").expecting(3),
                    java.event("e", 1).historyOnly(),
                    java.deleted().stateJson("[2]"),
                    java.event("f", 1).publish("extra"));
            List<String> calls = List.of(
                    "'a', '{\"n\":1}', expected_version => 0, state => '[1]', headers => '{}'",
                    "'b', null, headers => '{\"user\": \"é\", \"empty\": \"\"}'",
                    "'c', '1', idempotency_key => 'k', source_version => 7",
                    "'c', '2', idempotency_key => 'k', expected_version => 0",
                    "'d', '1', streams => '{extra,assets,extra}', expected_version => 3",
                    "'e', '1', history_only => true",
                    "deleted => true, state => '[2]'",
                    "'f', '1', streams => '{extra}'");

            for (int i = 0; i < calls.size(); i++) {
                Append append = appends.get(i);
                long version =
                        fanout.inTransaction(tx -> fanout.append(tx, append)).version();

                assertThat(database.number(
                                "select fanout.emit('asset', 'sql', " + calls.get(i) + ", tenant => 'acme')"))
                        .isEqualTo(version);
                assertThat(stored("sql")).isNotEmpty().isEqualTo(stored("java"));
            }
        }
    }

    @Test
    void a_key_that_java_used_returns_the_last_version_of_that_append() throws Exception {
        try (Fanout<Connection> fanout = Engines.on(database.pool(2)).build()) {
            fanout.inTransaction(
                    tx -> fanout.append(tx, Engines.renamed("1").event("b", 1).key("k")));
            Engines.append(fanout, "1");

            assertThat(database.number("select fanout.emit('asset', '1', 'e', idempotency_key => 'k')"))
                    .isEqualTo(2);
        }
    }

    @Test
    void concurrent_statements_and_java_appends_are_delivered_in_version_order() {
        Diary diary = new Diary();
        try (Fanout<Connection> fanout = Engines.on(database.pool(6), 4)
                .child(Engines.CHILD, c -> c.of(Engines.STREAM).projection(diary))
                .build()) {
            fanout.start();
            Runnable statements = () -> IntStream.range(0, 10)
                    .forEach(i -> database.execute(
                            "select fanout.emit('asset', (n / 2)::text, 'e') from generate_series(0, 19) n"));
            List<CompletableFuture<Void>> writers = List.of(
                    CompletableFuture.runAsync(statements, Engines.ASIDE),
                    CompletableFuture.runAsync(statements, Engines.ASIDE));
            IntStream.range(0, 100).forEach(i -> Engines.append(fanout, Integer.toString(i % 10)));
            writers.forEach(CompletableFuture::join);

            diary.awaitSize(500);
            diary.assertToldOnceInOrder();
        }
    }

    @Test
    void a_sleeping_relay_is_woken() {
        Diary diary = new Diary();
        try (Fanout<Connection> fanout =
                Engines.started(database.pool(4), diary, Engines.BRISK.pollInterval(Duration.ofMinutes(10)))) {
            Engines.append(fanout, "1");
            diary.awaitSize(1);
            for (int version = 2; version <= 4; version++) {
                await().atMost(Engines.PATIENCE)
                        .until(() -> database.number(
                                        "select count(*) from pg_locks where locktype = 'advisory' and"
                                                + " database = (select oid from pg_database where datname = current_database())")
                                == 0);

                database.execute("select fanout.emit('asset', '1', 'e')");

                diary.awaitLine("1", version);
            }
        }
    }

    @Test
    void only_the_lanes_of_sleeping_relays_are_notified() throws SQLException {
        Engines.on(database.dataSource()).stream("b", s -> s.entities("asset").lane(1)).stream(
                        "c", s -> s.entities("asset").lane(7))
                .build()
                .close();
        ChannelNames names = new ChannelNames(database.name(), new SchemaName("fanout"));
        try (Connection relay = database.connect();
                Statement statement = relay.createStatement()) {
            for (int lane = 0; lane < 8; lane++) {
                statement.execute("listen " + names.appended(lane));
                assertThat(database.number("select fanout.wake_key(?)", lane)).isEqualTo(names.wakeLockKey(lane));
            }
            statement.execute("select pg_advisory_lock(" + names.wakeLockKey(1) + ")");
            PGConnection listener = relay.unwrap(PGConnection.class);

            // A session receives its own notifications before the statement returns.
            statement.execute("select fanout.emit('asset', '1', 'e', wake => false)");
            assertThat(listener.getNotifications()).isNullOrEmpty();

            database.execute("select fanout.emit('asset', '1', 'e')");
            assertThat(listener.getNotifications((int) Engines.PATIENCE.toMillis()))
                    .extracting(PGNotification::getName)
                    .containsExactly(names.appended(0), names.appended(7));
        }
    }

    @Test
    void an_appender_emits_in_any_schema_and_session_and_a_reader_is_refused() {
        // The schema has the name of an argument.
        database.execute(PostgresStore.script("state", "emit"));
        try {
            Engines.on(
                            Storage.of(PostgresStore.builder(database.dataSource())
                                    .schema("state")
                                    .build()),
                            4)
                    .build()
                    .close();
            String emit = "select state.emit('asset', n::text, 'e', to_jsonb(repeat('x', 2000)), state => '1',"
                    + " headers => '{\"a\": \"b\"}', idempotency_key => 'k', streams => case when n > 1 then"
                    + " array['assets'] end) from generate_series(1, 3) n";

            assertThatThrownBy(() -> database.execute("set role emit_reader; " + emit))
                    .hasMessageContaining("permission denied for table");
            assertThatThrownBy(() -> database.execute(
                            "set role emit_reader; select state.emit('asset', '1', 'e', history_only => true)"))
                    .hasMessageContaining("permission denied for table");
            database.execute("set role emit_appender; set search_path = ''; set standard_conforming_strings = off;"
                    + " set jit = on; set jit_above_cost = 0; set enable_seqscan = off; " + emit);

            assertThat(database.number("select count(*) from state.outbox")).isEqualTo(3);
            assertThat(database.number("select state.wake_key(0)"))
                    .isEqualTo(new ChannelNames(database.name(), new SchemaName("state")).wakeLockKey(0));
        } finally {
            database.execute("drop schema state cascade; drop role emit_reader, emit_appender, emit_runner");
        }
    }

    @Test
    void the_collation_of_a_column_does_not_merge_entities() {
        Engines.on(database.dataSource()).build().close();
        database.execute("create collation any_case (provider = icu, locale = '@colStrength=secondary',"
                + " deterministic = false); create table source (id text collate any_case);"
                + " insert into source values ('a'), ('A')");

        assertThat(database.column("select fanout.emit('asset', id, id, tenant => id, idempotency_key => id,"
                        + " headers => jsonb_build_object(id, id)) from source"))
                .containsExactly("1", "1");
        assertThat(database.column("select id from fanout.entity")).containsExactlyInAnyOrder("a", "A");
    }

    private List<String> stored(String id) {
        return database.column("""
                select row(n.tenant, n.type, n.version, n.source_version, n.deleted, n.state,
                           e.version, e.size, e.span, e.deleted, e.type, e.streams, e.key, e.payload, e.headers,
                           array(select (o.lane, o.stream, o.partition) from fanout.outbox o
                                  where o.event_seq = e.seq order by o.id))::text
                  from fanout.entity n join fanout.event e on e.entity_no = n.no
                 where n.id = ? order by e.version""", id);
    }
}
