// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.outage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.Queue.Item;
import dev.fanout.StoreUnavailableException;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A statement that times out on the client leaves no backend waiting on the server. */
@Tag("long")
class AbandonedBackendsTest {

    private static final Duration LEASE = Duration.ofMinutes(5);

    private static EmbeddedPostgres server;

    private TestDatabase database;
    private Fanout<Connection> fanout;
    private Queue queue;

    @BeforeAll
    static void startServer() {
        server = EmbeddedPostgres.builder().set("synchronous_commit", "on").start();
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @BeforeEach
    void startEngine() {
        database = server.createDatabase();
        fanout = Engines.on(database.pool(6))
                .child("work", child -> child.of(Engines.STREAM).queue().fromBeginning())
                .build();
        fanout.start();
        queue = fanout.queue("work");
        queue.register(List.of(InstanceSpec.of("all")));
        Engines.append(fanout, "x");
        await().atMost(Engines.PATIENCE).until(() -> database.number("select count(*) from fanout.queue_item") == 1);
    }

    @AfterEach
    void stopEngine() {
        requireStandby("");
        fanout.close();
        database.close();
    }

    @Test
    void heartbeats_and_renewals_do_not_wait_for_an_absent_standby() {
        List<Item> items = queue.claim(1, LEASE);
        requireStandby("absent");
        long before = heartbeat();

        await().atMost(Duration.ofSeconds(20)).until(() -> heartbeat() >= before + 4);

        assertThat(queue.extend(items, LEASE).done()).hasSize(1);
        assertThat(waitingFor("SyncRep")).isEmpty();
    }

    @Test
    void a_durable_commit_that_times_out_is_reported_and_its_backend_ends() {
        List<Item> items = queue.claim(1, LEASE);
        requireStandby("absent");

        assertThatThrownBy(() -> queue.acknowledge(items)).isInstanceOf(StoreUnavailableException.class);

        await().atMost(Duration.ofSeconds(20)).until(() -> waitingFor("SyncRep").isEmpty());
    }

    @Test
    void retries_behind_a_table_lock_do_not_accumulate_backends() throws SQLException {
        try (Connection locker = database.connect();
                Statement statement = locker.createStatement()) {
            locker.setAutoCommit(false);
            statement.execute("lock table fanout.node");
            Set<String> first = new HashSet<>();
            // The heartbeat on its dedicated connection, and the survey on a pooled one.
            await().atMost(Engines.PATIENCE).until(() -> {
                first.addAll(waitingFor("relation"));
                return first.size() >= 2;
            });

            await().atMost(Duration.ofSeconds(20))
                    .untilAsserted(() -> assertThat(waitingFor("relation")).doesNotContainAnyElementsOf(first));
        }
    }

    private long heartbeat() {
        return database.number("select max(heartbeat) from fanout.node");
    }

    private List<String> waitingFor(String event) {
        return database.column(
                "select pid from pg_stat_activity where datname = current_database() and wait_event = ?", event);
    }

    private void requireStandby(String name) {
        database.execute("alter system set synchronous_standby_names = '" + name + "'");
        database.execute("select pg_reload_conf()");
        await().atMost(Engines.PATIENCE)
                .until(() -> database.text("show synchronous_standby_names").equals(name));
        // The checkpointer publishes the setting to committing backends, and has read it once it completes a
        // checkpoint.
        database.execute("checkpoint");
    }
}
