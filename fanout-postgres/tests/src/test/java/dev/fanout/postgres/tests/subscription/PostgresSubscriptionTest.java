// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.subscription;

import static dev.fanout.postgres.tests.subscription.Recorder.eventually;
import static dev.fanout.postgres.tests.subscription.Recorder.order;
import static dev.fanout.postgres.tests.subscription.Recorder.save;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Settings;
import dev.fanout.Subscription;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.OwnProcess;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the statements and notifications that subscriptions use. */
@FanoutTest
@Tag("long")
class PostgresSubscriptionTest {

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<Fanout<?>> engines = new ArrayList<>();
    private final CountDownLatch gate = new CountDownLatch(1);

    PostgresSubscriptionTest(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(6);
    }

    @AfterEach
    void close() {
        gate.countDown();
        engines.forEach(Fanout::close);
        pool.close();
    }

    @Test
    @Tag("sample")
    void publications_wake_the_subscribers_of_a_lone_node_and_of_one_without_the_lease() throws Exception {
        Settings noPolling = Engines.BRISK.pollInterval(Duration.ofHours(1));
        Fanout<Connection> first = open(noPolling);
        first.start();
        Recorder onFirst = subscribe(first, null, new Recorder());
        save(first, "a");
        onFirst.expect("a:1");
        save(first, "a");
        onFirst.expect("a:1", "a:2");

        Fanout<Connection> second = open(noPolling);
        second.start();
        Recorder onSecond = subscribe(second, onFirst.lastToken(), new Recorder());
        // The relay notifies others once it has seen that they exist.
        for (int round = 0; round < 3; round++) {
            int before = onSecond.calls.size();
            eventually(() -> {
                save(first, "a");
                assertThat(onSecond.calls).hasSizeGreaterThan(before);
            });
        }
        assertThat(onSecond.calls.get(0)).isEqualTo("a:3");
    }

    @Test
    void an_event_that_waits_for_a_relay_raises_the_staleness() throws Exception {
        Fanout<Connection> node = open(Engines.BRISK.pollInterval(Duration.ofMillis(50)));
        save(node, "a");
        database.execute("update fanout.outbox set written_at = written_at - interval '1 hour'");
        Subscription subscription = node.subscribe("orders", Filter.anyType(), new Recorder());
        eventually(() -> assertThat(subscription.staleness()).isBetween(Duration.ofHours(1), Duration.ofHours(2)));

        node.start();
        eventually(() -> assertThat(subscription.staleness()).isLessThan(Duration.ofMinutes(1)));
    }

    @Test
    @Tag("core")
    void a_subscriber_that_throws_gets_a_gap_instead_of_a_retry() throws Exception {
        Fanout<Connection> node = open(Engines.BRISK);
        node.start();
        Recorder failing = subscribe(node, null, new Recorder() {
            @Override
            public void onEvent(Event event, String token) throws Exception {
                super.onEvent(event, token);
                if (event.entity().id().equals("bad")) {
                    throw new IllegalStateException("rejected");
                }
            }
        });

        save(node, "a", "bad", "b");

        failing.expect("a:1", "bad:1", "SUBSCRIBER_FAILED", "b:1");
    }

    @Test
    void a_token_survives_a_repartition_and_an_erasure_but_not_retention_or_a_restore() throws Exception {
        Settings settings = Engines.BRISK.pollInterval(Duration.ofMillis(50));
        Fanout<Connection> node = open(settings);
        node.start();
        Recorder live = subscribe(node, null, new Recorder());
        Recorder blocked = subscribe(node, null, new Recorder(gate));
        save(node, "first");
        String token = live.expect("first:1").lastToken();
        blocked.expect("first:1");
        save(node, "a", "a");
        live.expectLast("a:2");
        node.repartition("orders", 3);
        save(node, "a");
        live.expectLast("a:3");
        node.erase(order("a"));
        live.expectLast("a:4 erased");

        String[] erased = {"a:1 erased", "a:2 erased", "a:3 erased", "a:4 erased"};
        Recorder fromBuffer = subscribe(node, token, new Recorder()).expect(erased);
        Recorder fromLog = subscribe(open(settings), token, new Recorder()).expect(erased);
        assertThat(fromBuffer.events).isEqualTo(fromLog.events);

        database.execute("delete from fanout.log l where position < (select max(position) from fanout.log h"
                + " where h.partition = l.partition)");
        subscribe(open(settings), token, new Recorder()).expect("RETENTION");

        node.restored();
        live.expectLast("RESTORE");
        subscribe(node, token, new Recorder()).expect("INVALID_TOKEN");
        gate.countDown();
        blocked.expect("first:1", "RESTORE");
    }

    @Test
    void the_appender_role_can_subscribe_and_gets_no_erased_payload() throws Exception {
        database.execute(PostgresStore.script("subs"));
        database.execute("create role subs_web login password 'x' in role subs_appender");
        try (Fanout<Connection> node = inOwnSchema(pool);
                HikariDataSource login = OwnProcess.pool(new String[] {database.jdbcUrl(), "subs_web"}, 2)) {
            login.setPassword("x");
            node.start();
            try (Fanout<Connection> web = inOwnSchema(login)) {
                Recorder blocked = subscribe(web, null, new Recorder(gate));
                Recorder live = subscribe(web, null, new Recorder());
                save(node, "first", "a");
                live.expect("first:1", "a:1");
                blocked.expect("first:1");
                node.erase(order("a"));
                live.expectLast("a:2 erased");
                gate.countDown();
                blocked.expect("first:1", "a:1 erased", "a:2 erased");
            }
        } finally {
            database.execute("drop schema subs cascade; drop role subs_web, subs_reader, subs_appender, subs_runner");
        }
    }

    private static Fanout<Connection> inOwnSchema(DataSource dataSource) {
        return Fanout.builder(PostgresStore.builder(dataSource)
                        .schema("subs")
                        .migration(MigrationMode.VALIDATE)
                        .build())
                .settings(Engines.BRISK)
                .stream("orders", s -> s.entities("order").partitions(1))
                .build();
    }

    private static Recorder subscribe(Fanout<?> fanout, String token, Recorder recorder) {
        fanout.subscribe("orders", Filter.anyType(), null, token, recorder);
        return recorder;
    }

    private Fanout<Connection> open(Settings settings) {
        Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).settings(settings).stream(
                        "orders", s -> s.entities("order").partitions(2))
                .build();
        engines.add(fanout);
        return fanout;
    }
}
