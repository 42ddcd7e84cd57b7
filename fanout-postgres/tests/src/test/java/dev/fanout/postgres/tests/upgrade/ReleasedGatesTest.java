// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.time.Duration;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Hands a partition with gates ahead of its cursor to a released node. {@link ReleasedNodeTest} describes the property. */
@FanoutTest
@Tag("long")
@Tag("released")
@EnabledIfSystemProperty(named = ReleasedNodeTest.JARS, matches = ".+")
class ReleasedGatesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String EMIT =
            "select fanout.emit('order', (n % 7)::text, 'placed', '{}') from generate_series(1, 50) n";

    /** Delivers until its standard input ends. */
    static final class Node {

        private Node() {}

        public static void main(String[] arguments) throws IOException {
            try (HikariDataSource pool = new HikariDataSource()) {
                pool.setJdbcUrl(arguments[0]);
                pool.setUsername(arguments[1]);
                pool.setPassword(arguments[2]);
                try (Fanout<Connection> fanout = build(pool, child -> child)) {
                    fanout.start();
                    System.in.transferTo(System.out);
                }
            }
        }

        static Fanout<Connection> build(DataSource pool, UnaryOperator<ChildSpec<Connection>> options) {
            return Fanout.builder(PostgresStore.of(pool)).stream(
                            "orders", stream -> stream.entities("order").partitions(1))
                    .child(
                            "ledger",
                            child -> options.apply(child.of("orders").transactional((event, tx) -> {
                                try (PreparedStatement insert = tx.prepareStatement("insert into ledger values (?)")) {
                                    insert.setObject(1, event.id());
                                    insert.execute();
                                }
                                return Outcome.applied();
                            })))
                    .build();
        }
    }

    @Test
    void a_released_node_repeats_no_event_that_has_only_a_gate(PostgresServer server, @TempDir Path folder)
            throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            database.execute("create table ledger (event uuid)");
            try (Fanout<Connection> current = Node.build(
                    database.pool(8), child -> child.transactionPerEvent().concurrency(3))) {
                // Leaves the state of a process that dies before its first checkpoint.
                database.execute("alter table fanout.cursor add constraint stays check (position = 0)");
                database.execute(EMIT);
                current.start();
                await().atMost(TIMEOUT).until(() -> database.number("select count(*) from ledger") > 0);
            }
            database.execute("alter table fanout.cursor drop constraint stays");
            database.execute(EMIT);

            try (Subprocess released = ReleasedNodeTest.start(folder, database, Node.class)) {
                await().atMost(TIMEOUT).until(() -> database.number("select max(position) from fanout.cursor") == 100);
                released.awaitSuccess();
            }
            assertThat(database.number("select count(*) from ledger")).isEqualTo(100);
            assertThat(database.number("select count(distinct event) from ledger"))
                    .isEqualTo(100);
        }
    }
}
