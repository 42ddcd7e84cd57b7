// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kills;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * What has left the database survives a server crash. The server defaults to asynchronous commit and its WAL writers are stopped,
 * so a commit survives only if the store asked for it to be synchronous.
 */
@Tag("long")
@Tag("core")
class PhantomEventTest {

    private static final Settings QUIET =
            Engines.BRISK.leaseLength(Duration.ofHours(1)).heartbeatInterval(Duration.ofMinutes(10));

    private final EmbeddedPostgres server = EmbeddedPostgres.builder()
            .durable()
            .set("autovacuum", "off")
            .set("synchronous_commit", "off")
            .start();

    private final TestDatabase database = server.createDatabase();
    private final Diary external = new Diary();

    @AfterEach
    void stop() {
        database.close();
        server.close();
    }

    @ParameterizedTest(name = "schema {0}, track_counts={1}")
    @CsvSource({"fanout, on", "other, on", "fanout, off"})
    void an_event_appended_by_a_transactional_projection_is_durable_before_it_is_delivered(
            String schema, String trackCounts) throws SQLException {
        database.execute("alter database " + database.name() + " set track_counts = " + trackCounts);
        boolean sameSchema = schema.equals("fanout");
        try (Fanout<Connection> appender = engine(schema).build();
                Fanout<Connection> source = withExternal(engine("fanout"))
                        .child(
                                "billing",
                                child -> child.of(Engines.STREAM).transactional((event, tx) -> {
                                    appender.append(
                                            tx, Append.to("invoice", "i").eventJson("invoice.issued", "{}"));
                                    return Outcome.applied();
                                }))
                        .build();
                Fanout<Connection> target = withExternal(engine(schema)).build()) {
            source.start();
            if (!sameSchema) {
                target.start();
            }
            appendAndFlush(source);
            external.awaitLine("i", 1);
            crash(source, target);
        }
        server.restart();

        assertThat(database.column("select id from " + schema + ".entity where type = 'invoice'"))
                .containsExactly("i");
    }

    @Test
    void an_event_emitted_by_a_deferred_trigger_is_durable_before_it_is_delivered() throws SQLException {
        database.execute(Applied.TABLE);
        database.execute("""
                create function issue() returns trigger language plpgsql as $$ begin
                  perform fanout.emit('invoice', 'i', 'invoice.issued', '{}');
                  return null;
                end $$""");
        database.execute("create constraint trigger issue after insert on applied initially deferred"
                + " for each row execute function issue()");
        try (Fanout<Connection> fanout = withExternal(engine("fanout"))
                .child("applied", child -> child.of(Engines.STREAM).transactional(new Applied(event -> {})))
                .build()) {
            fanout.start();
            appendAndFlush(fanout);
            external.awaitLine("i", 1);
            crash(fanout);
        }
        server.restart();

        assertThat(database.column("select id from fanout.entity where type = 'invoice'"))
                .containsExactly("i");
    }

    @Test
    void a_delivery_that_appends_nothing_stays_asynchronous() throws SQLException {
        database.execute(Applied.TABLE);
        try (Fanout<Connection> fanout = engine("fanout")
                .child("applied", child -> child.of(Engines.STREAM).transactional(new Applied(event -> {})))
                .build()) {
            fanout.start();
            appendAndFlush(fanout);
            await().atMost(Engines.PATIENCE).until(() -> database.number("select count(*) from applied") == 1);
            crash(fanout);
        }
        server.restart();

        assertThat(database.number("select count(*) from applied")).isZero();
    }

    @Test
    void a_tenant_sequence_number_is_durable_before_it_is_read() throws SQLException {
        try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(database.pool(4))).settings(QUIET).stream(
                        Engines.STREAM, stream -> stream.entities("asset").partitioner(StreamSpec.Partitioner.TENANT))
                .child("external", child -> child.of(Engines.STREAM).projection(external))
                .build()) {
            fanout.start();
            appendAndFlush(fanout);
            await().atMost(Engines.PATIENCE)
                    .until(() -> fanout.readTenant(Engines.STREAM, "default", 0).size() == 1);
            crash(fanout);
        }
        server.restart();

        assertThat(database.number("select count(*) from fanout.tenant_log")).isOne();
    }

    /** Kills the server, and closes the engines without waiting for checkpoints that they can no longer store. */
    private void crash(Fanout<?>... engines) {
        server.kill();
        for (Fanout<?> engine : engines) {
            engine.close(Duration.ZERO);
        }
    }

    private FanoutBuilder<Connection> engine(String schema) {
        return Engines.on(
                Storage.of(
                        PostgresStore.builder(database.pool(4)).schema(schema).build()),
                1)
                .settings(QUIET)
                .stream("invoices", stream -> stream.entities("invoice"));
    }

    private FanoutBuilder<Connection> withExternal(FanoutBuilder<Connection> builder) {
        return builder.child("external", child -> child.of("invoices").projection(external));
    }

    private void appendAndFlush(Fanout<Connection> fanout) throws SQLException {
        LogWriters.stop(server, database);
        try (Connection tx = database.connect();
                Statement statement = tx.createStatement()) {
            statement.execute("set synchronous_commit = on");
            tx.setAutoCommit(false);
            Engines.append(fanout, tx, "a");
            tx.commit();
        }
    }
}
