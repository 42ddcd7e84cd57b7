// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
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
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;

/** A server with {@code pg_stat_statements}, and nodes whose buffers and statements it counts. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class CostFixture {
    static final int EVENTS = 60;
    static final String BUFFERS = "shared_blks_hit + shared_blks_read";
    static final String STATEMENTS = "calls";

    private EmbeddedPostgres server;
    /** Reads the statistics from another database, so that the test's own statements do not count. */
    private TestDatabase monitor;

    @BeforeAll
    void startServer() {
        server = EmbeddedPostgres.builder()
                .set("shared_preload_libraries", "pg_stat_statements")
                .set("autovacuum", "off")
                .start();
        monitor = server.createDatabase();
        monitor.execute("create extension pg_stat_statements");
    }

    @AfterAll
    void stopServer() {
        server.close();
    }

    static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(20))
                .until(condition);
    }

    /** A figure, and the statements that contribute most to it. */
    record Cost(double value, String statements) {}

    final class Node implements AutoCloseable {
        final TestDatabase database = server.createDatabase();
        final HikariDataSource pool = database.pool(10);
        final Semaphore handled = new Semaphore(0);
        PostgresStore store;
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
            store = PostgresStore.of(pool);
            FanoutBuilder<Connection> builder = Fanout.builder(store).stream("orders", s -> s.entities("order"));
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

        void consume(int queue, @Nullable String instance) {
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
                            + " select i.no, e.no + 1000000, e.no, 1, now(), 1, 1, 'DEAD', e.tenant, 'refused'"
                            + " from fanout.queue_instance i, fanout.entity e where e.id like '" + prefix + "%'");
        }

        /** Calls an operation with the numbers from 0, and returns its buffers per call and item. */
        Cost buffers(int calls, int items, IntConsumer operation) {
            resetCounts();
            IntStream.range(0, calls).forEach(operation);
            return cost(BUFFERS, (double) calls * items);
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
