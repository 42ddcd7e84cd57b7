// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.lag;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Status;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the health of the status on PostgreSQL, where each node reports the polls of its own relays. */
@FanoutTest
@Tag("long")
class HealthTest extends HealthScenarios<Connection> {

    private static final String POLLED_LANES =
            "select count(t) from fanout.node n, unnest(n.looked_at) t where n.name = 'survivor'";

    private final TestDatabase database;
    private final HikariDataSource pool;

    HealthTest(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(12);
    }

    @AfterEach
    @Override
    void closeEngines() {
        super.closeEngines();
        pool.close();
    }

    @Override
    Storage<Connection> connect() {
        return Storage.of(PostgresStore.of(pool));
    }

    @Test
    void a_node_reports_no_poll_of_a_lane_that_it_has_handed_over() {
        try (Fanout<Connection> survivor = withTwoLanes("survivor")) {
            survivor.start();
            until(() -> database.number(POLLED_LANES) == 2);
            try (Fanout<Connection> other = withTwoLanes("other")) {
                other.start();
                until(() -> database.number(POLLED_LANES) == 1);
            }
            until(() -> database.number(POLLED_LANES) == 2);
        }
    }

    @Test
    void the_last_poll_of_a_crashed_node_counts_only_while_it_owns_the_lane() {
        try (Fanout<Connection> tool = withTwoLanes("tool")) {
            database.execute(
                    "insert into fanout.node (name, lease_length, children, looked_at, schema_version) select 'crashed',"
                            + " '10 s', '{}', array[now() - interval '1 hour', now() - interval '1 hour'], max(version::int)"
                            + " from fanout.flyway_schema_history");
            database.execute("insert into fanout.lease (resource, node, token) select 'lane/0', id, 1 from fanout.node"
                    + " on conflict (resource) do update set node = excluded.node, token = 1");

            assertThat(tool.status().lanes())
                    .map(lane -> lane.lane() + " " + lane.lag().state())
                    .containsExactlyInAnyOrder("0 " + Status.State.STUCK, "1 " + Status.State.OK);
        }
    }

    @Test
    void a_queue_with_a_backlog_adds_one_statement_to_a_healthy_status() throws Exception {
        AtomicInteger statements = new AtomicInteger();
        try (Fanout<Connection> node =
                Fanout.builder(PostgresStore.of(counting(DataSource.class, pool, statements))).stream(
                                "orders", s -> s.entities("order"))
                        .child("jobs", c -> c.of("orders").queue())
                        .build()) {
            node.start();
            node.queue("jobs").register(InstanceSpec.of("worker"));
            append(node);
            until(() ->
                    node.inspect().queues().get(0).items() == 1 && node.status().isDrained());
            statements.set(0);

            assertThat(node.status().isHealthy()).isTrue();
            assertThat(statements).hasValue(2);

            database.execute("update fanout.queue_instance set lost = 1");
            assertThat(node.status().isHealthy()).isFalse();
        }
    }

    /** Counts the statements that the calling thread prepares. */
    private static <P> P counting(Class<P> type, P target, AtomicInteger statements) {
        Thread test = Thread.currentThread();
        return type.cast(Proxy.newProxyInstance(
                HealthTest.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    try {
                        Object result = method.invoke(target, arguments);
                        if (!Thread.currentThread().equals(test)) {
                            return result;
                        }
                        statements.addAndGet(result instanceof Statement ? 1 : 0);
                        return method.getName().equals("getConnection")
                                ? counting(Connection.class, (Connection) result, statements)
                                : result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }

    private Fanout<Connection> withTwoLanes(String name) {
        return Fanout.builder(PostgresStore.of(pool)).nodeName(name).settings(Engines.BRISK).stream(
                        "orders", s -> s.entities("order"))
                .stream("stock", s -> s.entities("item").lane(1))
                .build();
    }
}
