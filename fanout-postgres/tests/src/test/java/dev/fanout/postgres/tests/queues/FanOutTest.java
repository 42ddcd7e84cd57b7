// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.Queue.State;
import dev.fanout.Settings;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
@Tag("core")
class FanOutTest {

    private static final String TENANT = EntityRef.DEFAULT_TENANT;

    private final TestDatabase database;
    private final Reviews reviews;
    private HikariDataSource pool;

    FanOutTest(TestDatabase database) {
        this.database = database;
        this.reviews = new Reviews(database);
    }

    @BeforeEach
    void fresh() {
        database.reset();
        pool = database.pool(6);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    private static void append(Fanout<Connection> fanout, int events, int assets) {
        Engines.again(
                fanout,
                tx -> fanout.append(
                        tx,
                        IntStream.range(0, events)
                                .mapToObj(i -> Engines.renamed("asset-" + i % assets))
                                .toList()));
    }

    @Test
    void every_line_holds_every_event_once_and_in_order_though_connections_are_lost() throws Exception {
        try (Fanout<Connection> fanout = Reviews.on(pool, 4).build()) {
            Queue queue = Reviews.of(fanout);
            queue.register(List.of(InstanceSpec.of("one"), InstanceSpec.of("two")));
            fanout.start();
            for (int round = 0; round < 6; round++) {
                append(fanout, 300, 17);
                // in the middle of publishing and of filling lines
                database.terminateBackends();
            }
            new Books(database).awaitDrained();
            reviews.assertWhole("one");
            reviews.assertWhole("two");
        }
    }

    @Test
    void who_registers_gets_all_that_is_appended_afterwards_whatever_runs() throws Exception {
        AtomicBoolean over = new AtomicBoolean();
        ExecutorService threads = Executors.newSingleThreadExecutor();
        try (Fanout<Connection> fanout = Reviews.on(pool, 2).build();
                Fanout<Connection> other = Reviews.on(pool, 2).build()) {
            fanout.start();
            other.start();
            Future<?> noise = threads.submit(() -> {
                while (!over.get()) {
                    append(fanout, 20, 20);
                }
            });
            List<String> wanted = new ArrayList<>();
            for (int i = 0; i < 40; i++) {
                String own = "own-" + i;
                Reviews.of(other)
                        .register(InstanceSpec.of(own)
                                .filter(Filter.type("asset.*")
                                        .where("payload.name")
                                        .equalTo(own)));
                Engines.append(fanout, own);
                wanted.add(own);
            }
            over.set(true);
            noise.get(60, TimeUnit.SECONDS);
            new Books(database).awaitDrained();
            assertThat(wanted).allSatisfy(own -> assertThat(reviews.line(own)).containsExactly(own + "/1"));
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void no_append_waits_for_a_fan_out_that_stands_still_in_its_transaction() throws Exception {
        try (Fanout<Connection> fanout = Reviews.on(pool, 1).build();
                Connection holder = database.connect();
                Statement statement = holder.createStatement()) {
            Reviews.of(fanout).register(InstanceSpec.of("one"));
            fanout.inTransaction(tx -> fanout.append(tx, List.of(Engines.renamed("first"), Engines.renamed("last"))));
            holder.setAutoCommit(false);
            statement.execute("select from fanout.entity where id = 'last' for update");
            fanout.start();
            // it has put an event of 'first' into the line, and can't go on with 'last'
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.number("select count(*) from pg_stat_activity where wait_event_type = 'Lock'"
                                    + " and query like '%fanout enqueue%'")
                            > 0);

            long version = fanout.inTransaction(tx -> appendWithoutWaiting(fanout, tx));
            assertThat(version).isEqualTo(2);

            holder.rollback();
            new Books(database).awaitDrained();
            reviews.assertWhole("one");
        }
    }

    private static long appendWithoutWaiting(Fanout<Connection> fanout, Connection tx) throws SQLException {
        try (Statement statement = tx.createStatement()) {
            statement.execute("set local lock_timeout = '200ms'");
        }
        return Engines.append(fanout, tx, "first");
    }

    @Test
    void late_joiners_catch_up_while_events_come_and_nothing_is_there_twice() throws Exception {
        try (Fanout<Connection> fanout = Reviews.on(pool, 2).build()) {
            fanout.start();
            append(fanout, 3_000, 11);
            new Books(database).awaitDrained();
            Queue queue = Reviews.of(fanout);
            for (int i = 0; i < 5; i++) {
                queue.register(InstanceSpec.of("late-" + i).fromBeginning());
                append(fanout, 500, 11);
            }
            await().atMost(Engines.PATIENCE)
                    .until(() -> queue.instances(TENANT, 10).stream().allMatch(one -> one.state() == State.FLOWING));
            new Books(database).awaitDrained();
            for (int i = 0; i < 5; i++) {
                reviews.assertWhole("late-" + i);
            }
        }
    }

    @Test
    void a_slow_instance_fills_no_more_than_its_line_and_misses_nothing() throws Exception {
        try (Fanout<Connection> fanout = Reviews.on(pool, 1).build()) {
            Queue queue = Reviews.of(fanout);
            queue.register(InstanceSpec.of("slow").depthLimit(100));
            queue.register(InstanceSpec.of("fast"));
            fanout.start();
            append(fanout, 1_000, 7);
            new Books(database).awaitDrained();
            reviews.assertWhole("fast");
            assertThat(reviews.depth("slow")).isEqualTo(100);

            List<String> worked = new ArrayList<>();
            await().atMost(Engines.PATIENCE).until(() -> {
                List<String> line = reviews.line("slow");
                assertThat(line).hasSizeLessThanOrEqualTo(100);
                worked.addAll(line);
                reviews.workOff("slow", line.size());
                return worked.size() >= 1_000;
            });
            assertThat(worked).containsExactlyInAnyOrderElementsOf(reviews.line("fast"));
            for (int asset = 0; asset < 7; asset++) {
                String prefix = "asset-" + asset + "/";
                assertThat(worked.stream().filter(one -> one.startsWith(prefix)))
                        .containsExactlyElementsOf(reviews.line("fast").stream()
                                .filter(one -> one.startsWith(prefix))
                                .toList());
            }
        }
    }

    @Test
    void a_queue_that_is_attached_again_from_the_beginning_puts_nothing_into_a_line_twice() throws Exception {
        try (Fanout<Connection> fanout = Reviews.on(pool, 2).build()) {
            Reviews.of(fanout).register(InstanceSpec.of("one"));
            fanout.start();
            append(fanout, 200, 5);
            new Books(database).awaitDrained();
            fanout.children().detach(Reviews.QUEUE);
            append(fanout, 100, 5);
            fanout.children().attach(Reviews.QUEUE);
            new Books(database).awaitDrained();
            await().atMost(Engines.PATIENCE).until(() -> reviews.depth("one") == 300);
            reviews.assertWhole("one");
        }
    }

    /** Rows of the ledger go with the log's records, and with nothing else. */
    @Test
    void pruning_leaves_in_the_ledger_all_that_may_come_again_however_far_an_instance_lags_behind() throws Exception {
        try (Fanout<Connection> fanout = Reviews.on(pool, 1).build()) {
            Queue queue = Reviews.of(fanout);
            queue.register(List.of(InstanceSpec.of("slow").depthLimit(100), InstanceSpec.of("fast")));
            fanout.start();
            append(fanout, 1_000, 7);
            new Books(database).awaitDrained();
        }
        database.execute("update fanout.attachment set drop_behind = true");
        removeRecords(600);
        assertThat(database.column("""
                select q.id || ' ' || count(*) || ' from ' || min(d.position)
                  from fanout.queue_delivered d join fanout.queue_instance q on q.no = d.instance
                 group by q.id""")).containsExactly("fast 400 from 600");
        assertThatThrownBy(() -> database.execute(
                        "insert into fanout.queue_delivered select * from fanout.queue_delivered limit 1"))
                .hasMessageContaining("queue_delivered_pkey");

        try (Fanout<Connection> fanout = Reviews.on(pool, 1).build()) {
            fanout.start();
            fanout.children().detach(Reviews.QUEUE);
            fanout.children().attach(Reviews.QUEUE); // from the beginning: all that is left comes again
            new Books(database).awaitDrained();
            reviews.assertWhole("fast");
            List<String> all = new ArrayList<>(reviews.line("slow"));
            assertThat(all).hasSize(100);
            reviews.workOff("slow", 100);
            await().atMost(Engines.PATIENCE).until(() -> {
                List<String> line = reviews.line("slow");
                all.addAll(line);
                reviews.workOff("slow", line.size());
                return all.size() >= 500;
            });
            assertThat(all).hasSize(500).doesNotHaveDuplicates();
            assertThat(reviews.disorder()).isZero();
        }
    }

    /** As a node's janitor does. */
    private void removeRecords(int records) {
        try (PostgresStore store = PostgresStore.of(pool)) {
            Storage.of(store).lifecycle().open(new Declaration(List.of(), List.of(), Shop.CODEC, Settings.defaults()));
            Lease lease = Storage.of(store)
                    .leases()
                    .take(
                            "retention-of-the-test",
                            0,
                            Storage.of(store).leases().join("janitor", Duration.ofSeconds(10), Set.of()))
                    .orElseThrow();
            StreamPartition at = Storage.of(store)
                    .leases()
                    .survey()
                    .heads()
                    .keySet()
                    .iterator()
                    .next();
            Instant now = Storage.of(store).retention().now();
            Retention.Batch removed =
                    Storage.of(store).retention().remove(lease, at, 0, now.plusSeconds(3_600), records);
            assertThat(removed).isEqualTo(new Retention.Batch(records, records));
            // the next look takes along what is known of these, and removes no more
            Storage.of(store).retention().remove(lease, at, removed.next(), now.minusSeconds(3_600), records);
        }
    }

    @Test
    void an_event_that_very_many_instances_want_reaches_all_of_them() throws Exception {
        // an answer may take as long as a lease, and these statements write tens of thousands of rows
        Settings patient = Engines.BRISK.leaseLength(Engines.PATIENCE);
        try (Fanout<Connection> fanout = Reviews.on(pool, 1).settings(patient).build()) {
            List<InstanceSpec> many = IntStream.range(0, 21_000)
                    .mapToObj(i -> InstanceSpec.of("actor-" + i))
                    .toList();
            assertThat(Reviews.of(fanout).register(many)).isEqualTo(many.size());
            fanout.start();
            append(fanout, 2, 1);
            new Books(database).awaitDrained();
            assertThat(database.number("select count(*) from fanout.queue_item"))
                    .isEqualTo(2L * many.size());
            assertThat(reviews.disorder()).isZero();
        }
    }

    @Test
    void postgres_refuses_a_row_that_joins_two_tenants() throws Exception {
        try (Fanout<Connection> fanout = Reviews.on(pool, 1).build()) {
            Reviews.of(fanout).register(InstanceSpec.of("acme", "a"));
            fanout.inTransaction(tx -> fanout.append(
                    tx, Append.to(new EntityRef("other", "asset", "1")).eventJson("asset.made", "{}")));
            String item = "insert into fanout.queue_item (instance, entity_no, version, tenant)"
                    + " select q.no, n.no, 1, %s from fanout.queue_instance q, fanout.entity n";
            String delivered = "insert into fanout.queue_delivered"
                    + " (instance, entity_no, version, position, stream, partition, tenant)"
                    + " select q.no, n.no, 1, 0, 1, 0, %s from fanout.queue_instance q, fanout.entity n";
            for (String row : List.of(item, delivered)) {
                for (String tenant : List.of("q.tenant", "n.tenant", "'third'")) {
                    assertThatThrownBy(() -> database.execute(String.format(row, tenant)))
                            .hasMessageContaining("violates foreign key constraint");
                }
            }
        }
    }

    /** Java's types leave no way to say one; another writer's SQL does. */
    @Test
    void postgres_refuses_an_instance_with_an_unknown_policy() {
        try (Fanout<Connection> fanout = Reviews.on(pool, 1).build()) {
            Reviews.of(fanout).register(InstanceSpec.of("one"));
            for (String policy : List.of("'NEWEST'", "'fifo'", "''", "null")) {
                assertThatThrownBy(() -> database.execute("update fanout.queue_instance set policy = " + policy))
                        .hasMessageContainingAll("violates", "constraint", "policy");
            }
        }
    }

    @Test
    void instances_that_are_removed_are_swept_with_what_waits_for_them() throws Exception {
        try (Fanout<Connection> fanout = Reviews.on(pool, 1).build()) {
            Reviews.of(fanout).register(List.of(InstanceSpec.of("gone"), InstanceSpec.of("kept")));
            fanout.start();
            append(fanout, 50, 5);
            new Books(database).awaitDrained();
            Reviews.of(fanout).remove(TENANT, "gone");
            database.execute("update fanout.queue_instance set removed_at = removed_at - interval '2 hours'");
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.column("select id from fanout.queue_instance")
                            .equals(Collections.singletonList("kept")));
            assertThat(database.number("select count(*) from fanout.queue_item"))
                    .isEqualTo(50);
            reviews.assertWhole("kept");
        }
    }
}
