// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.internal.store.ItemRetries;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that an item costs the same number of buffers or statements in a small and in a large installation. */
@Tag("long")
class QueueCostTest {
    private static final int EVENTS = 60;
    private static final String BUFFERS = "shared_blks_hit + shared_blks_read";
    private static final String STATEMENTS = "calls";

    private static EmbeddedPostgres server;
    /** Reads the statistics from another database, so that the test's own statements do not count. */
    private static TestDatabase monitor;

    @BeforeAll
    static void startServer() {
        server = EmbeddedPostgres.builder()
                .set("shared_preload_libraries", "pg_stat_statements")
                .set("autovacuum", "off")
                .start();
        monitor = server.createDatabase();
        monitor.execute("create extension pg_stat_statements");
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @Test
    void a_burst_after_a_vacuum_costs_the_same_per_item_at_any_depth() throws Exception {
        assertFlat(burstAfterVacuum(5_000), burstAfterVacuum(50_000));
    }

    private static Cost burstAfterVacuum(int waiting) throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, 1, "order");
            // An item that stays on the last page keeps the vacuum from truncating the table.
            node.append("order", 2_000);
            node.awaitItems(2_000);
            node.database.execute("delete from fanout.queue_item where no < (select max(no) from fanout.queue_item)");
            node.database.execute("vacuum analyze");
            node.append("order", waiting);
            node.awaitItems(waiting + 1);
            node.resetCounts();
            Semaphore permits = new Semaphore(1_000);
            node.fanout
                    .queue("jobs0")
                    .consume(ConsumerSpec.of(item -> {
                                permits.acquire();
                                node.handled.release();
                                return Outcome.applied();
                            })
                            .instance("i0")
                            .concurrency(8));
            node.awaitHandled(1_000);
            Cost cost = node.cost(BUFFERS, 1_000);
            permits.release(waiting);
            return cost;
        }
    }

    @Test
    void ten_times_the_requeued_items_cost_at_most_twice_as_much_each() throws Exception {
        Cost small = requeued(1_000);
        Cost large = requeued(10_000);
        assertThat(large.value()).as("%s%n%s", small, large).isLessThanOrEqualTo(small.value() * 2);
    }

    /** Measures the first 200 items, which have the most others behind them. */
    private static Cost requeued(int items) throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, 1, "order");
            node.fanout.close();
            node.insertEntities("dead", items);
            node.insertDeadItems("dead");
            node.build();
            Queue queue = node.fanout.queue("jobs0");
            assertThat(queue.requeue("i0")).isEqualTo(items);
            node.resetCounts();
            for (int i = 0; i < 25; i++) {
                List<Queue.Item> claimed = queue.claim(8, Duration.ofMinutes(1));
                assertThat(claimed).hasSize(8);
                queue.acknowledge(claimed);
            }
            return node.cost(BUFFERS, 200);
        }
    }

    @Test
    void other_erasures_parked_entities_and_dead_items_at_most_triple_the_cost_of_an_erasure() throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, 1, "order");
            node.append("order", 15);
            node.awaitItems(15);
            node.fanout.close();
            node.build();
            node.eraseFive(0);
            Cost alone = node.eraseFive(5);
            node.insertEntities("erased", 5_000);
            node.insertEntities("failed", 5_000);
            node.insertDeadItems("failed");
            node.database.execute("""
                    insert into fanout.erasure (entity_no, version, erased_at, tenant)
                    select no, 1, now(), tenant from fanout.entity where id like 'erased%';
                    insert into fanout.parked_entity (attachment, entity_no, partition, attempts, asks, version, cause)
                    select a.no, e.no, 0, 1, 0, 1, 'refused' from fanout.attachment a, fanout.entity e where e.id like 'failed%';
                    insert into fanout.timer (due_at, fire_at, entity_version, size, deletes, history_only, tenant, key, entity_type,
                                              entity_id, streams, event_ids, event_types, payloads, headers)
                    values ('2999-01-01', '2999-01-01', 0, 0, false, false, 'default', 'k', 'order', 'x', '{}', '{}', '{}', '{}', '{}')""");
            Cost beside = node.eraseFive(10);
            assertThat(beside.value()).as("%s%n%s", alone, beside).isLessThanOrEqualTo(alone.value() * 3);
        }
    }

    @Test
    void a_wait_for_a_hundred_applied_appends_takes_at_most_ten_statements() throws Exception {
        try (Node node = new Node(1);
                Connection tx = node.pool.getConnection()) {
            node.register(0, 1, "order");
            tx.setAutoCommit(false);
            List<Appended> appends = node.fanout.append(
                    tx,
                    IntStream.range(0, 100)
                            .mapToObj(i -> Append.to("order", "o" + i).eventJson("order", "{}"))
                            .toList());
            assertThat(node.fanout.awaitApplied("jobs0", Duration.ZERO, appends))
                    .isEqualTo(Applied.TIMED_OUT);
            tx.commit();
            assertThat(node.fanout.awaitApplied("jobs0", Duration.ofMinutes(1), appends))
                    .isEqualTo(Applied.APPLIED);
            assertThat(node.database.number("select count(*) from fanout.queue_item"))
                    .isEqualTo(100);
            node.fanout.close();
            node.build();
            node.fanout.awaitApplied("jobs0", appends.get(0), Duration.ofMinutes(1));
            node.resetCounts();

            assertThat(node.fanout.awaitApplied("jobs0", Duration.ofMinutes(1), appends))
                    .isEqualTo(Applied.APPLIED);

            Cost cost = node.cost(STATEMENTS, 1);
            assertThat(cost.value()).as("%s", cost).isLessThanOrEqualTo(10);
        }
    }

    @Test
    void the_items_of_another_queue_cost_a_consumer_of_all_instances_nothing() throws Exception {
        assertFlat(besideAnotherQueue(100), besideAnotherQueue(10_000));
    }

    private static Cost besideAnotherQueue(int instances) throws Exception {
        try (Node node = new Node(2)) {
            node.register(0, 1, "order");
            node.register(1, instances, "invoice");
            node.fanout.queue("jobs0").register(InstanceSpec.of("last").filter(Filter.type("none")));
            node.append("invoice", 1);
            node.awaitItems(instances);
            // The process that enqueued those items would report their depths for minutes, whether or not events
            // arrive.
            node.restart();
            node.consume(0, null);
            return node.costPerEvent(BUFFERS);
        }
    }

    @Test
    void empty_instances_cost_nothing_before_the_table_is_analyzed() throws Exception {
        assertFlat(besideEmptyInstances(100), besideEmptyInstances(10_000));
    }

    private static Cost besideEmptyInstances(int instances) throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, instances, "invoice");
            node.fanout.queue("jobs0").register(InstanceSpec.of("last").filter(Filter.type("order")));
            node.consume(0, null);
            return node.costPerEvent(BUFFERS);
        }
    }

    @Test
    void healthy_instances_add_nothing_to_the_cost_of_reading_the_failing_ones() throws Exception {
        assertFlat(failingBesideHealthyInstances(100), failingBesideHealthyInstances(10_000));
    }

    /** Each healthy instance has an item that waits for its first attempt. */
    private static Cost failingBesideHealthyInstances(int healthy) throws Exception {
        try (Node node = new Node(1)) {
            int failing = 5;
            node.register(0, failing + healthy, "order");
            node.append("order", 1);
            node.awaitItems(failing + healthy);
            Queue queue = node.fanout.queue("jobs0");
            List<Queue.Item> failed = queue.claim(failing, Duration.ofMinutes(1));
            queue.fail(failed, "refused");
            node.fanout.close();
            ItemRetries retries = Storage.of(PostgresStore.of(node.pool)).itemRetries();
            for (Queue.Item item : failed) {
                Storage.of(PostgresStore.of(node.pool))
                        .claims()
                        .line("jobs0", item.tenant(), item.instance())
                        .ifPresent(line -> retries.markFailing(List.of(line.no()), true));
            }
            for (int i = -EVENTS; i < EVENTS; i++) {
                if (i == 0) {
                    node.resetCounts();
                }
                assertThat(retries.failing("jobs0")).hasSize(failing);
            }
            return node.cost(BUFFERS, EVENTS);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"new", "dead", "none"})
    void ten_times_the_instances_cost_a_health_check_at_most_three_times_the_buffers(String item) throws Exception {
        Cost small = healthCheck(100, item);
        Cost medium = healthCheck(1_000, item);
        Cost large = healthCheck(10_000, item);

        assertThat(medium.value()).as("%s%n%s", small, medium).isLessThanOrEqualTo(small.value() * 3);
        assertThat(large.value()).as("%s%n%s", medium, large).isLessThanOrEqualTo(medium.value() * 3);
    }

    /** Each instance holds one new item, one dead item, or none. */
    private static Cost healthCheck(int instances, String item) throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, instances, "order");
            if (!item.equals("none")) {
                node.append("order", 1);
                node.awaitItems(instances);
            }
            node.fanout.close();
            if (item.equals("dead")) {
                node.database.execute("with gone as (delete from fanout.queue_item returning *)"
                        + " insert into fanout.queue_held (instance, no, entity_no, version, enqueued_at, attempts, failures, state, tenant)"
                        + " select instance, no, entity_no, version, enqueued_at, 1, 1, 'DEAD', tenant from gone");
            }
            // An engine that is not started sends no other statement.
            node.build();
            int checks = 10;
            for (int i = -checks; i < checks; i++) {
                if (i == 0) {
                    node.resetCounts();
                }
                node.fanout.inspect().problems(node.fanout.status());
            }
            return node.cost(BUFFERS, checks);
        }
    }

    @Test
    void a_queue_that_gets_no_item_adds_at_most_five_statements_to_an_event() throws Exception {
        Cost one;
        try (Node node = withConsumers(1)) {
            one = node.costPerEvent(STATEMENTS);
        }
        try (Node node = withConsumers(10)) {
            Cost ten = node.costPerEvent(STATEMENTS);

            assertThat((ten.value() - one.value()) / 9).as("%s%n%s", one, ten).isLessThanOrEqualTo(5);
        }
    }

    @Test
    void an_idle_queue_adds_at_most_one_statement_a_second() throws Exception {
        try (Node one = withConsumers(1);
                Node ten = withConsumers(10)) {
            Cost few = one.idleCost();
            Cost many = ten.idleCost();

            assertThat((many.value() - few.value()) / 9).as("%s%n%s", few, many).isLessThanOrEqualTo(1);
        }
    }

    /** Only the first queue's instance accepts orders. Every second consumer names its instance. */
    private static Node withConsumers(int queues) {
        Node node = new Node(queues);
        for (int queue = 0; queue < queues; queue++) {
            node.fanout
                    .queue("jobs" + queue)
                    .declare(InstanceSpec.of("i0").filter(Filter.type(queue == 0 ? "order" : "invoice")));
            node.consume(queue, queue % 2 == 0 ? "i0" : null);
        }
        return node;
    }

    private static void assertFlat(Cost small, Cost large) {
        assertThat(large.value()).as("%s%n%s", small, large).isLessThan(small.value() * 1.5);
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(20))
                .until(condition);
    }

    /** A figure, and the statements that contribute most to it. */
    private record Cost(double value, String statements) {}

    private static final class Node implements AutoCloseable {
        final TestDatabase database = server.createDatabase();
        final HikariDataSource pool = database.pool(10);
        final Semaphore handled = new Semaphore(0);
        Fanout<Connection> fanout;
        private final long oid = monitor.number("select oid from pg_database where datname = ?", database.name());
        private final String ownStatements = "pg_stat_statements where dbid = " + oid;

        private final int queues;
        private int entities;

        Node(int queues) {
            this.queues = queues;
            start();
        }

        void restart() {
            fanout.close();
            start();
        }

        private void start() {
            build();
            fanout.start();
        }

        void build() {
            FanoutBuilder<Connection> builder =
                    Fanout.builder(PostgresStore.of(pool)).stream("orders", s -> s.entities("order"));
            for (int queue = 0; queue < queues; queue++) {
                builder.child("jobs" + queue, c -> c.of("orders").queue());
            }
            fanout = builder.build();
        }

        void register(int queue, int instances, String type) {
            fanout.queue("jobs" + queue)
                    .register(IntStream.range(0, instances)
                            .mapToObj(i -> InstanceSpec.of("i" + i).inFlight(8).filter(Filter.type(type)))
                            .toList());
        }

        void consume(int queue, String instance) {
            ConsumerSpec spec = ConsumerSpec.of(item -> {
                        handled.release();
                        return Outcome.applied();
                    })
                    .concurrency(8);
            fanout.queue("jobs" + queue).consume(instance == null ? spec : spec.instance(instance));
        }

        void append(String type, int events) throws SQLException {
            try (Connection tx = pool.getConnection()) {
                tx.setAutoCommit(false);
                for (int left = events; left > 0; left -= 1_000) {
                    List<Append> appends = IntStream.range(0, Math.min(left, 1_000))
                            .mapToObj(i -> Append.to("order", "o" + entities++).eventJson(type, "{}"))
                            .toList();
                    fanout.append(tx, appends);
                    tx.commit();
                    fanout.committed();
                }
            }
        }

        /** Inserts entities with one event each, which no stream receives. */
        void insertEntities(String prefix, int count) {
            database.execute("select count(fanout.append('default', 'order', '" + prefix
                    + "' || n, null, null, null, false, false, null,"
                    + " gen_random_uuid(), 'order', '{}', '{}', false, '{}', '{}', '{}', null, null, false, 1, null, null, null, null, null))"
                    + " from generate_series(1, " + count + ") n");
        }

        void insertDeadItems(String prefix) {
            database.execute(
                    "insert into fanout.queue_held (instance, no, entity_no, version, enqueued_at, attempts, failures, state, tenant, cause)"
                            + " select i.no, e.no, e.no, 1, now(), 1, 1, 'DEAD', e.tenant, 'refused'"
                            + " from fanout.queue_instance i, fanout.entity e where e.id like '" + prefix + "%'");
        }

        Cost eraseFive(int first) {
            resetCounts();
            for (int i = first; i < first + 5; i++) {
                assertThat(fanout.erase(new EntityRef("default", "order", "o" + i)))
                        .isTrue();
            }
            return cost(BUFFERS, 5);
        }

        void awaitItems(int items) {
            await(() -> database.number("select count(*) from fanout.queue_item") == items);
        }

        void awaitHandled(int items) throws InterruptedException {
            assertThat(handled.tryAcquire(items, 2, TimeUnit.MINUTES)).isTrue();
        }

        /** Appends single events, each once its predecessor is acknowledged. */
        Cost costPerEvent(String counter) throws Exception {
            for (int i = -EVENTS; i < EVENTS; i++) {
                if (i == 0) {
                    resetCounts();
                }
                long acknowledged = calls("delete from %queue_item q%");
                append("order", 1);
                awaitHandled(1);
                await(() -> calls("delete from %queue_item q%") > acknowledged);
            }
            return cost(counter, EVENTS);
        }

        /** Returns the statements per second, once the consumers have slowed down to the shared poll. */
        Cost idleCost() {
            resetCounts();
            awaitPolls(4);
            resetCounts();
            long begun = System.nanoTime();
            awaitPolls(8);
            return cost(STATEMENTS, (System.nanoTime() - begun) / 1e9);
        }

        private void awaitPolls(int polls) {
            await(() -> calls("as claimable") >= polls);
        }

        private long calls(String text) {
            return monitor.number(
                    "select coalesce(sum(calls), 0)::bigint from " + ownStatements + " and query like ?",
                    "%" + text + "%");
        }

        void resetCounts() {
            monitor.text("select pg_stat_statements_reset(0, " + oid + ", 0) is null");
        }

        Cost cost(String counter, double per) {
            return new Cost(
                    monitor.number("select sum(" + counter + ")::bigint from " + ownStatements) / per,
                    String.join(
                            "\n",
                            monitor.column("select " + counter
                                    + " || ' ' || left(regexp_replace(query, '\\s+', ' ', 'g'), 150)" + " from "
                                    + ownStatements + " order by " + counter + " desc limit 14")));
        }

        @Override
        public void close() {
            fanout.close();
            database.close();
        }
    }
}
