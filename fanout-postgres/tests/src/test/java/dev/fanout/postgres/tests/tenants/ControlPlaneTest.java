// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.tenants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutListener;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** One process appends for all tenants and runs nothing, another publishes, and workers are started where work waits. */
@FanoutTest
@Tag("long")
class ControlPlaneTest {

    /** Nothing is found by polling: what arrives was woken. */
    private static final Settings NO_POLL = Engines.BRISK.pollInterval(Duration.ofHours(1));

    private static final String WORK =
            "select tenant || ' ' || child || ' ' || work || ' ' || waiting from fanout.tenant_work order by 1";

    private final TestDatabase database;
    private final Collection<String> done = new ConcurrentLinkedQueue<>();
    private final List<FanoutListener.WakeSource> woken = new CopyOnWriteArrayList<>();

    ControlPlaneTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void empty() {
        database.reset();
    }

    @Test
    void whoever_only_appends_runs_nothing_and_wakes_engines_elsewhere_for_any_tenant() throws Exception {
        try (HikariDataSource pool = database.pool(1);
                HikariDataSource elsewhere = database.pool(4);
                Fanout<Connection> worker = worker(elsewhere);
                Fanout<Connection> front = orders(pool).build()) {
            worker.start();
            append(front, "first");
            await().atMost(Engines.PATIENCE).until(() -> done.contains("first 1"));
            woken.clear();
            for (String tenant : List.of("acme", "bolt", "core")) {
                awaitAsleep();
                append(front, tenant);
                await().atMost(Engines.PATIENCE).until(() -> done.contains(tenant + " 1"));
            }
            assertThat(woken).containsOnly(FanoutListener.WakeSource.NOTIFICATION);
            assertThat(database.number("select count(*) from fanout.node"))
                    .as("nodes: the worker's alone")
                    .isOne();
            assertThat(pool.getHikariPoolMXBean().getTotalConnections()).isOne();
        }
    }

    /** The relay has let go of its lane: whoever appends from now on notifies. */
    private void awaitAsleep() {
        await().atMost(Engines.PATIENCE)
                .until(() -> database.number(
                                "select count(*) from pg_locks where locktype = 'advisory' and mode = 'ExclusiveLock' and granted"
                                        + " and database = (select oid from pg_database where datname = current_database())")
                        == 0);
    }

    @Test
    void a_scheduler_is_told_which_tenants_have_work_and_sees_it_until_a_worker_has_done_it() throws Exception {
        try (HikariDataSource pool = database.pool(4);
                Connection scheduler = listening();
                Fanout<Connection> relay = orders(pool).build()) {
            worker(pool).close();
            relay.start();
            appendThree(relay);

            assertThat(heard(scheduler, 2)).containsExactlyInAnyOrder("acme", "bolt");
            await().atMost(Engines.PATIENCE)
                    .untilAsserted(() -> assertThat(database.column(WORK))
                            .containsExactly("acme mail event 1", "bolt mail event 2"));

            doneByAWorker(pool);
        }
    }

    @Test
    void what_no_relay_has_published_is_work_so_that_nothing_needs_to_run_until_there_is_some() throws Exception {
        try (HikariDataSource pool = database.pool(4);
                Fanout<Connection> front = orders(pool).build()) {
            worker(pool).close();
            appendThree(front);
            assertThat(database.column(WORK)).containsExactly("acme mail event 1", "bolt mail event 2");

            doneByAWorker(pool);
        }
    }

    private static void appendThree(Fanout<Connection> fanout) throws Exception {
        append(fanout, "acme");
        append(fanout, "bolt");
        append(fanout, "bolt");
    }

    /** What {@link #appendThree} has left is done by the first worker there is, and is no work any more. */
    private void doneByAWorker(HikariDataSource pool) throws Exception {
        try (Fanout<Connection> worker = worker(pool)) {
            worker.start();
            new Books(database).awaitDrained();
        }
        assertThat(done).containsExactlyInAnyOrder("acme 1", "bolt 1", "bolt 2");
        assertThat(database.column(WORK)).isEmpty();
    }

    @Test
    void a_tenant_that_was_just_told_of_is_told_of_later_although_nothing_follows() throws Exception {
        try (HikariDataSource pool = database.pool(4);
                Connection scheduler = listening();
                Fanout<Connection> relay = orders(pool).build()) {
            relay.start();
            append(relay, "acme");
            assertThat(heard(scheduler, 1)).containsExactly("acme");

            toldAt("now() + interval '1 hour'");
            relay.inTransaction(tx -> relay.append(tx, List.of(placed("acme"), placed("bolt"))));
            assertThat(heard(scheduler, 2)).containsExactly("bolt", "acme");

            toldAt("now() - interval '2 seconds'");
            append(relay, "acme");
            assertThat(heard(scheduler, 1)).containsExactly("acme");
        }
    }

