// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.EntityRef;
import dev.fanout.EventType;
import dev.fanout.Fanout;
import dev.fanout.Upcaster;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Lets a released node erase a customer and deliver its deletion. {@link ReleasedNodeTest} describes the property. */
@FanoutTest
@Tag("long")
@Tag("released")
@EnabledIfSystemProperty(named = ReleasedNodeTest.JARS, matches = ".+")
class ReleasedErasureTest {

    /** Erases, and then delivers until its standard input ends. */
    static final class Node {

        private Node() {}

        public static void main(String[] arguments) throws IOException {
            try (HikariDataSource pool = new HikariDataSource()) {
                pool.setJdbcUrl(arguments[0]);
                pool.setUsername(arguments[1]);
                pool.setPassword(arguments[2]);
                try (Fanout<Connection> fanout = build(pool)) {
                    fanout.erase(EntityRef.of("customer", "42"));
                    fanout.start();
                    System.in.transferTo(System.out);
                }
            }
        }

        static Fanout<Connection> build(DataSource pool) {
            return Fanout.builder(PostgresStore.of(pool))
                    .upcaster(Upcaster.rename("customer.left", 1, "customer.closed", 1))
                    .stream("customers", stream -> stream.entities("customer"))
                    .child(
                            "closures",
                            child -> child.of("customers")
                                    .on(EventType.deletion("customer.closed", String.class), (id, event, tx) -> {
                                        try (PreparedStatement insert =
                                                tx.prepareStatement("insert into closure values (?)")) {
                                            insert.setString(1, id);
                                            insert.execute();
                                        }
                                    }))
                    .build();
        }
    }

    @Test
    void a_released_node_keeps_upcasts_and_delivers_the_deletion(PostgresServer server, @TempDir Path folder)
            throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            database.execute("create table closure (id text)");
            Node.build(database.pool(4)).close();
            database.execute("select fanout.emit('customer', '42', 'customer.left', '\"42\"', deleted => true)");

            try (Subprocess released = ReleasedNodeTest.start(folder, database, Node.class)) {
                await().atMost(Duration.ofSeconds(60))
                        .until(() -> database.number("select coalesce(max(position), 0) from fanout.cursor") == 2);
                released.awaitSuccess();
            }
            assertThat(database.column("select id from closure")).containsExactly("42");
        }
    }
}