    @Test
    void a_burst_is_told_of_twice_a_second_at_the_most_and_its_end_by_a_relay_that_is_closed() throws Exception {
        try (HikariDataSource pool = database.pool(4);
                Connection scheduler = listening()) {
            long begun = System.nanoTime();
            try (Fanout<Connection> relay = orders(pool).build()) {
                relay.start();
                for (int i = 0; i < 30; i++) {
                    publish(relay);
                }
                assertThat(heardSoFar(scheduler))
                        .isBetween(
                                1L,
                                1
                                        + 2
                                                * Duration.ofNanos(System.nanoTime() - begun)
                                                        .toSeconds());
                toldAt("now() + interval '1 hour'");
                publish(relay);
            }
            assertThat(heard(scheduler, 1)).containsOnly("acme");
        }
    }

    private void publish(Fanout<Connection> relay) throws Exception {
        append(relay, "acme");
        await().pollInterval(Duration.ofMillis(2))
                .atMost(Engines.PATIENCE)
                .until(() -> database.number("select count(*) from fanout.outbox") == 0);
    }

    private static long heardSoFar(Connection connection) throws SQLException {
        try (Statement roundTrip = connection.createStatement()) {
            roundTrip.execute("select 1");
        }
        return connection.unwrap(PGConnection.class).getNotifications().length;
    }

    private void toldAt(String moment) {
        database.execute("update fanout.tenant_log set told_at = " + moment + " where tenant = 'acme'");
    }

    @Test
    void what_is_not_due_or_paused_is_no_work() throws Exception {
        try (HikariDataSource pool = database.pool(4);
                Fanout<Connection> fanout = orders(pool)
                        .child(
                                "mail",
                                child -> child.of("orders").projection(event -> Outcome.retry(Duration.ofHours(1))))
                        .child(
                                "later",
                                child -> child.of("orders")
                                        .delay(Duration.ofHours(1))
                                        .projection(event -> Outcome.applied()))
                        .build()) {
            fanout.start();
            append(fanout, "acme");
            await().atMost(Engines.PATIENCE)
                    .untilAsserted(() -> assertThat(database.column(WORK)).containsExactly("acme mail event 1"));
            fanout.children().pause("mail");
            assertThat(database.column(WORK)).isEmpty();
        }
    }

    @Test
    void items_of_a_queue_are_work_until_they_are_acknowledged() throws Exception {
        try (HikariDataSource pool = database.pool(4);
                Fanout<Connection> fanout = orders(pool)
                        .child("reviews", child -> child.of("orders").queue())
                        .build()) {
            fanout.start();
            Queue reviews = fanout.queue("reviews");
            reviews.register(List.of(InstanceSpec.of("acme", "ann"), InstanceSpec.of("bolt", "bob")));
            append(fanout, "acme");
            await().atMost(Engines.PATIENCE)
                    .untilAsserted(() -> assertThat(database.column(WORK)).containsExactly("acme reviews item 1"));
            List<Queue.Item> items = reviews.claim(10, Duration.ofMinutes(1));
            assertThat(database.column(WORK)).containsExactly("acme reviews item 1");
            assertThat(reviews.acknowledge(items).complete()).isTrue();
            assertThat(database.column(WORK)).isEmpty();
        }
    }

    private FanoutBuilder<Connection> orders(HikariDataSource pool) {
        return Fanout.builder(PostgresStore.of(pool)).settings(NO_POLL).stream(
                "orders", stream -> stream.entities("order").partitions(4).partitioner(Partitioner.TENANT));
    }

    private Fanout<Connection> worker(HikariDataSource pool) {
        return orders(pool)
                .child("mail", child -> child.of("orders").projection(new Mail()))
                .listener(new FanoutListener() {
                    @Override
                    public void published(int lane, int events, WakeSource source) {
                        woken.add(source);
                    }
                })
                .build();
    }

    private final class Mail implements Projection {
        @Override
        public Outcome apply(Event event) {
            done.add(event.entity().tenant() + " " + event.tenantSequence());
            return Outcome.applied();
        }
    }

    private static void append(Fanout<Connection> fanout, String tenant) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, placed(tenant)));
    }

    private static Append placed(String tenant) {
        return Append.to(new EntityRef(tenant, "order", "1")).eventJson("order.placed", "{}");
    }

    private Connection listening() throws SQLException {
        Connection connection = database.connect();
        try (Statement statement = connection.createStatement()) {
            statement.execute("listen fanout_work");
        }
        return connection;
    }

    /** The payloads of so many notifications, waiting for each. */
    private static List<String> heard(Connection connection, int count) throws SQLException {
        List<String> payloads = new ArrayList<>();
        while (payloads.size() < count) {
            PGNotification[] some =
                    connection.unwrap(PGConnection.class).getNotifications((int) Engines.PATIENCE.toMillis());
            assertThat(some).as("notifications after %s", payloads).isNotEmpty();
            for (PGNotification one : some) {
                payloads.add(one.getParameter());
            }
        }
        return payloads;
    }
}
